/** Changing the delay or priority of a job that also has a TTL, an ordered lane, a predecessor or steps. */

import { expect, it } from "vitest";
import { ADMIT_BACKLOG_FULL } from "../../../../src/transition/spec-names.generated.ts";
import { A, B, C, NEVER, START } from "../raw-queue.ts";
import { JobScene, ways } from "./job-scene.ts";

const follower = { dedup: "d", mode: "follow" };

it.each([200, 5000])("a new delay of %i ms moves the TTL of a job in an ordered lane", async (ms) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.add(A, { lane: "a", delay: 1000, ttl: 70 });
  await q.advance(30);
  await q.act("RESCHEDULE", { id: A, mode: "in", ms, turn: "keep" });
  expect(await q.timeIn("ttl", A)).toEqual(30 + ms + 70);
  await q.advance(ms - 1);
  expect(await q.claim()).toEqual([]);
  await q.advance(1);
  expect(await q.claim()).toEqual([A]);
});

it.each([{}, { delay: 400 }])("a postponed follower with %j keeps its whole TTL", async (options) => {
  const q = new JobScene();
  await q.start(A, follower);
  await q.add(B, { ...follower, ...options, ttl: 70 });
  await q.act("RESCHEDULE", { id: B, mode: "at", ms: START + 900, turn: "keep" });
  await q.complete(A);
  expect(await q.timeIn("schedule", B)).toEqual(900);
  expect(await q.timeIn("ttl", B)).toEqual(970);
});

it.each(
  ways({
    "a promotion": (q) => q.act("RELEASE", { id: B, turn: "keep" }),
    "a change of delay": (q) => q.act("RESCHEDULE", { id: B, mode: "in", ms: 0, turn: "keep" }),
  }),
)("a delayed follower still waits for its predecessor after %s", async (_, hurry) => {
  const q = new JobScene();
  await q.start(A, follower);
  await q.add(B, { ...follower, delay: 400 });
  await hurry(q);
  expect(await q.claim()).toEqual([]);
  await q.complete(A);
  expect(await q.claim()).toEqual([B]);
});

it("a job that is delayed for ever is no follower, and can be promoted", async () => {
  const q = new JobScene();
  await q.add(A, { dueAt: NEVER });
  await q.act("RELEASE", { id: A, turn: "keep" });
  expect(await q.claim()).toEqual([A]);
});

it("a ready job has no delay to change", async () => {
  const q = new JobScene();
  await q.add(A);
  await expect(q.act("RESCHEDULE", { id: A, mode: "in", ms: 5, turn: "keep" })).rejects.toThrow("not scheduled");
});

it.each([
  [300, 300],
  [900, 500],
])("a suspended workflow whose sleep is moved to %i ms resumes at %i ms", async (ms, resumesAt) => {
  const q = new JobScene();
  await q.startWorkflow(A);
  await q.act("SPARK", { id: A, token: 1, version: 0, due: START + 500, children: 0 });
  await q.act("RESCHEDULE", { id: A, mode: "in", ms, turn: "keep" });
  expect(await q.timeIn("schedule", A)).toEqual(resumesAt);
  expect(await q.command("HGET", `job:${A}:steps`, "due")).toEqual(String(START + ms));
});

it("a workflow's backoff can be extended, which moves none of its sleeps", async () => {
  const q = new JobScene();
  await q.startWorkflow(A);
  await q.fail(A, 500);
  await q.act("RESCHEDULE", { id: A, mode: "in", ms: 900, turn: "keep" });
  expect(await q.timeIn("schedule", A)).toEqual(900);
  expect(await q.command("HGET", `job:${A}:steps`, "due")).toEqual(null);
});

it("ending the backoff of an earlier run does not cut a later delay short", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.fail(A, 0);
  await q.claim();
  await q.act("DELAY", { id: A, token: 2, mode: "in", ms: 500 });
  await expect(q.act("RELEASE", { id: A, turn: "keep", token: 1 })).rejects.toThrow("not scheduled");
});

it("a promoted job keeps its lane and priority", async () => {
  const q = new JobScene();
  await q.addBulk(
    [A, { lane: "a", priority: 7, delay: 50 }],
    [B, { lane: "a", priority: 3 }],
    [C, { lane: "a", priority: 9 }],
  );
  await q.act("RELEASE", { id: A });
  expect(await q.claim()).toEqual([B, A, C]);
});

