/**
 * A value costs memory and time in proportion to its size. Forty levels of shared parts stand for terabytes of JSON, so
 * a test that expands them never ends.
 */

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { decodePayload, encodePayload, parseJson } from "../../../../src/features/payload/json-codec.ts";
import { recordedLosses } from "../../../../src/features/payload/loss-record.ts";
import { plainLength } from "../../../../src/features/payload/plain-json.ts";
import { RULES, splitValue } from "../../../../src/features/payload/split-value.ts";
import { defineQueue, type Handler } from "../../../../src/index.ts";
import { received, sentAsJson } from "../../../../src/runtime/sandbox/sent-value.ts";
import { openWorld, stepWorld, warningsOf } from "../../../support/worlds/test-world.ts";
import { isLost } from "./lossy-values.ts";

const LIMIT = 16 * 2 ** 20;
const TOO_LARGE = { code: "payload_too_large" };

class Row {
  constructor(members: object = { id: 1 }) {
    Object.assign(this, members);
  }

  get total(): number {
    return 5;
  }
}

class Model {
  readonly #parts: unknown;

  constructor(parts: unknown) {
    this.#parts = parts;
  }

  toJSON(): unknown {
    return { parts: this.#parts };
  }
}

function doubled(leaf: unknown, levels = 40, wrap = (part: unknown): unknown => [part, part]): unknown {
  return levels === 0 ? leaf : wrap(doubled(leaf, levels - 1, wrap));
}

const roundTrip = (value: unknown) => decodePayload(encodePayload(value, LIMIT, "result"));

describe.each<[string, unknown]>([
  ["plain arrays", doubled(1, 31)],
  ["deep arrays", doubled(1)],
  ["objects around a row", doubled(new Row(), 40, (part) => ({ left: part, right: part }))],
  ["models around bytes", doubled(Buffer.of(1), 40, (part) => new Model([part, part]))],
  ["one long text", Array(100_000).fill("x".repeat(100_000))],
])("shared %s", (_, value) => {
  it("are refused as data, also by a schema, and as a message", async () => {
    const { queue, started } = stepWorld((_, { step }) => step.wait("go"));
    const typed = openWorld().queue(defineQueue("typed", { jobs: { a: { data: z.any() } } }));
    await expect(queue.add("flow", value)).rejects.toMatchObject(TOO_LARGE);
    await expect(typed.add("a", value)).rejects.toMatchObject(TOO_LARGE);
    await expect(queue.send((await started()).id, "go", value)).rejects.toMatchObject(TOO_LARGE);
  });

  const job = { queueName: "q", name: "other", data: value };
  it.each<[string, Handler]>([
    ["a result", () => value],
    ["a step's result", (_, { step }) => step.run("load", () => value)],
    ["progress", (_, { progress }) => progress(value)],
    ["output", (_, { output }) => output(value)],
    ["a child's data", (_, { children }) => children.run({ job })],
    ["a called job's data", (_, { step }) => step.call("call", job)],
  ])("are refused as %s", async (_, flow) => {
    const { world, queue, started } = stepWorld({ flow });
    const stored = await queue.getJob((await started({ attempts: 1 })).id);
    expect(JSON.stringify([stored?.lastError, stored?.blocked, warningsOf(world, "")])).toMatch(
      /has at least|payload_too_large|within sizeLimit/,
    );
  });

  it("leave a sandbox without being expanded", () => {
    const sent = sentAsJson(Array.isArray(value) && value.length > 2 ? value.slice(0, 200) : value, "result");
    expect(() => encodePayload(received(structuredClone(sent)), LIMIT)).toThrow(/has at least/);
  });
});

it("refuses a sparse array without visiting its holes", () => {
  const byId = Object.assign([], { 4000000000: 1 });
  for (const value of [byId, [new Row(), byId]]) expect(() => encodePayload(value, LIMIT)).toThrow(/has at least/);
});

it("stores shared parts in each place", () => {
  const keyed = { toJSON: (key: string) => key.repeat(100) };
  const value = { a: keyed, b: keyed, rows: doubled(new Row({ text: "x".repeat(100) }), 3) };
  const { a, b, rows } = roundTrip(value) as { a: string; b: string; rows: Row[][][] };
  expect([a, b]).toEqual(["a".repeat(100), "b".repeat(100)]);
  expect(rows.flat(2).map((row) => isLost(() => row.total))).toEqual(Array(8).fill(true));
});

it("does not count an internal property, which is not stored", () => {
  class Result {
    rows = [1];
    _cache = ["x".repeat(LIMIT + 1), () => {}];
  }
  expect(roundTrip(new Result())).toEqual({ rows: [1] });
});

it("never takes a value for longer than its JSON", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (json) => {
      const value = [json, json, { none: undefined }];
      const { length } = JSON.stringify(value);
      expect(plainLength(value) ?? 0).toBeLessThanOrEqual(length);
      expect(splitValue(value, { ...RULES.data, convertBytes: String }).length).toBeLessThanOrEqual(length);
    }),
  );
});

describe("rows with getters", () => {
  it("share the functions of their lost properties, which can still be set one by one", () => {
    const [first, second] = roundTrip([new Row(), new Row()]) as [Row, Row];
    const getterOf = (row: Row): unknown => Reflect.get(Object.getOwnPropertyDescriptor(row, "total") ?? {}, "get");
    expect(getterOf(first)).toBe(getterOf(second));
    Object.assign(first, { total: 7 });
    expect([first.total, isLost(() => second.total)]).toEqual([7, true]);
  });

  const ROW = { total: 1 };
  it.each<[string, unknown[], unknown]>([
    ["beside null", [null, new Row()], { "*": ROW }],
    ["with a relation or null", [new Row({ a: null }), new Row({ a: new Row() })], { "*": { a: ROW, ...ROW } }],
    ["with a list or an empty one", [{ a: [] }, { a: [new Row()] }], { "*": { a: { "*": ROW } } }],
    ["beside a plain object", [{ total: 3 }, new Row()], { 1: ROW }],
    ["beside a plain list", [{ a: [{}] }, { a: [new Row()] }], { 1: { a: { "*": ROW } } }],
    ["beside a row that lacks the relation", [{}, { a: new Row() }], { 1: { a: ROW } }],
    ["beside a lost item", [new Date(Number.NaN), new Row()], { 0: 1, 1: ROW }],
    [
      "that lose different parts",
      [
        { a: new Row(), long: null },
        { a: null, long: new Row() },
      ],
      { 0: { a: ROW }, 1: { long: ROW } },
    ],
  ])("%s have one record only if it fits all", (_, rows, losses) => {
    expect(recordedLosses(encodePayload(rows, LIMIT))).toEqual(losses);
  });

  it("are refused before a record that is too long is written", () => {
    const wide = Object.defineProperty({ id: 1 }, "x".repeat(100_000), { value: 1 });
    expect(() => encodePayload([{}, ...Array<object>(10_000).fill(wide)], LIMIT)).toThrow(/has at least/);
  });

  it("keep a null beside them", () => {
    expect(parseJson(encodePayload([null, new Row({})], LIMIT))).toEqual([null, {}]);
  });
});
