/** The depths and ages from which many lanes are counted and ranked (docs/protocol/lanes.md). */

import { expect, it } from "vitest";
import { type ClaimScene, claimScene } from "../claim-scene.ts";
import { BASE } from "../raw-queue.ts";

/** Completes the index, and returns its total. */
async function build(q: ClaimScene, ages?: string): Promise<number> {
  for (let calls = 0; calls < 20; calls++) {
    const [total, isReady] = await q.act<number[]>("GINDEX", { ages });
    if (isReady === 1) return total;
  }
  throw new Error("the index is not ready");
}

async function addSlowly(q: ClaimScene, ...calls: string[]) {
  for (const labels of calls) {
    await q.add(labels);
    q.clock.shift(100);
  }
}

async function oldestFirst(q: ClaimScene): Promise<string> {
  return ((await q.engine.command(["ZRANGE", `${BASE}gindex:ages`, "1", "-1"])) as string[]).join(" ");
}

it("lanes are ranked by their next jobs as jobs come and go", async () => {
  const q = await claimScene({ maxWaiting: 50 });
  await addSlowly(q, "d1");
  await build(q, "ages");
  await addSlowly(q, "c1", "b1 b2", "d2", "a1");
  expect(await oldestFirst(q)).toBe("d c b a");
  await q.claim(2);
  expect(await oldestFirst(q)).toBe("b d a");
});

it("a job that returns from a delay has a new age, but hides no older job behind it", async () => {
  const q = await claimScene();
  await addSlowly(q, "a1", "b1 b2", "c1");
  await q.end(await q.claim(2), "delay", 500);
  q.clock.shift(500);
  await q.turn(0);
  await build(q, "ages");
  expect(await oldestFirst(q)).toBe("b c a");
});

it("a queue in arrival order counts the jobs of a bulk add", async () => {
  const q = await claimScene({ maxWaiting: 4 });
  await q.queue.setOrder("fifo");
  await q.add("a1 b1 a2");
  expect([await q.add("1 2"), await q.ring()]).toEqual(["2", "a b"]);
});

it("more than a page of lanes is counted, on the ring and in cooldown", async () => {
  const labels = Array.from({ length: 210 }, (_, at) => `${at}x1`).join(" ");
  const q = await claimScene({}, labels);
  await q.end(await q.claim(103), "backOffLane", 500);
  expect(await build(q)).toBe(210);
});

it("the index expires an hour after the queue's cap is removed", async () => {
  const q = await claimScene({ maxWaiting: 50 }, "a1");
  await q.queue.setLimits({ maxWaiting: null });
  q.clock.shift(3_600_001);
  expect(await q.engine.command(["EXISTS", `${BASE}gindex:depths`, `${BASE}gindex:names`])).toBe(0);
});
