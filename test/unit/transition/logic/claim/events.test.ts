/** What listeners learn of jobs that are prefetched, expired or drained from a lane. */

import { expect, it } from "vitest";
import { claimScene } from "../../claim-scene.ts";
import { BASE } from "../../raw-queue.ts";

const AHEAD = ["i", 1, 200, "p", 1, 9, 0];

/** `heard` returns the events since its last call, except `added`. */
async function listened() {
  const q = await claimScene();
  const events: Record<string, string>[] = [];
  await q.engine.subscribe(`${BASE}events`, (message) => events.push(JSON.parse(message) as Record<string, string>));
  await q.engine.command(["SET", `${BASE}listeners`, "0", "PX", "30000"]);
  const heard = async () => {
    await q.clock.settle();
    return events.splice(0).filter(({ event }) => event !== "added");
  };
  return { q, heard };
}

it("a prefetched job is announced once when it starts, and the last job is not prefetched", async () => {
  const { q, heard } = await listened();
  await q.add("1", { name: "mail", alias: "x" });
  await q.add("2");
  expect(await q.turn(0, "p", 1, 9, 0)).toMatchObject({ claimed: "", prefetch: "denied" });
  expect(await q.turn(0, ...AHEAD)).toMatchObject({ claimed: "1", prefetch: "blocked", isUnannounced: true });
  expect(await heard()).toEqual([]);
  await q.turn(0, "e", 2, ...q.lease("1"), ...q.lease("1"));
  expect(await heard()).toEqual([{ event: "active", job: q.id("1"), name: "mail", worker: "w", alias: "x" }]);
});

it("a queue that stores its events is not prefetched", async () => {
  const q = await claimScene({}, "1 2 3");
  await q.queue.keepEvents({});
  expect(await q.turn(1, ...AHEAD)).toMatchObject({ claimed: "1", prefetch: "denied" });
});

it("an undo reports a drained job as removed, unless it was cancelled", async () => {
  const { q, heard } = await listened();
  await q.add("1 2 3");
  await q.claim(0, ...AHEAD);
  await q.queue.cancel(q.id("1"));
  await q.queue.drain();
  await heard();
  await q.end("1 2", "undo");
  expect(await heard()).toEqual([{ event: "removed", job: q.id("2"), state: "pending" }]);
});

it("draining a lane reports each job with its alias", async () => {
  const { q, heard } = await listened();
  await q.add("a1", { alias: "x" });
  await q.lane("a").drain();
  expect(await heard()).toEqual([{ event: "removed", job: q.id("a1"), state: "pending", alias: "x" }]);
});

it("a claim reports an expired job and the next one each with its own alias", async () => {
  const { q, heard } = await listened();
  await q.add("a1", { alias: "x", ttl: 300 });
  await q.add("a2", { alias: "y" });
  q.clock.shift(300);
  await q.act("GCLAIM", { lease_ms: 1000 });
  expect(await heard()).toEqual([
    { event: "expired", job: q.id("a1"), alias: "x" },
    { event: "dead", job: q.id("a1"), error: "expired", alias: "x" },
    { event: "active", job: q.id("a2"), lane: "a", alias: "y" },
    { event: "drained", job: "" },
  ]);
});
