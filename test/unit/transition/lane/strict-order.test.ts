/** Delayed and suspended jobs in ordered lanes, and the jobs that may pass them. */

import { expect, it } from "vitest";
import { type Added, claimScene, EXCLUSIVE } from "../claim-scene.ts";

/** `a1` waits for the children `a8` and `a9`, which are behind `a2` in its ordered lane. `a8` gets the options. */
async function heldLane({ priority = 0, ttl = 9000, omitsCopy = false } = {}) {
  const q = await claimScene({ lanes: { ordered: true } }, "a1 a2");
  await q.claim();
  if (omitsCopy) {
    await q.command("HSET", "meta", "tenancy", "2");
    for (const key of ["glimit", "ginherited"]) await q.command("DEL", key);
  }
  for (const child of ["a8", "a9"])
    await q.act("EXPECT", {
      ...q.leased("a1"),
      rest: [{ id: q.id(child), queue: "", policy: "id", substitute: "", key: "" }],
    });
  await q.act("CHILD", {
    parent_id: q.id("a1"),
    policy: "id",
    shape: "pgx",
    id: q.id("a8"),
    payload: "{}",
    rest: [priority, "a", ttl],
  });
  await q.act("CHILD", { parent_id: q.id("a1"), policy: "id", shape: "g", id: q.id("a9"), payload: "{}", rest: ["a"] });
  expect(
    await q.act("PARK", { ...q.leased("a1"), timeout_ms: 5000, dead_n: 100, dead_ms: 0, result_ms: 0, lane: "hold" }),
  ).toBe(1);
  const markChildren = () => q.act("FEDIT", { rest: ["await", 3, q.id("a1"), q.id("a8"), q.id("a9")] });
  return { q, markChildren, heldBy: async () => (await q.lane("a").status()).heldBy };
}

it("a delayed job holds its lane until it is due, and no other lane", async () => {
  const q = await claimScene({ lanes: { ordered: true } });
  await q.add("a1", { delay: 400 });
  await q.add("a2 b1");
  q.clock.shift(399);
  expect(await q.turn(5)).toMatchObject({ claimed: "b1", dueMs: 1 });
  expect(await q.lane("a").status()).toMatchObject({ active: 1, heldBy: "order" });
  q.clock.shift(1);
  expect(await q.claim()).toBe("a1");
  await q.end("a1");
  expect([await q.ring(), await q.claim()]).toEqual(["a", "a2"]);
});

it("a delayed job that is reached at its due time starts at once", async () => {
  const q = await claimScene({ lanes: { ordered: true } });
  await q.add("a1", { delay: 400 });
  q.clock.shift(400);
  expect(await q.lane("a").status()).toMatchObject({ heldBy: undefined, ageMs: 0 });
  expect(await q.claim()).toBe("a1");
});

it("delayed jobs keep their times but hold nothing once the ordering ends", async () => {
  const q = await claimScene({ lanes: { ordered: true } });
  await q.add("a1", { delay: 700 });
  await q.add("a2", { delay: 400 });
  await q.add("a3");
  await q.lane("a").ordered(false);
  expect((await q.lane("a").status()).heldBy).toBeUndefined();
  expect([await q.claim(), (await q.lane("a").status()).active]).toEqual(["a3", 1]);
  q.clock.shift(400);
  expect(await q.turn(5)).toMatchObject({ claimed: "a2", dueMs: 300 });
});

it("one add keeps delayed jobs in ordered lanes and schedules the others", async () => {
  const q = await claimScene();
  await q.lane("a").ordered(true);
  await q.add("a1 b1 a2 b2", { delay: 400 });
  expect([await q.lane("a").depth(), await q.lane("b").depth()]).toEqual([2, 0]);
});

it.each<[Added, number, number]>([
  [EXCLUSIVE, 1, 1],
  [EXCLUSIVE, 2, 1],
  [{}, 1, 0],
])("a retry of %j under a limit of %i keeps %i slots", async (added, limit, active) => {
  const q = await claimScene();
  await q.lane("a").limit(limit);
  await q.add("a1", added);
  await q.end(await q.claim(), "fail", 500, 3, "no");
  expect((await q.lane("a").status()).active).toBe(active);
});

