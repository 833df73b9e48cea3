import { expect, it, onTestFinished, vi } from "vitest";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { processWide, shareClass } from "../../../src/protocol/package-copies.ts";
import { PACKAGE_VERSION } from "../../../src/protocol/version.generated.ts";

it("creates a shared value once", () => {
  expect(processWide("test", () => ({}))).toBe(processWide("test", () => ({})));
});

it.each([
  [PACKAGE_VERSION, "first"],
  ["99.0.0", "second"],
])("a copy of version %s with the same transitions gets the %s value", async (version, value) => {
  processWide("versions", () => "first");
  vi.resetModules();
  vi.doMock("../../../src/protocol/version.generated.ts", () => ({ PACKAGE_VERSION: version }));
  onTestFinished(() => {
    vi.doUnmock("../../../src/protocol/version.generated.ts");
    vi.resetModules();
  });
  const copy = await import("../../../src/protocol/package-copies.ts");
  expect(copy.processWide("versions", () => "second")).toBe(value);
});

it("recognises errors of another copy, without widening subclasses", () => {
  class Copy extends Error {}
  class Subclass extends EchoMQError {}
  shareClass(Copy, "EchoMQError");
  const values: unknown[] = [new Copy(), new Subclass("closed", ""), new Error(), null, "text"];
  expect(values.map((value) => value instanceof EchoMQError)).toEqual([true, true, false, false, false]);
  expect(values.map((value) => value instanceof Subclass)).toEqual([false, true, false, false, false]);
});
