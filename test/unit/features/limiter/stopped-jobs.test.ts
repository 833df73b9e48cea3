/** A permit is held until its function has ended, or for the limiter's lease after its job has stopped. */

import { describe, expect, it } from "vitest";
import type { Context } from "../../../../src/features/worker/handler/context.ts";
import { BatchWorker, Limiter } from "../../../../src/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { setup } from "./limiter-fixture.ts";

const LIMITS = { concurrency: 1, lease: "9s" } as const;
const HOUR_MS = 3_600_000;

type Limited = () => Promise<unknown>;

interface Stop {
  readonly how: string;
  readonly handler: (limited: Limited, context: Context, pause: (ms: number) => Promise<void>) => unknown;
  readonly action?: "cancel" | "close";
  readonly timeout?: number;
}

/** Each job stops after 1500 ms. */
describe.each<Stop>([
  { how: "times out", handler: (limited) => limited(), timeout: 1000 },
  { how: "times out in a step", handler: (limited, { step }) => step.run("call", limited), timeout: 1000 },
  { how: "is cancelled", handler: (limited) => limited(), action: "cancel" },
  { how: "is requeued by a closing worker", handler: (limited) => limited(), action: "close" },
  { how: "completes without it", handler: (limited, _, pause) => Promise.race([limited(), pause(1500)]) },
  {
    how: "is suspended beside it",
    handler: (limited, { step }, pause) => Promise.all([limited(), pause(1500).then(() => step.sleep("nap", "1d"))]),
  },
])("a call whose job $how", ({ handler, action, timeout }) => {
  it.each([
    { callMs: 8000, heldMs: 8000 },
    { callMs: HOUR_MS, heldMs: 1500 + 9000 },
  ])("and that takes $callMs ms holds its permit for $heldMs ms", async ({ callMs, heldMs }) => {
    const { world, call, work, add, queue, limiterOf } = setup(LIMITS);
    const limiter = limiterOf();
    const [job] = await add("a", 1, 0);
    const pause = (ms: number) => world.pause(ms);
    const run = (context: Context) => handler(() => limiter.run(context, () => call("slow", callMs)), context, pause);
    const worker = work("a", (_, context) => run(context), { stopGrace: 500, ...(timeout && { timeout }) });
    await world.advance(1000);
    if (action === "cancel") await queue("a").cancel(job!.id);
    if (action === "close") void worker.close({ timeout: 500 });
    await world.advance(heldMs - 1000 - 50);
    expect(await limiter.status()).toMatchObject({ held: 1, holders: [{ queue: "a", jobId: job!.id }] });
    await world.advance(100);
    expect(await limiter.status()).toMatchObject({ held: 0 });
  });
});

it("a call around steps gives up its permit as soon as its job is suspended", async () => {
  const { world, work, add, limiterOf } = setup(LIMITS);
  const limiter = limiterOf();
  await add("a", 1, 0);
  work("a", (_, context) => limiter.run(context, () => world.pause(10).then(() => context.step.sleep("nap", "1d"))));
  await world.advance(100);
  expect(await limiter.status()).toMatchObject({ held: 0 });
});

it("a call that starts after its job has ended holds its permit for one lease", async () => {
  const { world, call, work, add, limiterOf } = setup(LIMITS);
  const limiter = limiterOf();
  await add("a", 1, 0);
  work("a", (_, context) => void world.pause(1000).then(() => limiter.run(context, () => call("late", HOUR_MS))));
  await world.advance(9990);
  expect(await limiter.status()).toMatchObject({ held: 1 });
  await world.advance(20);
  expect(await limiter.status()).toMatchObject({ held: 0 });
});

it("a batch's call keeps its permit while any of its jobs runs", async () => {
  const world = openWorld();
  await using limiter = new Limiter("api", { connection: world.connection, ...LIMITS });
  const queue = world.queue("a");
  const [first] = await queue.addBulk([1, 2].map((data) => ({ name: "call", data })));
  const pause = (ms: number) => new Promise<void>((resolve) => world.clock.after(ms, resolve));
  const worker = new BatchWorker(
    "a",
    (_, context) => Promise.race([limiter.run(context, () => pause(HOUR_MS)), pause(20_000)]),
    { connection: world.connection, maxSize: 2, stopGrace: 0 },
  );
  await world.clock.advance("1s");
  await queue.cancel(first!.id);
  await world.clock.advance("27s");
  expect(await limiter.status()).toMatchObject({ held: 1 });
  await world.clock.advance("2s");
  expect(await limiter.status()).toMatchObject({ held: 0 });
  await worker.close();
});

it("the retry of a step waits for the call that its timeout has left behind", async () => {
  const { world, calls, seen, call, work, add, limiterOf } = setup(LIMITS);
  const limiter = limiterOf();
  await add("a", 1, 0);
  const handler = (_: unknown, context: Context) =>
    context.step.run("call", ({ attempt }) => limiter.run(context, () => call(attempt, attempt === 1 ? 8000 : 0)));
  work("a", handler, { timeout: 1000, stopGrace: 500, attempts: 2, backoff: 1 });
  await world.advance(20_000);
  expect({ calls: calls.length, ...seen }).toMatchObject({ calls: 2, peak: 1, completed: 1 });
});
