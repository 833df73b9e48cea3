/** The named arguments of the transition tests. A wrong name must not silently send another command. */

import { expect, it } from "vitest";
import { orderedArguments } from "./named-arguments.ts";

it("follows the order of the spec, fills gaps, and stops at the last optional argument that is given", () => {
  expect(orderedArguments("COMPLETE", { token: 1, id: "a" })).toEqual(["a", 1]);
  expect(orderedArguments("COMPLETE", { keep_n: 0, token: 1, id: "a" })).toEqual(["a", 1, "", 0]);
});

it("appends repeated arguments, and orders the members of a group", () => {
  expect(orderedArguments("CLEAN", { ids: ["a", "b"], state: "dead" })).toEqual(["dead", "a", "b"]);
  expect(orderedArguments("EXTENDM", { lease_ms: 700, rest: [{ token: 1, id: "a" }] })).toEqual([700, "a", 1]);
});

it.each([
  ["ACK", { id: "a", token: 1, reslut: "" }, "ACK has no argument reslut. It takes: id, token, result"],
  ["ACK", { id: "a" }, "ACK needs one value for token"],
  ["ACK", { id: ["a"], token: 1 }, "ACK needs one value for id"],
  ["CLEAN", { state: "dead", ids: "a" }, "CLEAN needs a list for ids"],
  ["EXTENDM", { lease_ms: 700, rest: [{ id: "a" }] }, "EXTENDM has no group of exactly: id"],
] as const)("rejects %s %j", (verb, named, message) => {
  expect(() => orderedArguments(verb, named)).toThrow(message);
});
