/** A result leaves out a class instance's `_property` that holds a function, and no other function. */

import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { bytes, json, PayloadCodec } from "../../../../src/features/payload/payload-codec.ts";
import { received, sentAsJson } from "../../../../src/runtime/sandbox/sent-value.ts";

class Result {
  rows = [1];
}
const instance = (members: object) => Object.assign(new Result(), members);
const parse = () => 1;
const layer = {
  words: ["same"],
  apply: async (array) => ({ bytes: array, word: "same", parameter: "" }),
  undo: async (array: Uint8Array) => array,
};
const through = (codec: PayloadCodec) => async (value) => codec.decodeResult(await codec.encodeResult(value, 999), 999);

describe.each([
  ["JSON", through(new PayloadCodec())],
  ["JSON with a layer", through(new PayloadCodec({ ...json, layers: [layer] }))],
  ["the bytes codec", through(new PayloadCodec(bytes))],
  [
    "a sandbox",
    async (value) => await through(new PayloadCodec())(received(structuredClone(sentAsJson(value, "result")))),
  ],
])("a result in %s", (_, stored) => {
  it("loses the whole of each such property, at any depth", async () => {
    const result = instance({ _parse: parse, _client: { cache: new Map(), key: "secret", parsers: [parse] } });
    expect(await stored({ all: [result] })).toEqual({ all: [{ rows: [1] }] });
  });

  it("keeps a _property without a function, and one with toJSON", async () => {
    const result = instance({ _parse: parse, _id: { n: 7 }, _price: { round: parse, toJSON: () => "1.50" } });
    expect(await stored(result)).toEqual({ rows: [1], _id: { n: 7 }, _price: "1.50" });
  });

  it.each([
    ["a function in another property", instance({ _parse: parse, total: parse })],
    ["a plain object's _property", { _parse: parse }],
    ["that of another realm", runInNewContext("({ _parse() {} })")],
    ["that of an object without a prototype", Object.assign(Object.create(null), { _parse: parse })],
    ["a Map in a _property", instance({ _parse: parse, _byId: new Map() })],
  ])("is refused for %s", async (_name, result) => {
    await expect(stored(result)).rejects.toThrow(/JSON would drop|could not be cloned/);
  });
});

it("job data with such a property is still refused", () => {
  const data = instance({ _parse: parse });
  expect(() => new PayloadCodec().encode(data, 999)).toThrow("data._parse is");
  expect(() => new PayloadCodec().asDecoded(data)).toThrow("data._parse is");
  expect(() => structuredClone(sentAsJson(data, "data"))).toThrow("could not be cloned");
});
