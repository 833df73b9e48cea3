/** The warning about a server that evicts keys. */

import { expect, it } from "vitest";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { assertSuitable } from "../../../../src/storage/valkey/suitability.ts";

/** Returns what is logged on connecting to a server with this `maxmemory-policy`. */
async function logFor(policy: string) {
  const { logger } = createTestPorts();
  const info: Record<string, string> = { server: "redis_version:7.2.4\r\n", memory: `maxmemory_policy:${policy}\r\n` };
  await assertSuitable(([, section = ""]) => Promise.resolve(info[section] ?? ""), logger);
  return logger.lines;
}

it.each([
  ["allkeys-lru", "jobs"],
  ["allkeys-random", "jobs"],
  ["volatile-lru", "deduplication windows, rate limits and results"],
  ["volatile-ttl", "deduplication windows, rate limits and results"],
])("warns that %s may lose %s", async (policy, lost) => {
  expect(await logFor(policy)).toMatchObject([
    {
      message: expect.stringContaining(`so ${lost} may be lost`) as unknown,
      fields: { code: "EVICTION_POLICY", policy },
    },
  ]);
});

it("does not warn about noeviction", async () => {
  expect(await logFor("noeviction")).toEqual([]);
});
