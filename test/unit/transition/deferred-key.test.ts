/** A limiter's commands take their keys with or without the unused one that clients of 0.13.0 declare. */

import { expect, it } from "vitest";
import { withoutDeferredKey } from "../../../src/transition/logic/limiter/deferred-key.ts";

const keysOf = (...types: string[]) => types.map((type) => `emq:{limiter:a}:permits${type}`);

it.each([
  ["the current keys", keysOf("", ":waiting", ":usage"), keysOf("", ":waiting", ":usage")],
  ["the released keys", keysOf("", ":waiting", ":deferred", ":usage"), keysOf("", ":waiting", ":usage")],
  [
    "the released keys of a request",
    keysOf("", ":waiting", ":deferred", ":usage", ":lanes"),
    keysOf("", ":waiting", ":usage", ":lanes"),
  ],
])("%s become those of the spec", (_, given, keys) => {
  expect(withoutDeferredKey(given)).toEqual(keys);
});

it.each([
  ["no keys", []],
  ["the key in another place", keysOf("", ":waiting", ":usage", ":deferred")],
  ["another limiter's key", [...keysOf("", ":waiting"), "emq:{limiter:b}:permits:deferred", ...keysOf(":usage")]],
])("%s: the keys stay, for the command to reject", (_, given) => {
  expect(withoutDeferredKey(given)).toEqual(given);
});
