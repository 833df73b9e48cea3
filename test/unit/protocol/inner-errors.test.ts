import { expect, it } from "vitest";
import { errorsIn, innerErrors, innermostCause } from "../../../src/protocol/inner-errors.ts";

const named = (name: string, members: object) => Object.assign(new Error(), { name }, members);

class Several extends AggregateError {
  override name = "Several";
}

it.each([
  ["a cause", new Error("", { cause: "a" }), { cause: "a", members: [] }],
  ["a cause of null", new Error("", { cause: null }), { members: [] }],
  [
    "an AggregateError",
    new AggregateError(["a"], "", { cause: "b" }),
    { cause: "b", members: ["a"], group: "aggregate" },
  ],
  ["its subclass", new Several(["a"]), { members: ["a"], group: "aggregate" }],
  ["a restored one", named("AggregateError", { errors: ["a"] }), { members: ["a"], group: "aggregate" }],
  ["a validator's error", named("ValidationError", { errors: ["a"] }), { members: ["a"] }],
  ["a SuppressedError", new SuppressedError("b", "a"), { members: ["a", "b"], group: "suppressed" }],
  [
    "one of two resources",
    new SuppressedError("c", new SuppressedError("b", "a")),
    { members: ["a", "b", "c"], group: "suppressed" },
  ],
  ["a stored one", named("SuppressedError", { errors: ["a", "b"] }), { members: ["a", "b"], group: "suppressed" }],
  ["an API's error", named("ApiError", { error: "a", suppressed: "b" }), { members: [] }],
  ["a string", "a", { members: [] }],
])("innerErrors reads %s", (_, thrown, expected) => {
  expect(innerErrors(thrown)).toEqual(expected);
});

it("keeps the first error of fifty resources that fail to close", () => {
  let thrown: unknown = 0;
  for (let count = 1; count <= 50; count++) thrown = new SuppressedError(count, thrown);
  expect(innerErrors(thrown).members).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

it("lists each error before its members and its cause, and enters only those that are asked for", () => {
  const closed = new Error("closed", { cause: "hidden" });
  const both = new SuppressedError(closed, "first");
  const all = new AggregateError([both, "second"], "", { cause: "last" });
  expect(errorsIn(all, (error) => error !== closed)).toEqual([all, both, "first", closed, "second", "last"]);
});

it("follows the first error of a SuppressedError to the innermost cause", () => {
  const both = new SuppressedError("closing", new Error("query failed", { cause: "deadlock" }));
  expect([innermostCause(new Error("", { cause: both })), innermostCause(new AggregateError(["a"]))]).toEqual([
    "deadlock",
    undefined,
  ]);
});

it("ends for cycles, endless getters and revoked proxies", () => {
  const cycle = new SuppressedError("b", "a");
  cycle.suppressed = cycle;
  const endless = (): object => Object.defineProperty({}, "cause", { get: endless });
  const { proxy, revoke } = Proxy.revocable([], {});
  revoke();
  const values = [cycle, endless(), proxy, { errors: proxy }];
  expect(values.map((value) => errorsIn(value).length)).toEqual([2, 100, 1, 1]);
  expect(values.map((value) => typeof innermostCause(value))).toEqual(["object", "object", "undefined", "undefined"]);
});
