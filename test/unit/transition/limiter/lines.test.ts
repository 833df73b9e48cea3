/** The order of the jobs that wait for a named limiter, and how they count meanwhile (docs/protocol/limiters.md). */

import { expect, it } from "vitest";
import { type Added, type ClaimScene, claimScene } from "../claim-scene.ts";
import { NEVER } from "../raw-queue.ts";

/** Puts claimed jobs in a line. */
async function refuse(
  q: ClaimScene,
  labels: string,
  { line = "api:", level = 0, cost = 1, latest = NEVER, mode = undefined as string | undefined } = {},
) {
  await q.end(labels, "delay", 1000);
  for (const label of labels.split(" "))
    await q.act("LINEJOIN", { ...q.leased(label), line, limiter: "api", level, cost, latest, mode });
}

async function join(q: ClaimScene, labels: string, added: Added = {}, wait: Parameters<typeof refuse>[2] = {}) {
  await q.add(labels, added);
  await q.claim(99);
  await refuse(q, labels, wait);
}

function release(q: ClaimScene, count = 1, { units = 99, batch = 1 } = {}) {
  return q.act<[released: number, length: number, nextCost: number, isCutShort: number]>("LINENEXT", {
    line: "api:",
    count,
    units,
    batch,
    check_ms: 700,
  });
}

/** Releases and claims one job at a time, until none is released. */
async function orderOf(q: ClaimScene): Promise<string> {
  const order = [];
  while ((await release(q))[0] > 0) order.push(await q.claim(1));
  return order.join(" ");
}

it("lanes and jobs without one take turns by weight", async () => {
  const q = await claimScene();
  await q.lane("a").weight(2);
  await join(q, "a1 a2 a3 a4 a5 b1 b2 1 2");
  expect(await orderOf(q)).toBe("a1 b1 1 a2 a3 b2 2 a4 a5");
});

it("a lane keeps its turn when another of its jobs joins", async () => {
  const q = await claimScene();
  await join(q, "b1 a1 b2");
  expect(await orderOf(q)).toBe("b1 a1 b2");
});

it.each(["job", "queue"])("the newest job of the highest priority goes first if the %s asks for it", async (owner) => {
  const q = await claimScene();
  if (owner === "queue") await q.queue.setOrder("lifo");
  const lifo = Number(owner === "job");
  await join(q, "1 2", { lifo });
  await join(q, "3 4", { lifo, priority: 1 });
  expect(await orderOf(q)).toBe("2 1 4 3");
});

it("a new priority moves a job within its lane", async () => {
  const q = await claimScene();
  await join(q, "a1 a2 a3", { priority: 5 });
  await q.act("PRIORITY", { id: q.id("a3"), priority: 4 });
  await q.act("PRIORITY", { id: q.id("a1"), priority: 6 });
  expect(await orderOf(q)).toBe("a3 a2 a1");
});

it("started work goes by arrival, whatever its age and level", async () => {
  const q = await claimScene({}, "1 2 3");
  await q.claim();
  for (const [level, job] of ["1", "3", "2"].entries()) {
    await refuse(q, job, { level });
    q.clock.shift(1);
  }
  expect(await orderOf(q)).toBe("3 2 1");
});

it.each([
  [1, [1, 2, 3, 0]],
  [7, [1, 2, 3, 0]],
  [8, [2, 1, 2, 0]],
  [10, [3, 0, 0, 0]],
])("%i units for jobs that cost 5, 3 and 2 give the reply %j", async (units, reply) => {
  const q = await claimScene();
  for (const cost of [5, 3, 2]) await join(q, String(cost), {}, { cost });
  expect(await release(q, 9, { units })).toEqual(reply);
});

it("a batch is one turn of its lane, even if it is not full", async () => {
  const q = await claimScene();
  await join(q, "a1 a2 a3 a4 b1 b2 b3");
  await release(q, 5, { batch: 3 });
  expect([await q.claim(), await orderOf(q)]).toEqual(["a1 a2 a3 b1 b2", "a4 b3"]);
});

it.each([
  [undefined, "a1 b1"],
  ["served", "b1 a1"],
])("a released job that rejoins with the mode %j gives the order %s", async (mode, order) => {
  const q = await claimScene();
  await join(q, "a1 b1");
  await release(q);
  await refuse(q, await q.claim(), { mode });
  expect(await orderOf(q)).toBe(order);
});

it("a promoted job that is refused again does not gain a turn", async () => {
  const q = await claimScene();
  await join(q, "a1 b1");
  await q.queue.promote(q.id("b1"));
  await refuse(q, await q.claim());
  expect([await release(q, 0), await orderOf(q)]).toEqual([[0, 2, 1, 0], "a1 b1"]);
});

it.each([
  ["lane", "b1 b2", "a1"],
  ["queue", "", "a1 b1 b2"],
])("the jobs of a paused %s stay in line", async (scope, during, after) => {
  const q = await claimScene();
  await join(q, "a1 b1 b2");
  const paused = scope === "queue" ? q.queue : q.lane("a");
  await paused.pause();
  expect(await orderOf(q)).toBe(during);
  await paused.resume();
  expect(await orderOf(q)).toBe(after);
});

