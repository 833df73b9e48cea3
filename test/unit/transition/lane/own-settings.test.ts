/** How a lane's own settings and exemptions combine with the defaults, in claims and in its status. */

import { expect, it } from "vitest";
import { claimScene, EXCLUSIVE, jobsOf } from "../claim-scene.ts";

const perSecond = (max: number) => ({ max, duration: 1000 });

it.each([
  [{ concurrency: 3 }, 2, 2, false],
  [{ concurrency: 3 }, 4, 4, false],
  [{ concurrency: 3 }, false, undefined, false],
  [{ concurrency: 1 }, null, 1, false],
  [{ concurrency: 3, ordered: true }, null, 1, true],
  [{ ordered: true }, 1, 1, true],
  [{ ordered: true }, 2, 2, false],
  [{ concurrency: 3, ordered: true }, false, undefined, false],
] as const)("the defaults %j and limit(%s) give the limit %s", async (lanes, own, limit, isOrdered) => {
  const q = await claimScene({ lanes }, jobsOf("a", 5));
  await q.lane("a").limit(own);
  expect(await q.lane("a").status()).toMatchObject({ limit, isOrdered, runnable: limit ?? 5 });
  await q.add("a6", { delay: 500 });
  expect(await q.state("a6")).toBe(isOrdered ? "pending" : "scheduled");
  expect(await q.claim()).toBe(jobsOf("a", limit ?? 5));
  expect((await q.lane("a").status()).own).toEqual(own === null ? {} : { limit: own });
});

it.each([2, 4])(
  "a lane's own rate of %i replaces a default of 3 in its status, claims and step retries",
  async (max) => {
    const q = await claimScene({ lanes: { rate: perSecond(3) } }, jobsOf("a", 5));
    const rate = { max, duration: 7000 };
    await q.lane("a").rate(rate);
    expect(await q.lane("a").status()).toMatchObject({ rate, own: { rate }, runnable: max });
    expect(await q.claim()).toBe(jobsOf("a", max));
    expect(await q.act("SCHARGE", { ...q.leased("a1") })).toBe(7000);
  },
);

it("a lane that is exempt from the default rate has none in its status, claims and step retries", async () => {
  const q = await claimScene({ lanes: { rate: perSecond(1) } }, "a1 a2 b1 b2");
  await q.lane("a").rate(false);
  expect(await q.lane("a").status()).toMatchObject({ rate: undefined, runnable: 2 });
  expect(await q.claim()).toBe("a1 a2 b1");
  for (const [job, ms] of [
    ["a1", 0],
    ["a2", 0],
    ["b1", 1000],
  ] as const)
    expect(await q.act("SCHARGE", { ...q.leased(job) })).toBe(ms);
});

it.each([
  ["limit", { limit: undefined, isOrdered: false }],
  ["rate", { rate: undefined }],
  ["ordered", { limit: 3, isOrdered: false }],
  ["maxWaiting", { maxWaiting: undefined }],
] as const)("%s(false) lifts only that default, and null restores it", async (setting, lifted) => {
  const q = await claimScene({ lanes: { concurrency: 3, ordered: true, rate: perSecond(5), maxWaiting: 7 } });
  const inherited = { limit: 1, isOrdered: true, rate: perSecond(5), maxWaiting: 7 };
  await q.lane("a")[setting](false);
  await q.lane("a")[setting](false);
  expect(await q.lane("a").status()).toMatchObject({ ...inherited, ...lifted });
  await q.lane("a")[setting](null);
  expect(await q.lane("a").status()).toMatchObject(inherited);
  expect((await q.lane("a").status()).own).toEqual({});
});

it.each(["limit", "rate", "ordered", "maxWaiting"] as const)("%s(null) keeps the other exemptions", async (setting) => {
  const q = await claimScene({ lanes: { ordered: true } });
  const own = { limit: false, rate: false, ordered: false, maxWaiting: false };
  for (const each of Object.keys(own) as (keyof typeof own)[]) await q.lane("a")[each](false);
  await q.lane("a")[setting](null);
  expect((await q.lane("a").status()).own).toEqual({ ...own, [setting]: undefined });
});

it.each(["@mail", "repeat:x"])("the lane %s inherits no limit, order or rate", async (lane) => {
  const q = await claimScene({ lanes: { concurrency: 2, ordered: true, rate: perSecond(1) } });
  await q.add(`${lane}9`, { delay: 500 });
  expect(await q.state(`${lane}9`)).toBe("scheduled");
  await q.add(jobsOf(lane, 3));
  expect(await q.claim()).toBe(jobsOf(lane, 3));
});

it("ordered(false) on an unordered lane keeps its limit, and does not exempt it from a later default", async () => {
  const q = await claimScene();
  await q.lane("a").limit(3);
  for (const lane of "ab") await q.lane(lane).ordered(false);
  await q.queue.setLimits({ lanes: { ordered: true } });
  await q.lane("a").ordered(false);
  expect([(await q.lane("a").status()).limit, (await q.lane("b").status()).isOrdered]).toEqual([3, true]);
});

it("an ordered lane accepts no limit but 1", async () => {
  const q = await claimScene();
  await q.lane("a").ordered(true);
  await q.lane("a").limit(1);
  for (const limit of [2, null, false] as const) await expect(q.lane("a").limit(limit)).rejects.toThrow(/ordered/);
});

