/** Acknowledgements with retention, kept results, output and a job's stored options. */

import { expect, it } from "vitest";
import { A, B, C, D, PARENT } from "../raw-queue.ts";
import { JobScene, LEASE_MS, ways } from "./job-scene.ts";

const completions = ways({
  COMPLETE: (q) => q.complete(A, { result: "42", keep_n: 1, keep_ms: 700, result_ms: 300 }),
  TURN: (q) => q.turn(0, "t", 1, 1, 700, 9, 5000, 300, "r", 1, A, 1, "42"),
  ACK: (q) => q.act("ACK", { id: A, token: 1, result: "42" }),
});
const opts = '{"removeOnComplete":{"count":1,"age":700},"keepResult":300}';

it.each(completions)("%s retains a job with its alias, result and worker until its age limit", async (_, complete) => {
  const q = new JobScene();
  await q.command("HSET", "meta", "keep_n", 0, "keep_ms", 11);
  await q.start(A, { opts, dedup: "d", alias: "%id:x" });
  expect(await q.events(() => complete(q))).toEqual([
    { event: "completed", job: A, attempts: "1", result: "42", alias: "%id:x" },
  ]);
  expect(await q.fields(A, "result", "worker", "owner")).toEqual(["42", "worker", null]);
  expect(await q.command("PTTL", `job:${A}:result`)).toEqual(300);
  await q.advance(699);
  await q.sweep();
  expect(await q.holders("d", "%id:x")).toEqual([null, A]);
  await q.advance(1);
  await q.sweep();
  expect(await q.holders("%id:x")).toEqual([null]);
});

it.each(completions)(
  "%s evicts an older job with its alias, age limit and steps, but not its kept result",
  async (_, complete) => {
    const q = new JobScene();
    await q.startWorkflow(B, { alias: "x" });
    await q.complete(B, { result: "old", keep_n: 1, keep_ms: 900, result_ms: 900 });
    await q.advance(1);
    await q.start(A, { opts });
    await complete(q);
    expect(await q.act("RESULT", { id: B, wait_ms: 0 })).toEqual(["absent", "rold"]);
    expect(await q.holders("x")).toEqual([null]);
    expect(await q.timeIn("expiry", B)).toEqual(null);
    expect(await q.command("EXISTS", `job:${B}:steps`)).toEqual(0);
  },
);

it.each(completions)("%s leaves an expired deduplication ID with its new holder", async (_, complete) => {
  const q = new JobScene();
  await q.start(A, { dedup: "d", dedupMs: 5 });
  await q.advance(6);
  await q.add(B, { dedup: "d" });
  await complete(q);
  expect(await q.holders("d")).toEqual([B]);
});

it.each(completions)("%s wakes a worker for the slot that it frees in the queue", async (_, complete) => {
  const q = new JobScene();
  await q.act("LIMITS", { concurrency: 1, max: 0, duration: 1, way: "window", burst: 0, part: "both" });
  await q.start(A);
  await q.add(B);
  expect(await q.wakes(() => complete(q))).toEqual(true);
});

it("a stale acknowledgement evicts no retained job", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.complete(A, { keep_n: 1 });
  await q.act("COMPLETE", { id: B, token: 1, keep_n: 1 });
  await q.turn(0, "n", 1, 1, "c", 1, B, 1);
  expect(await q.states(A)).toEqual(["completed"]);
});

it("each job of a run gets its own result, even after a stale one", async () => {
  const q = new JobScene();
  await q.addBulk([A], [B], [C]);
  await q.claim();
  expect(await q.turn(0, "t", 1, 9, 0, 9, 0, 300, "r", 3, A, 1, "a", B, 7, "b", C, 1, "c")).toMatchObject({
    verdicts: [1, "EMQSTALE complete token mismatch"],
  });
  expect(await q.field(C, "result")).toEqual("c");
  expect(await q.command("GET", `job:${C}:result`)).toEqual("rc");
});

