/** Adds share their wait for IDs, but each keeps its own deadline. */

import { expect, it, onTestFinished } from "vitest";
import type { IdGeneratorSource } from "../../../../src/features/id/id-source.ts";
import { IdWaits } from "../../../../src/features/id/id-waits.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";

it("an outage rejects only the overdue adds, and the others get their IDs in order", async () => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const state = { isUp: false, count: 0 };
  const source: Partial<IdGeneratorSource> = {
    tryGenerateId: () => (state.isUp ? String(++state.count) : undefined),
    whenReady: () => Promise.reject(new EchoMQError("timeout", "down")),
  };
  const ids = new IdWaits(source as IdGeneratorSource, world.clock);
  const adds = [60_000, 0, 2000, 60_000].map((ms) =>
    ids.next(world.clock.now() + ms).catch(({ code }: EchoMQError) => code),
  );
  await world.clock.advance("10s");
  state.isUp = true;
  expect(ids.tryNext()).toBeUndefined();
  await world.clock.advance("10s");
  expect([...(await Promise.all(adds)), ids.tryNext()]).toEqual(["1", "timeout", "timeout", "2", "3"]);
});

it("closing rejects an add that would wait out the outage", async () => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const source: Partial<IdGeneratorSource> = {
    tryGenerateId: () => undefined,
    whenReady: () => Promise.reject(new EchoMQError("timeout", "down")),
  };
  const ids = new IdWaits(source as IdGeneratorSource, world.clock);
  const codes: string[] = [];
  ids.next(world.clock.now() + 60_000).catch(({ code }: EchoMQError) => codes.push(code));
  ids.stopRetrying();
  await world.clock.advance("10s");
  expect(codes).toEqual(["timeout"]);
});