it("awaited children pass their parent one at a time, by priority", async () => {
  const { q, markChildren, heldBy } = await heldLane({ priority: 4 });
  expect([await heldBy(), await q.claim()]).toEqual(["order", ""]);
  await markChildren();
  expect([await heldBy(), await q.ring()]).toEqual([undefined, "a"]);
  for (const job of ["a9", "a8", "a1", "a2"]) {
    expect(await q.claim()).toBe(job);
    await q.end(job);
  }
});

it.each(["expired", "removed"])("a child that is %s lets no other job into a held lane", async (how) => {
  const { q, markChildren } = await heldLane({ ttl: 200 });
  await markChildren();
  if (how === "expired") q.clock.shift(200);
  else await q.queue.remove(q.id("a8"));
  expect(await q.claim()).toBe("a9");
});

it("a sleeping child holds back its sibling, and then goes first", async () => {
  const { q, markChildren, heldBy } = await heldLane();
  await markChildren();
  await q.sleep(await q.claim(), 300);
  expect([await heldBy(), await q.claim()]).toEqual(["order", ""]);
  q.clock.shift(300);
  expect(await q.claim()).toBe("a8");
  await q.end("a8");
  await q.end(await q.claim(), "requeue");
  expect([await heldBy(), await q.claim()]).toEqual([undefined, "a9"]);
});

it("a parent whose wait times out runs while its child sleeps", async () => {
  const { q, markChildren } = await heldLane();
  await markChildren();
  await q.sleep(await q.claim(), 8000);
  q.clock.shift(5000);
  expect(await q.claim()).toBe("a1");
});

it("a full lane without a copy of its limit gets one when it is held, and opens when the hold ends", async () => {
  const { q } = await heldLane({ omitsCopy: true });
  expect([await q.claim(), await q.command("HKEYS", "glimit")]).toEqual(["", ["a"]]);
  q.clock.shift(5000);
  expect(await q.claim()).toBe("a1");
});

it("a hold and another lane's exemption both apply", async () => {
  const { q } = await heldLane();
  await q.lane("b").ordered(false);
  await q.add("b1 b2");
  expect(await q.claim()).toBe("b1 b2");
});

it("a held lane that is paused lets no child pass", async () => {
  const { q, markChildren } = await heldLane();
  await q.lane("a").pause();
  await markChildren();
  expect(await q.claim()).toBe("");
});

it("a held lane that is exempted from the order runs all its jobs", async () => {
  const { q } = await heldLane();
  await q.claim();
  await q.lane("a").ordered(false);
  expect([await q.ring(), await q.claim()]).toEqual(["a", "a2 a8 a9"]);
});

it.each([
  ["neither before nor after", undefined],
  ["before", 1],
  ["after", 1],
])("a limit that a user sets %s an exclusive add is %s once the lane is unused", async (when, limit) => {
  const q = await claimScene();
  const limitAfterCheck = async () => {
    q.clock.shift(3_600_000);
    await q.act("FEDIT", { rest: ["unused", 1, 9] });
    return (await q.lane("a").status()).limit;
  };
  if (when === "before") await q.lane("a").limit(1);
  for (const job of ["a1", "a2"]) await q.add(job, { ...EXCLUSIVE, delay: 9_000_000 });
  if (when === "after") await q.lane("a").limit(1);
  expect(await limitAfterCheck()).toBe(1);
  for (const job of ["a1", "a2"]) await q.queue.remove(q.id(job));
  expect(await limitAfterCheck()).toBe(limit);
});

it("draining a held lane removes the children and lets their parent go on", async () => {
  const { q } = await heldLane();
  await q.claim();
  expect([await q.act("GDRAIN", { group: "a", budget: 9 }), await q.claim()]).toEqual([3, "a1"]);
});