it.each(
  ways({
    "its follower": (q) => q.start(A, { dedup: "d" }).then(() => q.add(PARENT, { dedup: "d", mode: "follow" })),
    "its parent": (q) => q.addFlow().then(() => q.claim()),
    "the next job of its lane": (q) => q.start(A, { lane: "a", laneLimit: 1 }).then(() => q.add(PARENT, { lane: "a" })),
  }),
)("the call that completes a job claims %s", async (_, prepare) => {
  const q = new JobScene();
  await prepare(q);
  await q.act("RESULT", { id: A, wait_ms: 900 });
  expect(await q.turn(1, "c", 1, A, 1)).toMatchObject({ ids: [PARENT] });
});

it("the call that fails a job claims the next one of its lane, and returns the backoff", async () => {
  const q = new JobScene();
  await q.act("GLIMIT", { group: "a", limit: 1 });
  await q.start(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  expect(await q.turn(1, "f", 1, A, 1, 70, 9, "e")).toEqual({ verdicts: [], ids: [B], dueIn: 70 });
});

it("the call that completes a stalled job does not claim it again", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.add(B);
  await q.crash();
  expect(await q.turn(1, "c", 1, A, 1)).toMatchObject({ verdicts: [], ids: [B] });
});

it.each([
  [70, 900],
  [900, 70],
])("with a delay of %i ms and a back-off of %i ms, a worker waits for the earlier", async (delay, backOff) => {
  const q = new JobScene();
  await q.start(A, { lane: "a" });
  await q.add(B, { delay });
  expect(await q.turn(1, "g", 1, A, 1, backOff)).toMatchObject({ ids: [], dueIn: 70 });
});

it.each([
  [[900, 50], 70],
  [[50], 900],
])("a result stays for the longest of the waits %j and a `keepResult` of %i ms", async (waits, keepMs) => {
  const q = new JobScene();
  await q.start(A);
  for (const ms of waits) await q.act("RESULT", { id: A, wait_ms: ms, join: "join" });
  expect(
    await q.published("results", () => q.complete(A, { result: "42", keep_n: 0, keep_ms: 0, result_ms: keepMs })),
  ).toEqual([`${A} ${waits.length} ${keepMs} r42`, A]);
  expect(await q.command("PTTL", `job:${A}:result`)).toEqual(900);
});

it.each([
  [70, [70, 70]],
  [{ type: "fixed", delay: 70 }, [70, 70]],
  [{ type: "exponential", delay: 70, cap: 200 }, [70, 140, 200]],
  [{ type: "exponential", cap: 200 }, [200]],
  [{ type: "fixed" }, [1000]],
])("the stored backoff %j gives the delays %j, whatever the crashes", async (backoff, delays) => {
  const q = new JobScene();
  await q.start(A, {
    opts: JSON.stringify({ note: '"},', nested: [{ attempts: 1 }], attempts: 4, backoff }, null, "\t"),
  });
  await q.crash();
  for (const [failure, delay] of delays.entries()) {
    await q.claim();
    await q.act("NACK", { id: A, token: failure + 2, error: "e" });
    expect(await q.timeIn("schedule", A)).toEqual(LEASE_MS + delay);
    await q.act("RELEASE", { id: A });
  }
});

it.each([{ type: "custom", delay: 70 }, { type: "fixed", delay: -1 }, { type: "fixed", cap: "1s" }, "1s"])(
  "the invalid backoff %j gives the default delay",
  async (backoff) => {
    const q = new JobScene();
    await q.start(A, { opts: JSON.stringify({ backoff }) });
    await q.act("NACK", { id: A, token: 1, error: "e" });
    expect(await q.timeIn("schedule", A)).toSatisfy((ms: number) => ms >= 2500 && ms <= 5000);
  },
);

it.each(["true", "1", "1.0"])("a jitter of %s shortens a delay twice as much as one of 0.5", async (full) => {
  const saved = async (jitter: string) => {
    const q = new JobScene();
    await q.start(A, { opts: `{"backoff":{"type":"fixed","delay":2500000,"jitter":${jitter}}}` });
    await q.act("NACK", { id: A, token: 1, error: "e" });
    return 2_500_000 - (await q.timeIn("schedule", A))!;
  };
  const half = await saved("0.5");
  expect(half).toBeGreaterThan(0);
  expect(await saved(full)).toBe(2 * half);
});

