/** Rates that this checkout shares with the latest release, whose own windows are fixed. */

import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { mostWithin } from "../../support/most-within.ts";
import { BUILD_MS_MAX, type Build, currentBuild, LATEST_RELEASE, releasedBuild } from "./release.ts";
import { PATIENCE, startValkey } from "./resources.ts";

const current = currentBuild();
let old: Build;

beforeAll(async () => {
  old = await releasedBuild(LATEST_RELEASE);
}, BUILD_MS_MAX);

const rate = { max: 8, duration: 4000 };
const LIMITS = { queue: { rate }, lane: { lanes: { rate } }, name: { names: { sms: rate } }, limiter: {} };

/** A start is timed in its handler, a little after the server has counted it. */
const LATENCY_MS = 600;

/** One job opens a window, and a backlog arrives in its course. Returns the most starts in a duration. */
async function play(connection: string, owner: keyof typeof LIMITS, phases: readonly Build[][]): Promise<number> {
  const queue = new current.api.Queue(owner, { connection });
  onTestFinished(() => queue.close());
  await queue.setLimits(LIMITS[owner]);
  const starts: number[] = [];
  const call = () => {
    starts.push(performance.now());
    return sleep(20);
  };
  const startWorker = async ({ api }: Build) => {
    const limiter = new api.Limiter("provider", { connection, rate });
    const worker = new api.Worker(owner, (_, context) => (owner === "limiter" ? limiter.run(context, call) : call()), {
      connection,
      concurrency: 1,
    });
    const close = () => worker.close().then(() => limiter.close());
    onTestFinished(close);
    await worker.waitUntilReady();
    return close;
  };
  const add = async (count: number) => {
    const total = starts.length + count;
    const job = { name: "sms", data: {}, opts: owner === "lane" ? { lane: "acme" } : {} };
    await queue.addBulk(Array.from({ length: count }, () => job));
    await expect.poll(() => starts.length, { ...PATIENCE, interval: 10 }).toBe(total);
  };
  const [first, second] = phases;
  const closers = await Promise.all(first.map(startWorker));
  await add(1);
  await sleep(0.25 * rate.duration);
  await add(rate.max - 1);
  await Promise.all(closers.map((close) => close()));
  await Promise.all(second.map(startWorker));
  await add(rate.max);
  return mostWithin(starts, rate.duration - LATENCY_MS);
}

describe("no duration has more starts than the rate of a queue, lane, name or limiter", () => {
  it.each([
    ["after an upgrade", () => [[old], [current]]],
    ["after a rollback", () => [[current], [old]]],
    ["beside the latest release", () => Array.from({ length: 2 }, () => [old, current])],
  ])("%s", async (_, phases) => {
    const { url } = await startValkey();
    const owners = ["queue", "lane", "name", "limiter"] as const;
    expect(await Promise.all(owners.map((owner) => play(url, owner, phases())))).toEqual([8, 8, 8, 8]);
  });
});
