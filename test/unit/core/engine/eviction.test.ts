/** Which replies to `INFO memory` describe a server that evicts keys. */

import { expect, it } from "vitest";
import { evictionError, evictionPolicyOf } from "../../../../src/core/engine/eviction.ts";

it.each([
  ["maxmemory:1000\r\nmaxmemory_policy:allkeys-lru\r\n", "allkeys-lru"],
  ["maxmemory:1000\r\nmaxmemory_policy:volatile-ttl\r\n", "volatile-ttl"],
  ["used_memory:0\r\nmaxmemory_policy:volatile-lru\r\n", "volatile-lru"],
  ["maxmemory:1000\r\nmaxmemory_policy:noeviction\r\n", undefined],
  ["maxmemory:0\r\nmaxmemory_human:0B\r\nmaxmemory_policy:allkeys-lru\r\n", undefined],
  ["maxmemory:1000\r\n", undefined],
  ["", undefined],
])("%j evicts by %s", (info, policy) => {
  expect(evictionPolicyOf(info)).toBe(policy);
});

it.each([
  ["allkeys-random", "deletes jobs when"],
  ["volatile-lru", "deletes results, rate limits and the keys that prevent duplicates when"],
])("the error for %s says what is at risk, and names both ways out", (policy, risk) => {
  expect(evictionError(policy)).toMatchObject({
    details: { policy },
    message: expect.stringMatching(new RegExp(`${risk} .*noeviction.*allowEviction=true`)) as unknown,
  });
});