it.each(["a", ""])("the lane '%s' gets no offer once a released job has been unclaimed for 100 ms", async (lane) => {
  const q = await claimScene();
  await join(q, `${lane}1 ${lane}2 ${lane}3`);
  expect(await q.wakes(() => release(q))).toBe(true);
  q.clock.shift(100);
  expect(await release(q)).toEqual([1, 1, 1, 0]);
  q.clock.shift(1);
  expect(await release(q)).toEqual([0, 1, 0, 0]);
});

it.each(["fifo", "lifo"] as const)(
  "released jobs go ahead of those that have not asked, in %s order",
  async (order) => {
    const q = await claimScene();
    await q.queue.setOrder(order);
    await join(q, "1 2");
    await q.add("3");
    await release(q, 2);
    expect(await q.claim()).toBe(order === "fifo" ? "1 2 3" : "2 1 3");
  },
);

it("a released job keeps its priority", async () => {
  const q = await claimScene();
  await join(q, "a1", { priority: 5 });
  await q.add("a2", { priority: 3 });
  await release(q);
  expect(await q.claim()).toBe("a2 a1");
});

it("a released job passes the used-up rate of its lane, and its retry does not", async () => {
  const q = await claimScene({ lanes: { rate: { max: 1, duration: 9000 } } }, "a1 a2");
  await refuse(q, await q.claim());
  expect([await q.wakes(() => release(q)), await q.claim()]).toEqual([true, "a1"]);
  await q.end("a1", "fail", 5, 3, "no");
  q.clock.shift(9000);
  expect((await q.turn(5)).jobs).toHaveLength(1);
});

it("jobs in line count towards their lane's depth and cap, beside delayed ones", async () => {
  const q = await claimScene({ lanes: { maxWaiting: 4 } });
  await join(q, "a1 a2");
  await q.add("a3", { delay: 9000 });
  expect(await q.add("a4 a5")).toBe("a5");
  expect(await q.lane("a").status()).toMatchObject({ depth: 3, limited: 2, backlog: 4 });
  await release(q);
  expect(await q.lane("a").status()).toMatchObject({ depth: 3, limited: 1, backlog: 4 });
});

it("a job in line is the active job of its ordered lane, and goes on before a higher priority", async () => {
  const q = await claimScene({ lanes: { ordered: true } });
  await join(q, "a1", { priority: 5 });
  await q.add("a2");
  expect(await q.lane("a").status()).toMatchObject({ depth: 1, active: 1 });
  expect([await q.claim(), await orderOf(q)]).toEqual(["", "a1"]);
});

it.each([
  [0, false, "dead"],
  [1, false, "scheduled"],
  [0, true, "scheduled"],
])("a job of level %i (with a step: %s) is %s after its TTL", async (level, hasStep, state) => {
  const q = await claimScene();
  await q.add("1", { ttl: 300 });
  await q.claim();
  if (hasStep) await q.act("SSAVE", { ...q.leased("1"), write: 1, rest: ["s:a", "done"] });
  await refuse(q, "1", { level });
  q.clock.shift(300);
  await q.act("SWEEP", { max_stalled: 3, limit: 100, dead_n: 100, dead_ms: 0, result_ms: 0 });
  expect(await q.state("1")).toBe(state);
});

it("a retry that is refused does not get its TTL back", async () => {
  const q = await claimScene();
  await q.add("1", { ttl: 300 });
  await q.end(await q.claim(), "fail", 400, 3, "no");
  q.clock.shift(400);
  await refuse(q, await q.claim());
  expect(await orderOf(q)).toBe("1");
});

it.each([
  [2500, 2500],
  [9_000_000, 3_600_000],
])("a job that must resume in %i ms is due in %i ms", async (ms, dueMs) => {
  const q = await claimScene();
  await join(q, "1", {}, { latest: q.clock.now() + ms });
  expect((await q.turn(1)).dueMs).toBe(dueMs);
});

it("a job that is active or ready again joins no line", async () => {
  const q = await claimScene({}, "1 2");
  await q.claim();
  await q.end("2", "requeue");
  for (const job of "12")
    expect(
      await q.act("LINEJOIN", { ...q.leased(job), line: "api:", limiter: "api", level: 0, cost: 1, latest: NEVER }),
    ).toBe(0);
});

it("a cancelled workflow can wait in line for its clean-up", async () => {
  const q = await claimScene({}, "1");
  await q.act("SSAVE", { ...q.leased(await q.claim()), write: 1, rest: ["s:a", "done"] });
  await q.queue.cancel(q.id("1"));
  await refuse(q, "1", { level: 1 });
  expect(await orderOf(q)).toBe("1");
});

it("a line is checked by one worker at its planned time, or later by one that waits for overdue lines", async () => {
  const q = await claimScene();
  await join(q, "1");
  await release(q, 0);
  q.clock.shift(700);
  expect(await q.act("LINEDUE", { overdue_ms: 200 })).toEqual([200, 1, []]);
  expect(await q.act("LINEDUE", { overdue_ms: 0 })).toEqual([1000, 1, ["api:"]]);
  expect(await q.act("LINEDUE", { overdue_ms: 0 })).toEqual([1000, 1, []]);
});