it.each([
  ["stop", "stop"],
  ["", "aborted"],
])("`NACK` of a job that was cancelled with the reason %j stores %j", async (reason, error) => {
  const q = new JobScene();
  await q.start(A);
  await q.act("CANCEL", { id: A, reason });
  expect(await q.act("NACK", { id: A, token: 1, error: "aborted" })).toEqual("dead");
  expect(await q.field(A, "last_error")).toEqual(error);
});

it.each(
  ways({
    "another failure": (q) => q.claim().then(() => q.fail(A, 5)),
    "the job's death": (q) => q.claim().then(() => q.kill(A)),
    "the replacement of a watched job": async (q) => {
      await q.command("HSET", `job:${A}`, "watch", 0);
      await q.add(B, { dedup: "d", mode: "replace" });
    },
    "the start of a clean-up": async (q) => {
      await q.claim();
      await q.act("SSAVE", { id: A, token: 2, write: 1, rest: ["clean_up", "declared"] });
      await q.kill(A);
    },
  }),
)("the history keeps a long error whole after %s", async (_, overwrite) => {
  const q = new JobScene();
  const error = "long ".repeat(40);
  await q.start(A, { dedup: "d" });
  await q.act("RETRY", { id: A, token: 1, delay_ms: 0, max_attempts: 9, error });
  await overwrite(q);
  expect(JSON.parse((await q.field(A, "history:0"))!)).toMatchObject({ attempt: 1, worker: "worker", error });
});

it("a retry stops a dead job's output from expiring", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.act("OWRITE", { worker: "worker", keep_ms: 700, rest: [A, 1, "g", 1, "b1 part\0text"] });
  await q.kill(A);
  expect(await q.command("PTTL", `job:${A}:output`)).toEqual(700);
  await q.retry("leaf", A);
  await q.advance(701);
  await q.claim();
  expect(await q.act("OOPEN", { id: A, token: 2 })).toEqual(["g", 1, "b1 part\0text", ["part"]]);
});

it("a job that reuses an ID does not show the earlier job's output", async () => {
  const q = new JobScene();
  await q.start(A);
  await q.act("OWRITE", { worker: "worker", keep_ms: 700, rest: [A, 1, "g", 1, "b1 \0old"] });
  await q.complete(A);
  await q.start(A);
  expect(await q.act("OWATCH", { id: A, from: 0, count: 9 })).toEqual(["active", "", 0, null, [], "", 0, 0, []]);
  await q.act("OWRITE", { worker: "worker", keep_ms: 700, rest: [A, 1, "h", 1, "b1 \0new"] });
  expect(await q.command("LRANGE", `job:${A}:output`, 0, -1)).toEqual(["b1 \0new"]);
});

it.each([
  ["the same rate", 0, { concurrency: 0, max: 2, duration: 5000, part: "rate" }],
  ["only the concurrency", 0, { concurrency: 7, max: 0, duration: 1, part: "concurrency" }],
  ["a higher rate", 2, { concurrency: 1, max: 3, duration: 5000, part: "rate" }],
  ["another period", 2, { concurrency: 0, max: 3, duration: 6000, part: "rate" }],
  ["no rate", 4, { concurrency: 0, max: 0, duration: 5000, part: "rate" }],
])("after a back-off of the queue, setting %s lets %i jobs start", async (_, count, limits) => {
  const q = new JobScene();
  await q.act("LIMITS", { concurrency: 0, max: 2, duration: 5000, way: "window", burst: 0, part: "both" });
  await q.start(A);
  await q.addBulk([B], [C], [D]);
  await q.turn(0, "l", 1, A, 1, 900);
  await q.act("LIMITS", { ...limits, way: "window", burst: 0 });
  expect(await q.claim()).toHaveLength(count);
});
