import { describe, expect, it } from "vitest";
import { decodePayload, encodePayload } from "../../../../src/features/payload/json-codec.ts";
import { textOf } from "../../../../src/protocol/bytes.ts";
import { errorOf } from "../../../support/errors.ts";

describe("encodePayload", () => {
  it.each([null, 0, "", "text", [1, [2]], { a: { b: [null] } }, { ü: "😀", nul: "\u0000" }])(
    "round-trips %o",
    (data) => {
      expect(decodePayload(encodePayload(data, 1000))).toEqual(data);
    },
  );

  it("writes UTF-8, one character per byte", () => {
    const payload = encodePayload("ü", 1000);
    expect(payload).toBe('"\u00c3\u00bc"');
    expect(textOf(payload)).toBe('"ü"');
  });

  it("omits undefined properties, and calls toJSON", () => {
    expect(encodePayload({ a: undefined, when: new Date(0) }, 1000)).toBe('{"when":"1970-01-01T00:00:00.000Z"}');
  });

  it("reports a throwing getter with its own code", async () => {
    const throwing = {
      get member() {
        throw new Error("no member");
      },
    };
    const bare = {
      toJSON() {
        throw Object.create(null);
      },
    };
    for (const data of [throwing, bare]) {
      expect(await errorOf(() => encodePayload(data, 1000))).toMatchObject({ code: "invalid_payload" });
    }
  });

  const cycle: Record<string, unknown> = {};
  cycle["self"] = cycle;
  it.each([
    ["undefined", undefined],
    ["a function", () => 1],
    ["a symbol", Symbol("s")],
    ["a BigInt", 1n],
    ["a nested BigInt", { a: [1n] }],
    ["a cycle", cycle],
    ["a nested function", { a: { b: [() => 1] } }],
    ["a nested symbol", { a: Symbol("s") }],
    ["a Map, which would come back empty", { a: new Map([[1, 2]]) }],
    ["a Set, which would come back empty", new Set([1])],
    ["NaN, which would come back as null", { a: [Number.NaN] }],
    ["Infinity, which would come back as null", Number.POSITIVE_INFINITY],
    ["a typed array, which would come back as an object of numbers", { a: new Float32Array(2) }],
    ["an ArrayBuffer, which would come back empty", { a: new ArrayBuffer(2) }],
    ["a promise that nobody awaited", { id: 1, user: Promise.resolve(1) }],
    ["a pattern", [1, /x/]],
    [
      "a method",
      new (class {
        say = () => "hi";
      })(),
    ],
  ])("rejects %s", async (_, data) => {
    expect((await errorOf(() => encodePayload(data, 1000))).code).toBe("invalid_payload");
  });

  it("lets a result lose a promise or a pattern, but no other unsupported value", async () => {
    const result = { id: 1, user: Promise.resolve(1), pattern: /x/ };
    expect(decodePayload(encodePayload(result, 1000, "result"))).toEqual({ id: 1 });
    expect((await errorOf(() => encodePayload(new Map(), 1000, "result"))).code).toBe("invalid_payload");
  });

  it("names the location of a value that JSON would drop", async () => {
    expect((await errorOf(() => encodePayload({ a: [1, { f() {} }] }, 1000))).message).toContain("data.a.1.f");
  });

  it("measures bytes and not characters", async () => {
    expect(encodePayload("üü", 6)).toHaveLength(6);
    const error = await errorOf(() => encodePayload("üü", 5));
    expect(error.code).toBe("payload_too_large");
    expect(error.details).toEqual({ bytes: 6, limit: 5 });
  });
});

describe("decodePayload", () => {
  it("reports bytes that are not JSON", async () => {
    expect((await errorOf(() => decodePayload("\u00ff\u0000"))).code).toBe("invalid_payload");
  });
});
