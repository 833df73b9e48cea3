/** Cancellations, deadlines and crashes, together with lanes, names, clean-ups and retention. */

import { expect, it } from "vitest";
import { A, B, C, NEVER } from "../raw-queue.ts";
import { JobScene, LEASE_MS, ways } from "./job-scene.ts";

async function missDeadline(q: JobScene, deadCount = 10_000, deadMs = 0) {
  await q.advance(40);
  return await q.act("OVERDUE", { dead_n: deadCount, dead_ms: deadMs });
}

const deaths = ways({
  "an unrecoverable error": (q) => q.kill(A),
  "a crash": (q) => q.crash({ crashLimit: 1 }),
  "a forced cancellation": (q) => q.act("CANCEL", { id: A, reason: "stop", parents: "fail", force: "force" }),
  "its deadline": (q) => q.fail(A, 900).then(() => missDeadline(q)),
});

it.each(deaths)(
  "a job that dies of %s wakes a worker for its ordered lane, unless it holds it, and keeps only its alias",
  async (way, die) => {
    const q = new JobScene();
    await q.act("GORDER", { group: "a", mode: "on" });
    await q.start(A, { lane: "a", dedup: "d", alias: "x", deadline: 40 });
    await q.add(B, { lane: "a" });
    expect(await q.wakes(() => die(q))).toEqual(true);
    expect(await q.holders("d", "x")).toEqual([null, A]);
    expect(await q.claim()).toEqual(way === "a crash" ? [] : [B]);
  },
);

it.each(deaths)("a job that dies of %s notifies its caller and starts its follower", async (_, die) => {
  const q = new JobScene();
  await q.start(A, { dedup: "d", deadline: 40, waitMs: 90_000 });
  await q.add(B, { dedup: "d", mode: "follow" });
  expect(await q.published("results", () => die(q))).toEqual([A]);
  expect(await q.claim()).toEqual([B]);
});

it.each(
  ways({
    fatal: (q) => q.kill(A, { dead_n: 0, dead_ms: 0, result_ms: 700 }),
    stalled: (q) => q.crash({ crashLimit: 1, deadCount: 0, resultMs: 700 }),
  }),
)("a job that is deleted after %s frees its alias and leaves its error", async (error, die) => {
  const q = new JobScene();
  await q.start(A, { alias: "x" });
  await die(q);
  expect(await q.holders("x")).toEqual([null]);
  expect(await q.act("RESULT", { id: A, wait_ms: 0 })).toEqual(["absent", `k${error}`]);
  expect(await q.command("PTTL", `job:${A}:result`)).toEqual(700);
});

it("a crash below the limit leaves a job's names and its caller alone", async () => {
  const q = new JobScene();
  await q.start(A, { dedup: "d", waitMs: 90_000 });
  expect(await q.published("results", () => q.crash({ crashLimit: 2 }))).toEqual([]);
  expect(await q.holders("d")).toEqual([A]);
});

it("a late failure after a stall still blocks an ordered lane, and counts as one attempt", async () => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.start(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  await q.crash();
  expect(await q.fail(A, 50, 2)).toEqual("scheduled");
  expect(await q.claim()).toEqual([]);
  await q.advance(50);
  expect(await q.claim()).toEqual([A]);
  expect(await q.fail(A, 50, 2)).toEqual("dead");
});

it("a late failure of the last attempt is final, and records its worker", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.crash();
  expect(await q.fail(A, 0, 1)).toEqual("dead");
  expect(await q.fields(A, "worker", "stalled")).toEqual(["worker", null]);
});

it("recovering one lane emits a stall for its jobs only", async () => {
  const q = new JobScene();
  await q.start(A, { lane: "b" });
  await q.start(B, { lane: "a", alias: "x" });
  await q.advance(LEASE_MS);
  expect(await q.events(() => q.act("GREAP", { group: "a", limit: 9 }))).toEqual([
    { event: "stalled", job: B, stalled: "1", alias: "x" },
  ]);
});

it("`MAINTAIN` applies the caller's crash limit", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.advance(LEASE_MS);
  await q.act("MAINTAIN", { max_stalled: 1 });
  expect(await q.states(A)).toEqual(["dead"]);
});

