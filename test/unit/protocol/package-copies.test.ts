import { expect, it, onTestFinished, vi } from "vitest";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { processWide, shareClass } from "../../../src/protocol/package-copies.ts";
import { REVISION } from "../../../src/protocol/revision.generated.ts";
import { PACKAGE_VERSION } from "../../../src/protocol/version.generated.ts";
import { thisThread } from "../../../src/runtime/sandbox/this-thread.ts";

it("creates a shared value once", () => {
  expect(processWide("test", () => ({}))).toBe(processWide("test", () => ({})));
});

/** Loads the modules again, as a copy of the package with this version and revision. */
async function loadCopy({ version = PACKAGE_VERSION, revision = REVISION }) {
  vi.resetModules();
  vi.doMock("../../../src/protocol/version.generated.ts", () => ({ PACKAGE_VERSION: version }));
  vi.doMock("../../../src/protocol/revision.generated.ts", () => ({ REVISION: revision }));
  onTestFinished(() => {
    vi.doUnmock("../../../src/protocol/version.generated.ts");
    vi.doUnmock("../../../src/protocol/revision.generated.ts");
    vi.resetModules();
  });
  // Without these two imports, `vitest.config.ts` would resolve the mocks to `dist/`, which the copy does not load.
  await import("../../../src/protocol/version.generated.ts");
  await import("../../../src/protocol/revision.generated.ts");
  return {
    ...(await import("../../../src/protocol/package-copies.ts")),
    ...(await import("../../../src/runtime/sandbox/this-thread.ts")),
  };
}

it.each([
  ["the same release", "first", {}],
  ["another version", "second", { version: "99.0.0" }],
  ["other transitions", "second", { revision: "other" }],
])("a copy with %s gets the %s value", async (_, value, identity) => {
  processWide("versions", () => "first");
  const copy = await loadCopy(identity);
  expect(copy.processWide("versions", () => "second")).toBe(value);
});

it("copies of different releases agree on whether their thread is a sandbox", async () => {
  const copy = await loadCopy({ version: "99.0.0", revision: "other" });
  expect(copy.thisThread()).toBe(thisThread());
});

it("recognises errors of another copy, without widening subclasses", () => {
  class Copy extends Error {}
  class Subclass extends EchoMQError {}
  shareClass(Copy, "EchoMQError");
  const values: unknown[] = [new Copy(), new Subclass("closed", ""), new Error(), null, "text"];
  expect(values.map((value) => value instanceof EchoMQError)).toEqual([true, true, false, false, false]);
  expect(values.map((value) => value instanceof Subclass)).toEqual([false, true, false, false, false]);
});
