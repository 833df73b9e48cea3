/** Runs seeded random workloads with and without prefetch and compares what a user can observe. */

import { expect, test } from "vitest";
import { QueueEventsCore } from "../../../../../src/features/event/queue-events.ts";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { watchTurns } from "../../../../checkers/guarantees/watch-turns.ts";
import { QUEUE } from "../worker-fixture.ts";
import { PrefetchFixture } from "./prefetch-fixture.ts";

const JOBS = 40;
const SEEDS = Array.from({ length: 60 }, (_, index) => index + 1);

/** Handlers of about 200 ms need many slots and runs before they prefetch. */
const SLOW = { jobs: 150, slots: 12, seeds: SEEDS.slice(0, 12) };

function drawWorkload(seed: number, isSlow: boolean) {
  const { random } = createTestPorts({ seed });
  const below = (bound: number) => Math.floor(random() * bound);
  const oneIn = (count: number) => below(count) === 0;
  // Concurrent handlers and crashes make the order a race even without prefetch, so only end states are compared.
  const isSerial = !isSlow && seed % 3 !== 0;
  const [hasLanes, hasPriorities, hasDedup, hasExpiry] = [oneIn(6), oneIn(4), oneIn(4), isSerial && oneIn(6)];
  const slowActions = isSerial ? ["none", "cancel", "remove", "add", "replace"] : ["none", "crash"];
  const jobs = Array.from({ length: isSlow ? SLOW.jobs : JOBS }, (_, index) => ({
    opts: {
      ...(hasLanes && oneIn(2) ? { lane: `lane${below(3)}` } : {}),
      ...(hasPriorities && oneIn(2) ? { priority: 1 + below(3) } : {}),
      ...(hasDedup && oneIn(2) ? { deduplication: { id: `key${index}`, replace: true } } : {}),
      ...(hasExpiry && oneIn(3) ? { expireIn: 50 + 100 * below(4) } : {}),
    },
    failures: oneIn(8) ? 1 + below(2) : 0,
    action: oneIn(isSlow ? 100 : 10) ? slowActions[below(slowActions.length)] : undefined,
    blocks: oneIn(2),
    target: index + 1 + below(4),
    ms: isSlow ? 100 + below(200) : 0,
  }));
  const limits = {
    ...(isSerial && oneIn(6) ? { rate: { max: 10 + below(20), duration: 3_600_000 } } : {}),
    ...(oneIn(8) ? { concurrency: 1 + below(3) } : {}),
  };
  const concurrency = isSerial ? 1 : (isSlow ? SLOW.slots : 1) + below(8);
  return { isSerial, jobs, limits, concurrency, listens: isSerial && oneIn(6) };
}

async function run(seed: number, prefetch: number, isSlow: boolean) {
  const { isSerial, jobs, limits, concurrency, listens } = drawWorkload(seed, isSlow);
  const world = new PrefetchFixture();
  const { queue } = world;
  let hasUsedLongWindow = false;
  watchTurns(world.engine.store, (turn) => (hasUsedLongWindow ||= turn.isLongWindow && turn.prefetched.length > 0));
  if (Object.keys(limits).length > 0) await queue.setLimits(limits);
  const added = await queue.addBulk(jobs.map(({ opts }, data) => ({ name: "job", data, opts })));
  const ids = added.map(({ id }) => id);
  const activeEvents: number[] = [];
  const events = listens
    ? new QueueEventsCore(QUEUE, { engine: world.engine.store, release: async () => {} })
    : undefined;
  events?.on("active", ({ id }) => activeEvents.push(ids.indexOf(id)));
  await events?.waitUntilReady();

  const runSlowly = async ({ action, target, blocks }: (typeof jobs)[number]) => {
    const id = ids[target];
    if ((action === "cancel" || action === "remove") && id !== undefined) await queue[action](id);
    if (action === "add") await queue.add("job", 100 + target);
    if (action === "replace")
      await queue.add("job", 200 + target, { deduplication: { id: `key${target}`, replace: true } });
    await (blocks ? world.block(100) : world.pause(100));
  };
  world.supervise(
    ({ data, attempt }) => {
      const plan = jobs[Number(data)];
      if (plan === undefined) return undefined;
      if (plan.action === "crash") return "crash";
      if (plan.action !== undefined) return runSlowly(plan);
      if (attempt <= plan.failures) throw new Error("planned failure");
      return isSlow ? world.pause(plan.ms) : undefined;
    },
    { prefetch, concurrency, attempts: 2, backoff: 3000 },
  );
  await world.advance(isSerial ? 6000 : 60_000);

  const runs = world.runs.map(({ data, attempt, token, interruptions }) => ({ data, attempt, token, interruptions }));
  const outcome = {
    counts: await world.counts(),
    dead: await world.dead(),
    activeEvents,
    firstRuns: isSerial ? runs.filter(({ attempt }) => attempt === 1) : [],
    runCount: isSerial ? runs.length : new Set(world.started).size,
  };
  await events?.close();
  await world.closeAll();
  expect(await world.violations()).toEqual([]);
  return { outcome, hasPrefetched: isSlow ? hasUsedLongWindow : world.bufferedMax > concurrency };
}

test.each([
  { handlers: "quick", seeds: SEEDS },
  { handlers: "slow", seeds: SLOW.seeds },
])(
  "prefetch does not change the outcome of a random workload with $handlers handlers",
  async ({ handlers, seeds }) => {
    const isSlow = handlers === "slow";
    let prefetching = 0;
    for (const seed of seeds) {
      const { outcome, hasPrefetched } = await run(seed, 256, isSlow);
      expect(outcome, `seed ${seed}`).toEqual((await run(seed, 0, isSlow)).outcome);
      if (hasPrefetched) prefetching += 1;
    }
    expect(prefetching).toBeGreaterThan(seeds.length / 3);
  },
  60_000,
);