it.each(
  ways({
    "a crash": (q) => q.crash(),
    "a failure": (q) => q.turn(0, "f", 2, A, 1, 0, 9, "stop", B, 1, 0, 9, "stop"),
    "a snooze": (q) => q.turn(0, "d", 2, A, 1, 0, B, 1, 0),
    "a requeue": (q) => q.turn(0, "b", 2, A, 1, B, 1),
  }),
)("a cancellation ends a plain job at %s, but a workflow runs again", async (_, interrupt) => {
  const q = new JobScene();
  await q.start(A);
  await q.startWorkflow(B);
  for (const id of [A, B]) await q.act("CANCEL", { id, reason: "stop" });
  await interrupt(q);
  expect(await q.fields(A, "state", "last_error")).toEqual(["dead", "stop"]);
  expect(await q.claim()).toEqual([B]);
});

it.each(deaths.slice(0, 2))("a workflow cleans up at the head of its ordered lane after %s", async (_, die) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.startWorkflow(A, { lane: "a", priority: 5 }, "clean_up", "declared");
  await q.add(B, { lane: "a" });
  await die(q);
  expect(await q.claim()).toEqual([A]);
  await die(q);
  expect(await q.field(A, "last_error")).toEqual(expect.stringMatching(/^Clean-up failed: (fatal|stalled)$/));
});

it("a forced cancellation reports the undos that it skips, and unblocks the lane", async () => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.startWorkflow(A, { lane: "a" }, "clean_up", "declared");
  await q.add(B, { lane: "a" });
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 1 });
  expect(await q.act("CANCEL", { id: A, parents: "fail", force: "force" })).toEqual(3);
  const error = "Clean-up failed: the job was cancelled by force: no reason was given";
  expect(await q.sweep()).toEqual([[A, "cancelled", error, "", "data", "", "a", "running", expect.any(String)]]);
  expect(await q.claim()).toEqual([B]);
});

it("even a forced cancellation does not take a retried workflow past its predecessor", async () => {
  const q = new JobScene();
  await q.startWorkflow(A, { dedup: "d" });
  await q.kill(A);
  await q.start(B, { dedup: "d" });
  await q.retry("leaf", A);
  expect(await q.act("CANCEL", { id: A, reason: "stop", parents: "fail", force: "force" })).toEqual(1);
  expect(await q.claim()).toEqual([]);
});

it.each([
  ["clean_up", "declared", "second"],
  ["clean_up", "running", null],
  ["cancel", "first", "first"],
])("cancelling with `spare` leaves a workflow with %s %s the reason %s", async (field, value, reason) => {
  const q = new JobScene();
  await q.startWorkflow(A, {}, field, value);
  await q.act("CANCEL", { id: A, reason: "second", parents: "withdraw", force: "spare" });
  expect(await q.fields(A, "cancel", "withdrawn")).toEqual([reason, "second"]);
});

it.each([
  ["clean_up", "running", null],
  ["cancel", "first", "first"],
])("a deadline leaves a workflow with %s %s alone", async (field, value, reason) => {
  const q = new JobScene();
  await q.startWorkflow(A, { deadline: 40 }, field, value);
  expect(await missDeadline(q)).toEqual([reason === null ? [] : [A], -1]);
  expect(await q.field(A, "cancel")).toEqual(reason);
});

it("a deadline leaves a completed job alone, and the reply says when the next is due", async () => {
  const q = new JobScene();
  await q.start(A, { deadline: 40 });
  await q.complete(A, { keep_n: 5 });
  await q.add(B, { deadline: 41 });
  expect(await missDeadline(q)).toEqual([[], 1]);
  expect(await q.states(A, B)).toEqual(["completed", "pending"]);
});

it("a deadline emits a cancellation", async () => {
  const q = new JobScene();
  await q.start(A, { deadline: 40, alias: "x" });
  expect(await q.events(() => missDeadline(q))).toEqual([
    { event: "cancelled", job: A, state: "active", reason: "deadline exceeded", alias: "x" },
  ]);
});