it.each(
  ways({
    "a requeue": (q) => q.act("GIVEBACK", { id: A, token: 1 }),
    "a crash": (q) => q.crash(),
    "a failure": (q) => q.fail(A, 0),
    "its backoff": (q) => q.fail(A, 0).then(() => q.act("PROMOTE", { batch: 9 })),
  }),
)("a job stays first in its ordered lane if its priority changes after %s", async (_, interrupt) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.start(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  await interrupt(q);
  await q.act("PRIORITY", { id: A, priority: 7 });
  expect(await q.runAll()).toEqual([[A], [B]]);
});

it("a waiting job in an ordered lane goes to the back of its new priority", async () => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.addBulk([A, { lane: "a" }], [B, { lane: "a", priority: 4 }], [C, { lane: "a", priority: 5 }]);
  await q.act("PRIORITY", { id: A, priority: 4 });
  expect(await q.runAll()).toEqual([[B], [A], [C]]);
});

it("a change of priority also sets or clears `lifo` for a delayed job", async () => {
  const q = new JobScene();
  await q.addBulk([A, { priority: 4 }], [B, { delay: 5 }], [C, { delay: 5, lifo: 1 }]);
  await q.act("PRIORITY", { id: B, priority: 4, lifo: "lifo" });
  await q.act("PRIORITY", { id: C, priority: 4 });
  await q.advance(5);
  expect(await q.claim()).toEqual([B, A, C]);
});

it.each(
  ways({
    "a requeue": (q) => q.act("GIVEBACK", { id: A, token: 1 }),
    "a crash": (q) => q.crash(),
    "a backoff": (q) => q.fail(A, 0),
    "a manual retry": (q) => q.kill(A).then(() => q.retry("leaf", A)),
  }),
)("a job keeps its priority through %s", async (_, interrupt) => {
  const q = new JobScene();
  await q.start(A, { lane: "a", priority: 7 });
  await q.addBulk([B, { lane: "a", priority: 3 }], [C, { lane: "a", priority: 9 }]);
  await interrupt(q);
  expect(await q.claim()).toEqual([B, A, C]);
});

it.each(
  ways({
    "a requeue": (q) => q.turn(0, "b", 2, C, 1, B, 1),
    "a back-off of the queue": (q) => q.turn(0, "l", 2, C, 1, 5, B, 1, 5),
    "a back-off of the lane": (q) => q.turn(0, "g", 2, C, 1, 5, B, 1, 5),
  }),
)("`lifo` jobs keep their order through %s", async (_, interrupt) => {
  const q = new JobScene();
  await q.addBulk([A, { lane: "a" }], [B, { lane: "a", lifo: 1 }], [C, { lane: "a", lifo: 1 }]);
  expect(await q.claim(2)).toEqual([C, B]);
  await interrupt(q);
  await q.advance(5);
  expect(await q.claim()).toEqual([C, B, A]);
});

it.each(ways({ "a backoff": (q) => q.fail(B, 0), "a manual retry": (q) => q.kill(B).then(() => q.retry("leaf", B)) }))(
  "a `lifo` job does not jump the queue again after %s",
  async (_, rerun) => {
    const q = new JobScene();
    await q.add(A);
    await q.start(B, { lifo: 1 });
    await rerun(q);
    expect(await q.claim()).toEqual([A, B]);
  },
);

it.each([
  [1, [A, B]],
  [2, [B, A]],
])("a job that has snoozed %i times runs in the order %j", async (snoozes, order) => {
  const q = new JobScene();
  await q.add(A, { lane: "a", priority: 3 });
  for (let token = 1; token <= snoozes; token++) {
    await q.claim();
    await q.turn(0, "a", 1, A, token, START + token);
    await q.advance(1);
  }
  await q.add(B, { lane: "a", priority: 3 });
  expect(await q.claim()).toEqual(order);
});

it("`EDIT` unblocks an ordered lane when it moves a job out of its backoff", async () => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.start(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  await q.fail(A, 900);
  await q.act("EDIT", { now: START, rest: ["job", A, "move", "back", 1] });
  expect(await q.runAll()).toEqual([[B], [A]]);
});

it("a promoted job no longer counts twice towards its lane's cap", async () => {
  const q = new JobScene();
  await q.setDefaults({ laneCap: 2 });
  await q.add(A, { lane: "a", delay: 900 });
  await q.act("RESCHEDULE", { id: A, mode: "in", ms: 700 });
  await q.act("RELEASE", { id: A });
  expect(await q.addBulk([B, { lane: "a" }], [C, { lane: "a" }])).toEqual([1, [ADMIT_BACKLOG_FULL, "lane"]]);
});