it.each([
  [{ concurrency: 1 }, { concurrency: 3 }, "a2 a3"],
  [{ concurrency: 1 }, null, "a2 a3 a4"],
  [{ concurrency: 2, ordered: true }, { ordered: false }, "a2"],
  [{ rate: perSecond(1) }, { rate: perSecond(3) }, "a2 a3"],
  [{ rate: perSecond(1) }, { rate: null }, "a2 a3 a4"],
  [{ rate: perSecond(1) }, { rate: { max: 2, duration: 2000 } }, "a2"],
  [{ rate: perSecond(1) }, { rate: { ...perSecond(1), algorithm: "bucket", burst: 3 } }, "a2 a3"],
] as const)("a lane that %j has stopped goes on after a change to %j", async (before, after, claimed) => {
  const q = await claimScene({ lanes: before }, jobsOf("a", 4));
  expect(await q.claim()).toBe("a1");
  expect(await q.wakes(() => q.queue.setLimits({ lanes: after }))).toBe(true);
  expect([await q.ring(), await q.claim()]).toEqual(["a", claimed]);
});

it("a new default rate ends no back-off, and no cooldown of the queue or of a lane's own rate", async () => {
  const q = await claimScene({ rate: perSecond(3), lanes: { rate: perSecond(1) } }, "a1 a2 b1 b2 c1 c2");
  await q.lane("a").rate(perSecond(1));
  await q.claim();
  await q.end("b1", "backOffLane", 5000);
  await q.queue.setLimits({ lanes: { rate: perSecond(9) } });
  expect([await q.ring(), (await q.queue.limits()).rateLimitedUntil]).toEqual(["c", q.clock.now() + 1000]);
});

it.each([{ concurrency: 1 }, { rate: perSecond(1) }])("removing %j frees more than a page of lanes", async (lanes) => {
  const q = await claimScene({ lanes }, Array.from({ length: 120 }, (_, at) => jobsOf(`${at}x`, 2)).join(" "));
  await q.claim(240);
  await q.queue.setLimits({ lanes: null });
  expect((await q.turn(240)).jobs).toHaveLength(120);
});

it.each(["limit", "ordered"])("%s that is set while a lane is full at an equal default stays", async (setting) => {
  const q = await claimScene({ lanes: { concurrency: 1 } }, "a1 a2 a3");
  await q.claim();
  await (setting === "limit" ? q.lane("a").limit(1) : q.lane("a").ordered(true));
  await q.end("a1");
  await q.queue.setLimits({ lanes: null });
  expect(await q.claim()).toBe("a2");
});

it.each(["complete", "requeue"] as const)("a full lane keeps no copy of the default after a %s", async (ending) => {
  const q = await claimScene({ lanes: { concurrency: 2 } }, "a1 a2 a3");
  await q.claim();
  await q.end("a1", ending);
  await q.queue.setLimits({ lanes: { concurrency: 5 } });
  expect([(await q.lane("a").status()).limit, await q.ring()]).toEqual([5, "a"]);
});

it.each(["", "index", "exemption", "index exemption"])("weights and limits apply beside [%s]", async (others) => {
  const q = await claimScene({ maxWaiting: others.includes("index") ? 99 : null, lanes: { concurrency: 9 } });
  if (others.includes("exemption")) await q.lane("z").limit(false);
  await q.lane("a").weight(2);
  await q.add("a1 a2 a3 b1 b2");
  expect(await q.claimSingly()).toBe("a1 a2 b1 a3 b2");
  await q.lane("a").weight(null);
  await q.lane("c").limit(2);
  await q.add("c1 c2 c3 c4");
  expect(await q.claimSingly()).toBe("c1 c2");
  expect(await q.claim(5, "c", 1, ...q.lease("c1"))).toBe("c3");
});

it("the default rate applies to a lane once its exclusive jobs have run", async () => {
  const q = await claimScene({ lanes: { rate: perSecond(1) } });
  await q.add("a1 a2", EXCLUSIVE);
  await q.add("a3 a4");
  for (const job of ["a1", "a2", "a3"]) {
    expect(await q.claim()).toBe(job);
    await q.end(job);
  }
  expect(await q.claim()).toBe("");
});

it("a lane's status counts the jobs that its depth, free slots and rate all allow", async () => {
  const q = await claimScene({ lanes: { concurrency: 9 } }, jobsOf("a", 7));
  const runnable = async () => (await q.lane("a").status()).runnable;
  await q.claim(2);
  expect(await runnable()).toBe(5);
  await q.lane("a").limit(6);
  await q.lane("a").rate(perSecond(8));
  expect(await runnable()).toBe(4);
  await q.lane("a").rate(perSecond(3));
  await q.claim(1);
  expect(await runnable()).toBe(2);
});

it("a lane's status names a pause, a back-off, a rate and a limit in that order", async () => {
  const q = await claimScene({ lanes: { rate: perSecond(3) } }, jobsOf("a", 4));
  const lane = q.lane("a");
  await q.claim();
  await q.end("a1", "backOffLane", 300);
  await lane.limit(1);
  await lane.pause();
  expect(await lane.status()).toMatchObject({ heldBy: "paused", runnable: 0 });
  await lane.resume();
  expect((await lane.status()).heldBy).toBe("backoff");
  q.clock.shift(300);
  expect(await lane.status()).toMatchObject({ heldBy: "rate", rateLimitedMs: 700 });
  q.clock.shift(700);
  expect(await lane.status()).toMatchObject({ heldBy: "concurrency", runnable: 0 });
});

it("a lane that has used up the default rate with its last job holds the next one", async () => {
  const q = await claimScene({ lanes: { rate: perSecond(2) } }, "a1 a2");
  await q.claim();
  await q.add("a3");
  expect([(await q.lane("a").status()).heldBy, await q.claim()]).toEqual(["rate", ""]);
});
