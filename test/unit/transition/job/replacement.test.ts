/** Deduplication together with lanes, aliases, TTLs and retries (docs/guide/deduplication.md). */

import { expect, it } from "vitest";
import {
  ADMIT_ALIAS_HELD,
  ADMIT_BACKLOG_FULL,
  ADMIT_DEDUPLICATED,
  ADMIT_REPLACED_WAITING,
} from "../../../../src/transition/spec-names.generated.ts";
import { A, B, C, D, NEVER } from "../raw-queue.ts";
import { JobScene, type Options, ways } from "./job-scene.ts";

const replace = { dedup: "d", mode: "replace" };
const follow = { dedup: "d", mode: "follow" };
const debounce = { dedup: "d", mode: "debounce" };

it("a replacement drops every option of the job that it replaces", async () => {
  const q = new JobScene();
  await q.add(A, {
    ...replace,
    name: "old",
    lane: "a",
    priority: 3,
    opts: "{}",
    cost: 4,
    lifo: 1,
    ttl: 50,
    deadline: 70,
    tags: "t\0",
  });
  await q.add(B, { ...replace, data: "new" });
  expect(await q.command("HKEYS", `job:${A}`)).toEqual(["state", "attempts", "payload", "dedup"]);
  expect(await q.timeIn("ttl", A)).toEqual(null);
  expect(await q.claim()).toEqual([A]);
});

it("a replacement's TTL counts from its due time, and its deadline from its add", async () => {
  const q = new JobScene();
  await q.add(A, replace);
  await q.advance(7);
  await q.add(B, { ...replace, delay: 300, ttl: 50, deadline: 900, tags: "t\0" });
  expect(await q.timeIn("ttl", A)).toEqual(357);
  expect(await q.timeIn("deadlines", A)).toEqual(907);
  expect(await q.command("ZRANGE", "gindex:tags", 0, -1)).toEqual([`t\0${A}`]);
});

it("a job that is replaced in place gets all its attempts, and a late worker cannot complete it", async () => {
  const q = new JobScene();
  await q.start(A, replace);
  await q.command("HSET", `job:${A}`, "watch", 0);
  await q.crash();
  await q.add(B, replace);
  await expect(q.complete(A)).rejects.toThrow("not active");
  await q.claim();
  expect(await q.fail(A, 0, 2)).toEqual("scheduled");
  await q.claim();
  expect(await q.fail(A, 0, 2)).toEqual("dead");
});

const places: Options[] = [{}, { lane: "a" }, { lane: "b" }, { lane: "a", delay: 5 }];

it.each(places.flatMap((from) => places.filter((to) => to !== from).map((to) => [from, to])))(
  "a job with %j that is replaced by one with %j runs once",
  async (from, to) => {
    const q = new JobScene();
    await q.add(A, { ...replace, ...from });
    await q.add(B, { ...replace, ...to });
    expect(await q.states(A)).toEqual(["delay" in to ? "scheduled" : "pending"]);
    await q.advance(5);
    expect(await q.runAll()).toEqual([[A]]);
  },
);

it.each([{ lane: "b" }, { lane: "b", delay: 50 }])(
  "a delayed job that is replaced with %j frees its room under its old lane's cap",
  async (to) => {
    const q = new JobScene();
    await q.setDefaults({ laneCap: 1 });
    await q.add(A, { ...replace, lane: "a", delay: 50 });
    expect(await q.add(C, { lane: "a" })).toEqual([ADMIT_BACKLOG_FULL, "lane"]);
    await q.add(B, { ...replace, ...to });
    expect(await q.add(C, { lane: "a" })).toEqual("added");
  },
);

it.each([
  { lane: "a", rounds: [[A], [B]] },
  { lane: "b", rounds: [[A, B]] },
])("replacing the delayed head of an ordered lane with a job for lane $lane unblocks it", async ({ lane, rounds }) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.addBulk([A, { ...replace, lane: "a", delay: 50 }], [B, { lane: "a" }]);
  expect(await q.claim()).toEqual([]);
  expect(await q.add(C, { ...replace, lane })).toEqual([ADMIT_REPLACED_WAITING, A, "pending"]);
  expect(await q.runAll()).toEqual(rounds);
});

it.each([
  { options: {}, order: [A, B, C] },
  { options: { lifo: 1 }, order: [B, A, C] },
  { options: { priority: 2 }, order: [A, C, B] },
])("a job in an ordered lane that is replaced with $options runs as $order", async ({ options, order }) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.addBulk([A, { lane: "a" }], [B, { ...replace, lane: "a" }], [C, { lane: "a" }]);
  await q.add(D, { ...replace, lane: "a", ...options });
  expect(await q.runAll()).toEqual(order.map((id) => [id]));
});

