/** How many jobs a claim prefetches, and what becomes of them (docs/protocol/prefetch.md). */

import { expect, it } from "vitest";
import { type Added, type ClaimScene, claimScene, jobsOf, LEASE_MS } from "../../claim-scene.ts";

const RATE = { max: 40, duration: 1000 };
/** Asks for nine more jobs, which would start within 200 ms. */
const AHEAD = ["i", 1, 200, "p", 1, 9, 0];

async function reserved(added: Added = {}) {
  const q = await claimScene({}, "1");
  await q.add("2", added);
  expect(await q.claim(1, ...AHEAD)).toBe("1 2");
  return q;
}

it.each([
  [{}, 10, "granted"],
  [{ concurrency: 50 }, 10, "granted"],
  [{ concurrency: 9 }, 4, "blocked"],
  [{ concurrency: 2 }, 1, "blocked"],
  [{ concurrency: 1 }, 1, "denied"],
  [{ rate: RATE }, 4, "blocked"],
  [{ rate: RATE, concurrency: 6 }, 3, "blocked"],
  [{ rate: { ...RATE, max: 9 } }, 1, "denied"],
  [{ rate: { ...RATE, algorithm: "sliding" } }, 4, "blocked"],
  [{ rate: { ...RATE, algorithm: "bucket", burst: 7 } }, 3, "blocked"],
  [{ concurrency: 50, names: { mail: RATE } }, 1, "denied"],
] as const)("under %j, one free slot gets %i jobs and prefetch is %s", async (limits, count, prefetch) => {
  const q = await claimScene(limits, jobsOf("", 12));
  expect(await q.turn(1, ...AHEAD)).toMatchObject({ claimed: jobsOf("", count), prefetch });
});

it.each(
  Object.entries<(q: ClaimScene) => Promise<unknown>>({
    "a pause": (q) => q.queue.pause(),
    "a waiting lane": (q) => q.add("a1"),
    "an active lane": (q) => q.add("a1").then(() => q.claim(1)),
    "a TTL": (q) => q.add("9", { ttl: 500 }),
    "a back-off": async (q) => q.end(await q.claim(1), "backOffQueue", 500),
    "an order": (q) => q.queue.setOrder("lifo"),
  }),
)("%s denies prefetch, with or without a distant limit", async (_, arrange) => {
  for (const concurrency of [null, 50]) {
    const q = await claimScene({ concurrency }, "1 2 3");
    await arrange(q);
    expect(await q.turn(0, ...AHEAD)).toMatchObject({ claimed: "", prefetch: "denied" });
  }
});

it.each([{ priority: 1 }, { dedup: "x" }, { cost: 2 }])(
  "prefetch under a rate stops at a job with %j",
  async (added) => {
    const q = await claimScene({ rate: RATE }, "1 2");
    await q.add("3", added);
    expect(await q.turn(1, ...AHEAD)).toMatchObject({ claimed: "1 2", prefetch: "blocked" });
  },
);

it.each([
  ["default", 36],
  ["mail", 40],
])("a prefetch of four jobs named %s leaves %i of a rate of 40", async (name, left) => {
  const q = await claimScene({ rate: RATE });
  await q.register("w", ["default"]);
  await q.add("91 92 93 94", { name });
  await q.add(jobsOf("", 41));
  expect(await q.claim(0, ...AHEAD)).toBe("91 92 93 94");
  expect((await q.turn(50)).jobs).toHaveLength(left);
});

it("a job that would exceed the reply's payload budget comes alone in the next claim", async () => {
  const q = await claimScene({}, "1");
  await q.add("2", { payload: "x".repeat(2 ** 20 + 1) });
  await q.add("3");
  expect([await q.claim(), await q.claim(0, ...AHEAD), await q.claim(), await q.claim()]).toEqual(["1", "", "2", "3"]);
});

it("an undone job can be prefetched again as new, and a requeued one cannot", async () => {
  const q = await reserved();
  await q.end("2", "undo");
  expect((await q.turn(0, ...AHEAD)).jobs).toMatchObject([{ token: 1, deferred: 0 }]);
  await q.end("2", "requeue");
  expect(await q.claim(0, ...AHEAD)).toBe("");
});

it("only its worker can undo or announce a reserved claim", async () => {
  const q = await reserved();
  q.worker = "other";
  await expect(q.end("2", "undo")).rejects.toThrow();
  await q.turn(0, "e", 1, ...q.lease("2"));
  q.worker = "w";
  await q.end("2", "undo");
  expect(await q.state("2")).toBe("pending");
});

it.each(["s", "e"])("the run %s ends a reservation only with its token", async (letter) => {
  const q = await claimScene({}, "1 2");
  await q.claim(0, ...AHEAD);
  await q.turn(0, letter, 2, q.id("1"), 7, ...q.lease("2"));
  await q.end("1", "undo");
  await expect(q.end("2", "undo")).rejects.toThrow("not reserved");
});

it.each(["cancelled", "drained"])("an undo deletes a job that was %s", async (how) => {
  const q = await reserved();
  await (how === "drained" ? q.queue.drain() : q.queue.cancel(q.id("2")));
  await q.end("2", "undo");
  expect([await q.state("1"), await q.job("2")]).toEqual(["active", undefined]);
});

it("an undo keeps a drained job that an undo or a shield has added", async () => {
  const q = await reserved();
  await q.engine.command(["HSET", `emq:{q}:job:${q.id("2")}`, "opts", '{"owed":1}']);
  await q.queue.drain();
  await q.end("2", "undo");
  expect(await q.state("2")).toBe("pending");
});

it.each([
  [false, "dead"],
  [true, undefined],
])("an undo after the deadline (drained: %s) leaves the job %s", async (isDrained, state) => {
  const q = await reserved({ deadline: 100 });
  q.clock.shift(100);
  await q.act("OVERDUE", { dead_n: 100, dead_ms: 0 });
  if (isDrained) await q.queue.drain();
  await q.end("2", "undo");
  expect((await q.job("2"))?.state).toBe(state);
});

it.each([
  [0, "active"],
  [1, "pending"],
  [2, "active"],
])("with suspects at %i stalls, undoing a job that stalled once leaves it %s", async (suspectAt, state) => {
  const q = await claimScene({}, "a1");
  await q.claim();
  q.clock.shift(LEASE_MS + 1);
  await q.act("SWEEP", { max_stalled: 3, limit: 100 });
  expect((await q.turn(1, "p", 1, 0, suspectAt)).jobs).toMatchObject([{ token: 2, stalled: 1, deferred: 0 }]);
  await q.turn(0, "u", 1, ...q.lease("a1"));
  expect(await q.state("a1")).toBe(state);
});

it.each(["cancelled", "drained"])("an undo keeps a suspect with a finished step that was %s", async (how) => {
  const q = await claimScene({}, "1");
  await q.act("SSAVE", { ...q.leased(await q.claim()), write: 1, rest: ["s:a", "done"] });
  q.clock.shift(LEASE_MS + 1);
  await q.act("SWEEP", { max_stalled: 3, limit: 100 });
  await q.claim(1, "p", 1, 0, 1);
  await (how === "drained" ? q.act("DRAIN", { budget: 100, lanes: 1, parents: "spare" }) : q.queue.cancel(q.id("1")));
  await q.end("1", "undo");
  expect(await q.claim()).toBe("1");
});
