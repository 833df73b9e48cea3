/** The sweep of an idle queue takes a shortcut, which must reply and write as the full sweep does. */

import { expect, it } from "vitest";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { NUMBER_MAX } from "../../../src/transition/bound.ts";
import { sweepQueue } from "../../../src/transition/job/sweep.ts";
import type { Transition } from "../../../src/transition/server.ts";
import { TRANSITIONS } from "../../../src/transition/transitions.generated.ts";
import { countedEngine } from "./counted-engine.ts";

const BASE = "emq:{q}:";
const KEYS = ["active", "pending", "dead", ""].map((name) => BASE + name);
const TIMERS = ["schedule", "expiry", "repeat", "cron"];
const ID = "JOB00000000001";

const argumentsFor = (horizonMs: number) => `3 25 100 0 0 ${horizonMs} upkeep deadlines deaths`.split(" ");

/** Sweeps a queue whose sets each have one member, due in the given ms. Returns the reply and the remaining keys. */
async function outcomeOf(engine: EmbeddedEngine, sets: Record<string, number>, horizonMs: number) {
  for (const [name, ms] of Object.entries(sets)) {
    await engine.command(["ZADD", BASE + name, String(engine.ports.clock.now() + ms), ID]);
  }
  const reply = await engine.act("SWEEP", KEYS, argumentsFor(horizonMs));
  return { reply, keys: await engine.command(["KEYS", "*"]) };
}

async function expectSameAsFullSweep(sets: Record<string, number>, horizonMs: number): Promise<void> {
  const SWEEP: Transition = (s, _, args) => sweepQueue(s, BASE, args, NUMBER_MAX);
  const full = new EmbeddedEngine({ ports: createTestPorts(), transitions: { ...TRANSITIONS, SWEEP } });
  const expected = await outcomeOf(full, sets, horizonMs);
  expect(await outcomeOf(countedEngine().engine, sets, horizonMs), JSON.stringify(sets)).toEqual(expected);
}

it.each([0, 1000])(
  "equals the full sweep for every combination of timers, with a horizon of %i ms",
  { tags: "slow" },
  async (horizon) => {
    let queues: Record<string, number>[] = [{}];
    for (const name of TIMERS) {
      queues = queues.flatMap((sets) => [sets, ...[0, 1, 5000].map((ms) => ({ ...sets, [name]: ms }))]);
    }
    for (const sets of queues) await expectSameAsFullSweep(sets, horizon);
  },
);

it.each(["active", "pending", "ttl", "rest", "resumed", "deadlines", "awaiting", "gimplicit", "limited"])(
  "does not miss an entry in %s",
  async (name) => {
    for (const ms of [-1, 500]) await expectSameAsFullSweep({ [name]: ms }, 1000);
  },
);

it.each([
  [{}, 2],
  [{ schedule: 5000 }, 3],
  [{ cron: 5000 }, 4],
])("sweeps a queue with the timers %j in %i commands", async (sets, commands) => {
  const { engine, take } = countedEngine();
  await outcomeOf(engine, sets, 1000);
  expect(take()).toHaveLength(commands);
});