it.each(
  ways({
    "during a backoff in an ordered lane": (q) => q.act("GORDER", { group: "a", mode: "on" }).then(() => q.fail(A, 50)),
    "while it is suspended at a step": (q) =>
      q
        .act("SSAVE", { id: A, token: 1, write: 1, rest: ["s:a", "{}"] })
        .then(() => q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0, messages: "go" })),
  }),
)("a job is not replaced %s", async (_, wait) => {
  const q = new JobScene();
  await q.start(A, { ...replace, lane: "a" });
  await wait(q);
  expect(await q.add(B, replace)).toEqual([ADMIT_DEDUPLICATED, A, "scheduled"]);
});

it.each(["replace", "follow", "latest", "debounce"])(
  "in the mode %s, the follower takes new data while the holder waits for a retry",
  async (mode) => {
    const q = new JobScene();
    await q.start(A, follow);
    await q.add(B, follow);
    await q.fail(A, 50);
    expect(await q.add(C, { dedup: "d", mode })).toEqual([ADMIT_REPLACED_WAITING, B, "scheduled"]);
    expect(await q.claim()).toEqual([]);
  },
);

it.each(["keep", "replace"])("the mode %s leaves the follower of a running job unchanged", async (mode) => {
  const q = new JobScene();
  await q.start(A, follow);
  await q.add(B, follow);
  expect(await q.add(C, { dedup: "d", mode })).toEqual([ADMIT_DEDUPLICATED, A, "active"]);
});

it.each(
  ways({
    removed: (q) => q.act("REMOVE", { id: B }),
    "given a time of its own": (q) => q.act("RESCHEDULE", { id: B, mode: "in", ms: 900 }),
  }),
)("an add creates a new follower after the last one was %s", async (_, detach) => {
  const q = new JobScene();
  await q.start(A, follow);
  await q.add(B, follow);
  await detach(q);
  expect(await q.add(C, follow)).toEqual("added");
  await q.complete(A);
  expect(await q.claim()).toEqual([C]);
});

it("a follower that is replaced without a delay loses its old one, and inherits the ID", async () => {
  const q = new JobScene();
  await q.start(A, follow);
  await q.add(B, { ...follow, delay: 900 });
  await q.add(C, follow);
  await q.complete(A);
  expect(await q.holders("d")).toEqual([B]);
  expect(await q.claim()).toEqual([B]);
});

it("a follower's own alias does not block its replacement", async () => {
  const q = new JobScene();
  await q.start(A, follow);
  const options = { ...follow, alias: "x" };
  expect(await q.addBulk([B, options], [C, options])).toEqual([1, [ADMIT_REPLACED_WAITING, B, "scheduled"]]);
  expect(await q.add(D, options)).toEqual([ADMIT_REPLACED_WAITING, B, "scheduled"]);
});

it("a follower gets a shared alias only when its predecessor finishes", async () => {
  const q = new JobScene();
  await q.start(A, { ...follow, alias: "x" });
  await q.add(B, { ...follow, alias: "x" });
  expect(await q.holders("x")).toEqual([A]);
  await q.complete(A, { keep_n: 5 });
  expect(await q.holders("x")).toEqual([B]);
});

it("a follower that changes a shared alias leaves it with its predecessor", async () => {
  const q = new JobScene();
  await q.start(A, { ...follow, alias: "x" });
  await q.add(B, { ...follow, alias: "x" });
  await q.add(C, { ...follow, alias: "y" });
  expect(await q.holders("x", "y")).toEqual([A, B]);
});

it("of several replacements in one call, only the last alias stays", async () => {
  const q = new JobScene();
  await q.add(A, { ...replace, alias: "x" });
  await q.addBulk([B, { ...replace, alias: "y" }], [C, { ...replace, alias: "z" }]);
  expect(await q.holders("x", "y", "z")).toEqual([null, null, A]);
});

it("a replacement cannot take another job's alias", async () => {
  const q = new JobScene();
  await q.addBulk([A, replace], [B, { alias: "x", delay: 5 }]);
  expect(await q.add(C, { ...replace, alias: "x" })).toEqual([ADMIT_ALIAS_HELD, B, "scheduled"]);
});

it("`maxWait` counts from the first add, and the TTL from the shortened delay", async () => {
  const q = new JobScene();
  const options = { ...debounce, delay: 100, maxWait: 130, ttl: 9 };
  await q.add(A, options);
  await q.advance(80);
  await q.add(B, options);
  expect(await q.timeIn("schedule", A)).toEqual(130);
  expect(await q.timeIn("ttl", A)).toEqual(139);
});