it("a deadline wakes a worker for a suspended workflow", async () => {
  const q = new JobScene();
  await q.startWorkflow(A, { deadline: 40 });
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0, messages: "go" });
  expect(await q.wakes(() => missDeadline(q))).toEqual(true);
  expect(await q.claim()).toEqual([A]);
});

it("a job that misses its deadline is reported before `removeOnFail` deletes it, and its outcome stays", async () => {
  const q = new JobScene();
  const opts = '{"removeOnFail":true,"keepResult":700}';
  await q.add(A, { name: "mail", lane: "a", alias: "x", deadline: 40, opts });
  expect(await missDeadline(q)).toEqual([[], 0]);
  expect(await q.sweep()).toEqual([[A, "deadline", "deadline exceeded", "mail", "data", "x", "a", "", opts]]);
  expect(await q.act("RESULT", { id: A, wait_ms: 0 })).toEqual(["absent", "kdeadline exceeded"]);
});

it.each([
  ["{}", 300],
  ['{"removeOnFail":{"age":700}}', 700],
])("a job with the options %s that misses its deadline is kept for %i ms", async (opts, ms) => {
  const q = new JobScene();
  await q.add(A, { deadline: 40, opts });
  await missDeadline(q, 5, 300);
  expect(await q.timeIn("expiry", A)).toEqual(40 + ms);
});

it.each(["deadline exceeded", "its deadline has passed"])(
  "the error `%s` gets the last failure as its cause, once",
  async (reason) => {
    const q = new JobScene();
    await q.startWorkflow(A, { deadline: 40 }, "clean_up", "declared");
    await q.fail(A, 0);
    await q.claim();
    if (reason === "deadline exceeded") await missDeadline(q);
    else await q.act("CANCEL", { id: A, reason });
    await q.act("RETRY", { id: A, token: 2, delay_ms: 0, max_attempts: 0, error: reason });
    await q.claim();
    await q.act("SSAVE", { id: A, token: 3, write: 2, rest: ["clean_up", "done"] });
    await q.act("RETRY", { id: A, token: 3, delay_ms: 0, max_attempts: 0, error: reason });
    expect(await q.field(A, "last_error")).toEqual(`${reason}\ncaused by failure`);
  },
);

it.each([
  ["stop", "done", ["1", null]],
  ["stop", "failed", ["1", "1"]],
  ["deadline exceeded", "done", [null, null]],
])("a death of `%s` with a clean-up that is %s has the counts %j", async (reason, cleanUp, counts) => {
  const q = new JobScene();
  await q.startWorkflow(A, {}, "cancel", reason, "clean_up", cleanUp);
  await q.kill(A);
  expect(await q.command("HMGET", "metrics:failed", "cancelled", "failed_clean_ups")).toEqual(counts);
});

it("a crashed job's own age limit applies under default retention", async () => {
  const q = new JobScene();
  await q.start(A, { opts: '{"removeOnFail":{"age":700}}' });
  await q.crash({ crashLimit: 1 });
  expect(await q.timeIn("expiry", A)).toEqual(LEASE_MS + 700);
});

it("a crash trims the dead jobs, except one whose clean-up has failed", async () => {
  const q = new JobScene();
  await q.startWorkflow(A, {}, "clean_up", "failed");
  await q.kill(A, { dead_n: 0 });
  await q.startWorkflow(B, { alias: "x" }, "clean_up", "done");
  await q.kill(B);
  await q.start(C);
  await q.crash({ crashLimit: 1, deadCount: 1 });
  expect(await q.states(A, B, C)).toEqual(["dead", "absent", "dead"]);
  expect(await q.holders("x")).toEqual([null]);
});

it("a count does not delete a job whose death has yet to be reported", async () => {
  const q = new JobScene();
  await q.add(A, { deadline: 40 });
  await missDeadline(q);
  await q.start(B);
  await q.kill(B, { dead_n: 1 });
  expect(await q.states(A)).toEqual(["dead"]);
});

it("a crashed job that its worker keeps for ever is marked for other workers", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.crash({ crashLimit: 1, deadCount: NEVER });
  expect(await q.field(A, "kept")).toEqual("k");
});
