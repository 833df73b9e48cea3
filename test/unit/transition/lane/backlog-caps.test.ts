/** Which cap applies to a lane, and which jobs count towards it. */

import { expect, it } from "vitest";
import { claimScene, EXCLUSIVE, jobsOf } from "../claim-scene.ts";
import { BASE } from "../raw-queue.ts";

it.each([
  [3, 2, 2, "a3 a4 a5"],
  [3, 1, 1, "a2 a3 a4 a5"],
  [3, 4, 4, "a5"],
  [3, null, 3, "a4 a5"],
  [3, false, undefined, ""],
  [null, 2, 2, "a3 a4 a5"],
] as const)("a default cap of %s and a lane's own of %s give a cap of %s", async (maxWaiting, own, cap, rejected) => {
  const q = await claimScene({ lanes: { maxWaiting } });
  await q.lane("a").maxWaiting(own);
  expect(await q.add(jobsOf("a", 5))).toBe(rejected);
  expect(await q.lane("a").status()).toMatchObject({ maxWaiting: cap, backlog: cap });
});

it.each([
  ["@mail", ""],
  ["repeat:x", ""],
  ["repeat", "repeat2"],
  ["x@", "x@2"],
  ["constructor", "constructor2"],
])("a default cap of 1 makes the lane %s reject [%s]", async (lane, rejected) => {
  const q = await claimScene({ lanes: { maxWaiting: 1 } });
  expect(await q.add(jobsOf(lane, 2))).toBe(rejected);
});

it("a job that its lane rejects takes no room in the queue", async () => {
  const q = await claimScene({ maxWaiting: 4, lanes: { maxWaiting: 1 } });
  expect(await q.add("a1 a2 a3 1 2 b1 c1 3")).toBe("a2 a3 c1 3");
});

it("a cap that is lowered below the backlog rejects adds and moves", async () => {
  const q = await claimScene({}, "a1 a2 a3 b1");
  await q.lane("a").maxWaiting(1);
  expect(await q.add("a4")).toBe("a4");
  await expect(q.lane("a").reassign(q.id("b1"))).rejects.toMatchObject({ code: "backlog_full" });
  expect(await q.lane("b").reassign(q.id("a1"))).toBe("reassigned");
  await q.queue.setLimits({ maxWaiting: 2 });
  expect(await q.add("1")).toBe("1");
});

it("a lane's cap outlasts the removal of the defaults and of another lane's cap", async () => {
  const q = await claimScene({ lanes: { maxWaiting: 5 } });
  for (const lane of "ab") await q.lane(lane).maxWaiting(1);
  await q.queue.setLimits({ lanes: null });
  await q.lane("b").maxWaiting(null);
  expect(await q.add("a1 a2 b1 b2")).toBe("a2");
});

it("delayed jobs count once towards a lane's own cap, if they were added under it", async () => {
  const q = await claimScene({ maxWaiting: 50 });
  await q.add("a1", { delay: 9000 });
  await q.lane("a").maxWaiting(4);
  await q.add("a2", { delay: 100 });
  await q.add("a3 a4", { delay: 700 });
  expect(await q.add("a5 a6")).toBe("a6");
  q.clock.shift(100);
  await q.turn(0);
  expect(await q.lane("a").status()).toMatchObject({ depth: 2, backlog: 4 });
  await q.queue.remove(q.id("a4"));
  expect(await q.add("a7 a8")).toBe("a8");
});

it("exclusive jobs pass a lane's cap without lifting it for other jobs", async () => {
  const q = await claimScene({ lanes: { maxWaiting: 1 } });
  expect([await q.add("a1 a2", EXCLUSIVE), await q.add("a3")]).toEqual(["", "a3"]);
});

it("the queue's cap follows claims, requeues, moves, removals and drains in lanes", async () => {
  const q = await claimScene({ maxWaiting: 6 }, "a1 a2 a3 b1 b2 c1");
  await q.claim(1);
  expect(await q.add("1 2")).toBe("2");
  await q.end("a1", "requeue");
  await q.lane("a").reassign(q.id("c1"));
  await q.queue.remove(q.id("a2"));
  expect(await q.add("3")).toBe("3");
  await q.lane("b").drain();
  expect(await q.add("a4 a5 a6")).toBe("a6");
});

it("the queue's cap counts jobs that enter lanes singly, with options, or hours earlier", async () => {
  const q = await claimScene({ maxWaiting: 4 }, "a1");
  await q.add("a2");
  await q.add("b1", { dedup: "x" });
  q.clock.shift(7_200_000);
  expect(await q.add("c1 c2")).toBe("c2");
});

it("a new cap on the queue counts lanes that are paused, full, rate-limited or backing off", async () => {
  const q = await claimScene({}, "a1 b1 b2 c1 c2 d1");
  await q.lane("a").pause();
  await q.lane("b").limit(1);
  await q.lane("c").rate({ max: 1, duration: 1000 });
  await q.claim();
  await q.end("d1", "backOffLane", 500);
  expect(await q.queue.count()).toBe(4);
  await q.queue.setLimits({ maxWaiting: 5 });
  expect(await q.add("1 2")).toBe("2");
});

it("the queue's cap counts a lane from its next change if the index is lost", async () => {
  const q = await claimScene({ maxWaiting: 5 }, "a1 a2");
  await q.engine.command(["DEL", `${BASE}gindex:depths`, `${BASE}gindex:names`]);
  await q.add("1");
  await q.add("a3");
  expect(await q.add("2 3")).toBe("3");
});
