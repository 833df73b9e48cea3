/** The corners of retries and cancellations: what each decides from a job's marks, its journal and its relatives. */

import { describe, expect, it, onTestFinished } from "vitest";
import { marksOf } from "../../../../src/features/job/job-marks.ts";
import { CancelledTree } from "../../../../src/features/recovery/cancel/cancelled-tree.ts";
import { mayComplete } from "../../../../src/features/recovery/complete-by-hand.ts";
import { decideRetry, type RetryKind } from "../../../../src/features/recovery/decide-retry.ts";
import { abandonChildren } from "../../../../src/features/recovery/retry/abandoned-calls.ts";
import { countBlockedJobs, tryBlockedJobs } from "../../../../src/features/recovery/retry/blocked-jobs.ts";
import { readParentWarnings } from "../../../../src/features/recovery/retry/flow-ancestors.ts";
import { FlowRetrier } from "../../../../src/features/recovery/retry/flow-retry.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { broken } from "../../../support/worlds/remote-engine.ts";
import { FlowFixture } from "../flow/flow-fixture.ts";
import { journalOf } from "../steps/journal-of.ts";

const JOB = { id: "JOB0Nb1VTbfnu4", queueName: "p" };
const DENIED = new EchoMQError("permission", "NOPERM");

describe("a retry", () => {
  const DEAD = { state: "dead" } as const;
  const FROM_SHIP = { ...DEAD, fromStep: "ship" };
  const DYING = { dying: "no stock" };
  const order = { charge: { order: 1, undo: true }, ship: { after: 1, order: 2, state: "failed" } };
  const refund = (state: string, lostTo?: string) => ({
    ...order,
    "{undo}charge": { kind: "undo", after: 2, state, lostTo },
  });
  const rollback = { back: { kind: "rollback", after: 2, state: "waiting" } };

  it.each<[string, Record<string, string>, Parameters<typeof journalOf>, RetryKind, string]>([
    ["is over", DEAD, [{ "w:rejected": "over" }], DEAD, "refuse over"],
    ["is over", DEAD, [{ "w:rejected": "over" }], "flow", "refuse over"],
    ["was rejected", DEAD, [{ "w:rejected": "1" }], DEAD, "continue"],
    ["was rejected", DEAD, [{ "w:rejected": "1" }], "bulk", "skip rejected"],
    ["runs again after it was over", { state: "pending" }, [{ "w:rejected": "over" }], DEAD, "continue"],
    ["owes an undo", DEAD, [DYING, order], "bulk", "skip clean_up_failed"],
    ["failed in a clean-up step", { ...DEAD, clean_up: "failed" }, [{ "w:unclean": "1" }], DEAD, "repeat_clean_up"],
    ["also has undos", { ...DEAD, clean_up: "failed" }, [{ "w:unclean": "1" }, order], DEAD, "refuse clean_up_failed"],
    ["failed in an undo", { ...DEAD, clean_up: "failed" }, [{}, order], "flow", "repeat_clean_up"],
    ["failed in an undo", { ...DEAD, clean_up: "failed" }, [{}, order], { state: "completed" }, "continue"],
    ["died during a refund", DEAD, [DYING, refund("waiting")], FROM_SHIP, "refuse undo_in_doubt charge"],
    ["died during a refund", DEAD, [DYING, refund("waiting")], { ...DEAD, fromStep: "charge" }, "rerun charge"],
    ["died during a refund", DEAD, [DYING, refund("waiting")], { ...DEAD, fromStep: "other" }, "rerun other"],
    ["is still refunding", { state: "active" }, [DYING, refund("waiting")], FROM_SHIP, "rerun ship"],
    ["has refunded", DEAD, [DYING, refund("completed")], FROM_SHIP, "rerun ship"],
    [
      "died in a rollback",
      DEAD,
      [{}, { ...refund("waiting", "back"), ...rollback }],
      FROM_SHIP,
      "refuse undo_in_doubt charge",
    ],
    ["died while undoing a race's loser", DEAD, [{}, refund("waiting", "race")], FROM_SHIP, "rerun ship"],
  ])("of a job that %s (%#) decides by its journal", (_, row, stored, kind, words) => {
    const job = { marks: marksOf(new Map(Object.entries(row))), isBlocked: false, journal: journalOf(...stored) };
    expect(Object.values(decideRetry(job, kind)).join(" ")).toBe(words);
  });
});

it.each<[string, Record<string, string>, object, boolean]>([
  ["a step that keeps failing", {}, { state: "waiting", exhausted: true }, true],
  ["such a step of a job that is ending", { dying: "x" }, { state: "waiting", exhausted: true }, false],
  ["such an undo", { dying: "x" }, { kind: "undo", state: "waiting", exhausted: true }, true],
  ["a call", {}, { kind: "call", state: "waiting", stopped: "crashed" }, false],
  ["the latest step, if an operator completed it", {}, { order: 3, byOperator: true }, true],
  ["an earlier one", {}, { order: 1, byOperator: true }, false],
  ["the latest step, if its function returned", {}, { order: 3 }, false],
])(
  "an operator can complete only a function that blocks its job, or correct the last one: %s",
  (_, fields, entry, expected) => {
    const journal = journalOf(fields, { other: { order: 2 }, own: entry });
    expect(mayComplete(journal, journal.entries.get("own"))).toBe(expected);
  },
);