it.each([
  ["plain", "plain"],
  ["ordered", "plain"],
  ["ordered", "ordered"],
])("a new burst in lane %s waits for the running job in lane %s, also after a replacement", async (lane, running) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "ordered", mode: "on" });
  await q.start(A, { ...debounce, lane: running });
  await q.add(B, { ...debounce, lane });
  expect(await q.add(C, { ...debounce, lane })).toEqual([
    ADMIT_REPLACED_WAITING,
    B,
    lane === running && lane === "ordered" ? "pending" : "scheduled",
  ]);
  expect(await q.claim()).toEqual([]);
  await q.complete(A);
  expect(await q.holders("d")).toEqual([B]);
  expect(await q.claim()).toEqual([B]);
});

it.each([
  ["keep", 70],
  ["replace", 70],
  ["throttle", 70],
  ["extend", 500],
  ["slide", 500],
  ["debounce", 500],
])("after a second add in the mode %s, the ID lasts %i ms", async (mode, ms) => {
  const q = new JobScene();
  await q.add(A, { dedup: "d", mode, dedupMs: 100 });
  await q.advance(30);
  await q.add(B, { dedup: "d", mode, dedupMs: 500 });
  expect(await q.command("PTTL", "de:d")).toEqual(ms);
});

it("the verdict has the state in which the call leaves a replaced job", async () => {
  const q = new JobScene();
  await q.act("GORDER", { group: "ordered", mode: "on" });
  await q.add(A, replace);
  const verdict = (state: string) => [ADMIT_REPLACED_WAITING, A, state];
  const twice = await q.addBulk([B, replace], [C, { ...replace, delay: 50 }]);
  expect(twice).toEqual([0, verdict("scheduled"), 1, verdict("scheduled")]);
  // A delayed job keeps its place in an ordered lane.
  expect(await q.add(D, { ...replace, delay: 50, lane: "ordered" })).toEqual(verdict("pending"));
  expect(await q.states(A)).toEqual(["pending"]);
});

it.each(["throttle", "slide"])("the mode %s drops adds after its job has finished", async (mode) => {
  const q = new JobScene();
  const options = { dedup: "d", mode, dedupMs: 100, alias: "x" };
  await q.add(A, options);
  await q.runAll();
  expect(await q.add(B, options)).toEqual([ADMIT_DEDUPLICATED, A, "absent"]);
});

it.each([
  ["dropped", "d", [ADMIT_DEDUPLICATED, B, "pending"]],
  ["rejected", "other", [ADMIT_BACKLOG_FULL, "queue"]],
])("an add that is %s does not delete the dead job with its alias", async (_, dedup, verdict) => {
  const q = new JobScene();
  await q.setDefaults({ queueCap: 1 });
  await q.addDead(A, { alias: "x" });
  await q.add(B, { dedup: "d" });
  expect(await q.add(C, { dedup, reusedAlias: "x" })).toEqual(verdict);
  expect(await q.states(A)).toEqual(["dead"]);
});

it.each([
  ["done", "absent"],
  ["failed", "dead"],
])("a dead job whose clean-up is %s is %s after it gives up its alias", async (cleanUp, state) => {
  const q = new JobScene();
  await q.startWorkflow(A, { alias: "x" }, "clean_up", cleanUp);
  await q.kill(A);
  await q.add(B, { reusedAlias: "x" });
  expect(await q.states(A)).toEqual([state]);
  await q.act("REMOVE", { id: A });
  expect(await q.holders("x")).toEqual([B]);
});

it.each([{}, { alias: "x" }])("a full queue still lets an add with %j replace a job", async (options) => {
  const q = new JobScene();
  await q.setDefaults({ queueCap: 1 });
  await q.add(A, replace);
  expect(await q.add(B, { ...replace, ...options })).toEqual([ADMIT_REPLACED_WAITING, A, "pending"]);
});

it.each([{ alias: "x" }, { dedup: "d" }, replace])(
  "a caller whose add with %j creates no job gets the result of the existing one",
  async (options) => {
    const q = new JobScene();
    await q.add(A, options);
    await q.addBulk([A], [C], [B, { ...options, waitMs: 700 }]);
    await q.claim();
    await q.turn(0, "r", 1, A, 1, "42");
    expect(await q.act("RESULT", { id: A, wait_ms: 0 })).toEqual(["absent", "r42"]);
    expect(await q.command("PTTL", `job:${A}:result`)).toEqual(700);
  },
);

it("a repair releases a follower only once its predecessor is lost", async () => {
  const q = new JobScene();
  await q.start(A, { ...follow, alias: "x" });
  await q.add(B, { ...follow, alias: "x", delay: 70 });
  expect(await q.act("REPAIR", { subject: "job", name: B, mode: "keep" })).toEqual(0);
  await q.command("DEL", `job:${A}`);
  await q.command("DEL", "active");
  await q.act("REPAIR", { subject: "job", name: B, mode: "keep" });
  expect(await q.holders("d", "x")).toEqual([B, B]);
  expect(await q.timeIn("schedule", B)).toEqual(70);
});
