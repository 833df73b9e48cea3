/** The text of a call is short for any argument, and still tells queries apart. */

import { expect, it } from "vitest";
import { callText, queryOf } from "../../../../../src/integrations/testing/check/call-text.ts";

const unread = Object.assign(Buffer.alloc(5_000_000), { toJSON: () => expect.fail("the bytes were converted") });
const shared = { id: 1 };

it.each<[string, unknown, string]>([
  ["bytes", unread, '"5000000 bytes"'],
  ["nested bytes", { parts: [{ Body: unread }], Key: "a" }, '{"parts":[{"Body":"5000000 bytes"}],"Key":"a"}'],
  ["a long string", "x".repeat(5_000_000), `"${"x".repeat(1000)}… (5000000 characters)"`],
  ["a long array", Array.from({ length: 501 }, () => 0), `[${"0,".repeat(499)}0]`],
  ["a date and a BigInt", [new Date(0), 7n], '["1970-01-01T00:00:00.000Z","7"]'],
  ["an object that occurs twice", [shared, shared], '[{"id":1},{"id":1}]'],
  ["a function", () => {}, "function"],
  ["a toJSON that throws", { toJSON: () => expect.fail("unreadable") }, "…"],
])("shows %s", (_, argument, text) => {
  const { shown, detail } = callText("put", [argument]);
  expect(shown).toBe(`put(${text})`);
  expect(detail.length).toBeLessThan(5000);
});

it("tells circular conditions on a wide table apart by their values, but not by their IDs", () => {
  const table: Record<string, object> = {};
  for (let index = 0; index < 400; index++) table[`column${index}`] = { table };
  const texts = ["paid 1", "paid 2", "open 1"].map((value) =>
    callText("where", [{ column: { table }, param: { value } }]),
  );
  expect(texts[0]!.shown).toBe("where(…)");
  expect(new Set(texts.map((text) => queryOf(text).detail)).size).toBe(2);
});

it("gives a chain a shape that has its methods and fields, but not its values", () => {
  const chain = callText("update", [{ state: 'a "b": c', count: 2 }], callText("db", ["orders"]));
  expect(queryOf(chain).shape).toBe('db().update({"state":,"count":*})');
});

it("stops a chain from growing without bound", () => {
  let chain = callText("pipeline", []);
  for (let count = 0; count < 100; count++) chain = callText("set", ["x".repeat(1000)], chain);
  expect(chain.detail.length).toBeLessThan(52_000);
});