describe("on a server", () => {
  function setup() {
    const world = new FlowFixture();
    onTestFinished(() => world.closeAll());
    const { engine } = world;
    const flows = world.producer();
    const leaf = { name: "leaf", queueName: "c" };
    return { world, engine, flows, leaf, send: (...parts: string[]) => engine.store.command(parts) };
  }

  it("a retry says whether a job is gone, or only not dead", async () => {
    const { engine, flows, leaf } = setup();
    const waiting = { id: (await flows.add({ ...leaf, children: [leaf] })).job.id, queueName: "c" };
    const retrier = new FlowRetrier(engine);
    const reports = [
      await flows.retryFlow(JOB),
      await retrier.retryWithDescendants(JOB, "none"),
      await flows.retryFlow(waiting),
    ];
    expect(reports).toEqual(["gone", "gone", "not_dead"].map((outcome) => ({ outcome, retried: [], missing: [] })));
    const outcomes = [
      await retrier.retryJob(JOB),
      await retrier.retryJob(waiting),
      await retrier.retryJob(waiting, "completed"),
    ];
    expect(outcomes).toEqual(["gone", "not_dead", "not_completed"]);
  });

  it("a parent is retried together with the dead job that stands in for its child", async () => {
    const { world, flows, leaf } = setup();
    const opts = { jobId: "shared" };
    const other = await world.queue("c").add("leaf", {}, opts);
    const { job } = await flows.add({ name: "top", queueName: "p", children: [{ ...leaf, opts }] });
    const ran: string[] = [];
    const handler = ({ name }: { name: string }) => {
      if (ran.push(name) === 1) throw new Error("down");
    };
    for (const queue of ["p", "c"]) world.worker(queue, handler, { attempts: 1 });
    await world.advance(10);
    const parent = { id: job.id, queueName: "p" };
    expect(await flows.retryFlow(parent)).toEqual({
      outcome: "ok",
      retried: [{ id: other.id, queueName: "c" }, parent],
      missing: [],
    });
    await world.advance(10);
    expect(ran).toEqual(["leaf", "leaf", "top"]);
  });

  it("a job's own mark says whether it was given up on, if its parent's queue may not be read", async () => {
    const { engine, flows, leaf } = setup();
    const { job, children } = await flows.add({ name: "top", queueName: "p", children: [leaf] });
    const child = { id: children[0].job.id, queueName: "c" };
    const failParentReads = (error: Error) => {
      failCalls(engine, "command", { error, only: ([, key = ""]) => key.includes("{p}") });
    };
    failParentReads(DENIED);
    expect(await readParentWarnings(engine, child)).toEqual([]);
    await abandonChildren(engine.store, { id: job.id, queueName: "p" });
    expect(await readParentWarnings(engine, child)).toEqual([["parent_gave_up", child]]);
    failParentReads(broken());
    await expect(readParentWarnings(engine, child)).rejects.toMatchObject({ code: "disconnected" });
  });

  it.each([
    [DENIED, "fulfilled"],
    [broken(), "rejected"],
  ])("only an outage keeps a workflow from giving up on its children: %s", async (error, status) => {
    const { engine, flows, leaf } = setup();
    const { job } = await flows.add({ name: "top", queueName: "p", children: [leaf] });
    engine.faultOf = () => ({ error, when: "before" });
    expect(await Promise.allSettled([abandonChildren(engine, { id: job.id, queueName: "p" })])).toMatchObject([
      { status },
    ]);
  });

  it("the record of a cancelled child keeps every descendant, and does not outlast its workflow", async () => {
    const { world, engine, send } = setup();
    const [child, first, second] = ["5", "6", "7"].map((end) => ({ id: `JOB0Nb1VTbfnu${end}`, queueName: "c" }));
    const tree = new CancelledTree(engine, JOB);
    await tree.add(child, { reason: "stop", children: [first] }, false);
    expect(await world.flowKeys("p")).toEqual([]);
    await send("HSET", `emq:{p}:job:${JOB.id}`, "state", "pending", "steps", "started");
    await tree.add(child, { reason: "stop", children: [first], lastError: "down" }, false);
    await tree.add(child, { reason: "stop", children: [second, first] }, false);
    await tree.add(first, { reason: "stop", children: [] }, true);
    await tree.add(second, { reason: "stop", children: [] }, false);
    expect(await tree.read(child)).toEqual({
      cause: "requested",
      reason: "stop",
      children: [first, second],
      lastError: "down",
    });
    expect([await tree.readFamily(child), await tree.readIds()]).toEqual([
      [child, first, second],
      new Set([child.id, first.id]),
    ]);
  });

  it("entries of the blocked index without a job are not counted, and a running worker drops them", async () => {
    const { engine, send } = setup();
    await send("ZADD", "emq:{p}:blocked", "0", JOB.id, "0", "damaged");
    expect(await countBlockedJobs(engine, "p")).toEqual({ mismatch: 0, failing: 0, stopped: 0 });
    const sizes = [];
    for (const isStopped of [true, false]) {
      await tryBlockedJobs(engine, "p", () => isStopped);
      sizes.push(await send("ZCARD", "emq:{p}:blocked"));
    }
    expect(sizes).toEqual([2, 0]);
  });
});
