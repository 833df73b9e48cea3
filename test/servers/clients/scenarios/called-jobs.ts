/** A called job waits out an outage, or waits for a deploy (docs/protocol/build-a-client.md). */

import { ALWAYS, type ClientWorld, HOUR } from "../../../support/worlds/client-world.ts";
import { startOrder } from "../order.ts";
import type { Scenario } from "../scenario.ts";

const FAILING = { failures: ALWAYS };
const NO_WAIT = { backoff: 1 };
const REFUSED_ADD = { delay: Date.UTC(2030, 0) };
const NOT_BLOCKING = { opts: NO_WAIT, ifExhausted: "dead" } as const;

async function lastError(world: ClientWorld, id: string): Promise<string> {
  return (await world.queue.getJob(id))?.lastError ?? "";
}

/** The field `tries_until`, and the stamp that it needs to count. */
async function triesOf(world: ClientWorld, id: string): Promise<{ record: string; stamp: string }> {
  const fields = await world.server.command("HMGET", world.key(`job:${id}`), "tries_until", "attempts", "deferred");
  const [record, attempts, deferred] = fields as (string | null)[];
  return { record: record ?? "", stamp: `${Number(attempts) - Number(deferred)} ` };
}

/** The hours until the job's retries stop. */
async function hoursLeft(world: ClientWorld, id: string): Promise<number | "no time"> {
  const { record, stamp } = await triesOf(world, id);
  return record.startsWith(stamp) ? Math.round((Number(record.slice(stamp.length)) - Date.now()) / HOUR) : "no time";
}

/** Stands in for the passing of hours. */
async function stopRetriesAt(world: ClientWorld, id: string, unixMs: number): Promise<void> {
  const { stamp } = await triesOf(world, id);
  await world.server.command("HSET", world.key(`job:${id}`), "tries_until", stamp + unixMs);
}

/** The parent stops waiting between two retries of its child. */
function parentLeaves(how: "vanish" | "cancel", queueName: string): Scenario {
  const where = queueName === "models" ? "the same queue" : "another queue";
  const fate = how === "vanish" ? "gone" : "cancelled";
  return {
    title: `a called job dies at its next error if its parent in ${where} is ${fate}`,
    expected: [
      { state: "scheduled", runs: 10, retry: "in 5 to 10 minutes" },
      { state: "dead", runs: 11 },
    ],
    async run(world) {
      const order = await startOrder(world, "run", FAILING, { opts: NO_WAIT, queueName });
      world.work();
      const before = await world.outcome(order.child);
      await order[how]();
      return [before, await world.skipWait(order.child)];
    },
  };
}

export const CALLED_JOBS: readonly Scenario[] = [
  {
    title: "a called job is retried beyond its ten attempts, and its workflow then continues",
    expected: [
      { state: "scheduled", runs: 10, retry: "in 5 to 10 minutes" },
      { state: "scheduled", runs: 11, retry: "in 5 to 10 minutes" },
      { state: "completed", runs: 12 },
      { result: 12, isRefunded: false },
    ],
    async run(world) {
      const { child, ending } = await startOrder(world, "run", { failures: 11 }, { opts: NO_WAIT });
      world.work();
      return [await world.outcome(child), await world.skipWait(child), await world.skipWait(child), await ending()];
    },
  },
  {
    title: "a called job first uses the worker's attempts and backoff",
    expected: [
      { state: "scheduled", runs: 1, retry: "in 1 h" },
      { state: "scheduled", runs: 2, retry: "in 5 to 10 minutes" },
    ],
    async run(world) {
      const { child } = await startOrder(world, "run", FAILING);
      world.work({ attempts: 2, backoff: HOUR });
      return [await world.outcome(child), await world.skipWait(child)];
    },
  },
  {
    title: "a called job that times out is retried like one that throws",
    expected: { state: "scheduled", retry: "in 5 to 10 minutes" },
    async run(world) {
      const { child } = await startOrder(world, "run", { waitFor: world.gate().path }, { opts: { timeout: 50 } });
      world.work({ attempts: 1 });
      const { state, retry } = await world.outcome(child);
      return { state, retry };
    },
  },
  {
    title: "a called job with its own attempts and backoff dies when they are used up, which undoes its workflow",
    expected: [
      { state: "scheduled", runs: 1, retry: "in 3 h" },
      { state: "dead", runs: 2 },
      { state: "dead", isRefunded: true },
    ],
    async run(world) {
      const { child, ending } = await startOrder(world, "run", FAILING, { opts: { attempts: 2, backoff: 3 * HOUR } });
      world.work({ attempts: 5, backoff: HOUR });
      return [await world.outcome(child), await world.skipWait(child), await ending()];
    },
  },
  {
    title: "a called job that is deleted after the attempts of its definition blocks its workflow",
    expected: [{ blocked: "expired", isRefunded: false }, 2],
    async run(world) {
      const defaults = { ...NO_WAIT, attempts: 2, removeOnFail: true };
      const { child, ending } = await startOrder(world, "run", FAILING, { defaults });
      world.work();
      return [await ending(), world.runs(child)];
    },
  },
  {
    title: "a child waits for a missing ACL rule, unless its handler's own client lacks that",
    expected: [
      { state: "scheduled", runs: 1, retry: "in 5 to 10 minutes" },
      { state: "dead", runs: 1 },
    ],
    async run(world) {
      await world.server.command("ACL", "SETUSER", "guest", "on", ">secret", "~none", "&*", "+@all");
      const url = world.server.url.replace("//", "//guest:secret@");
      const kept = await startOrder(world, "add", { url }, NOT_BLOCKING);
      const failed = await startOrder(world, "cache", { url }, { ...NOT_BLOCKING, queueName: "other" });
      world.work({ attempts: 1 });
      return [await world.outcome(kept.child), await world.outcome(failed.child)];
    },
  },
  {
    title: "a called job dies of an UnrecoverableError, which undoes its workflow",
    expected: [
      { state: "dead", runs: 1 },
      { state: "dead", isRefunded: true },
    ],
    async run(world) {
      const { child, ending } = await startOrder(world, "reject", {});
      world.work();
      return [await world.outcome(child), await ending()];
    },
  },
  {
    title: "the child of a refunded workflow is retried only with force",
    expected: ["would_lose_work", "ok"],
    async run(world) {
      const { child, ending } = await startOrder(world, "reject", {});
      world.work();
      await ending();
      const refusal = await world.queue.retry(child).catch((error: { code: string }) => error.code);
      return [refusal, await world.queue.retry(child, { force: true })];
    },
  },
  {
    title: "the child of a workflow that does not block gets only its attempts",
    expected: [
      { state: "dead", runs: 10 },
      { state: "dead", isRefunded: true },
    ],
    async run(world) {
      const { child, ending } = await startOrder(world, "run", FAILING, NOT_BLOCKING);
      world.work();
      return [await world.outcome(child), await ending()];
    },
  },
  {
    title: "a called job's retries stop 22 hours after its first failure, and later failures keep that time",
    expected: { first: 22, second: 9, third: 9 },
    async run(world) {
      const { child } = await startOrder(world, "run", FAILING, { opts: { backoff: HOUR } });
      world.work();
      await world.outcome(child);
      const first = await hoursLeft(world, child);
      await stopRetriesAt(world, child, Date.now() + 9 * HOUR);
      await world.skipWait(child);
      const second = await hoursLeft(world, child);
      await world.skipWait(child);
      return { first, second, third: await hoursLeft(world, child) };
    },
  },
  {
    title: "the time in an error that 0.12.0 has stored counts before the field, and then moves to the field",
    expected: { hoursLeft: 9, hasLine: false },
    async run(world) {
      const { child } = await startOrder(world, "run", FAILING, { opts: { backoff: HOUR } });
      world.work();
      await world.outcome(child);
      await stopRetriesAt(world, child, Date.now() - HOUR);
      const error = `Error: down\n    at called job (tries stop ${new Date(Date.now() + 9 * HOUR).toISOString()})`;
      await world.server.command("HSET", world.key(`job:${child}`), "last_error", error);
      await world.skipWait(child);
      const hasLine = (await lastError(world, child)).includes("tries stop");
      return { hoursLeft: await hoursLeft(world, child), hasLine };
    },
  },
  {
    title: "a time that was recorded for another failure than the latest does not stop the retries",
    expected: { runs: 2, hoursLeft: 22 },
    async run(world) {
      const { child } = await startOrder(world, "run", FAILING, { opts: { backoff: HOUR } });
      world.work();
      await world.outcome(child);
      await world.server.command("HSET", world.key(`job:${child}`), "tries_until", `7 ${Date.now() - HOUR}`);
      return { runs: (await world.skipWait(child)).runs, hoursLeft: await hoursLeft(world, child) };
    },
  },
  {
    title: "a retry that comes after the 22 hours fails without running, and a manual retry starts another 22",
    expected: [
      { state: "scheduled", runs: 1, retry: "only by hand" },
      "the same error",
      { state: "scheduled", runs: 2, retry: "in 5 to 10 minutes" },
      22,
    ],
    async run(world) {
      const { child } = await startOrder(world, "run", FAILING, { opts: { backoff: HOUR } });
      world.work({ attempts: 3 });
      await world.outcome(child);
      await stopRetriesAt(world, child, Date.now() - HOUR);
      const error = await lastError(world, child);
      const late = [await world.skipWait(child), (await lastError(world, child)) === error && "the same error"];
      return [...late, await world.skipWait(child), await hoursLeft(world, child)];
    },
  },
  {
    title: "a retry during which the 22 hours end is the last",
    expected: { retry: "only by hand", hoursLeft: "no time" },
    isSlow: true,
    async run(world) {
      const gate = world.gate();
      gate.open();
      const { child } = await startOrder(world, "run", { ...FAILING, waitFor: gate.path });
      world.work({ attempts: 1 });
      await world.outcome(child);
      gate.close();
      // If a busy machine starts the retry after this time, the outcome is the same.
      const stopAt = Date.now() + 3000;
      await stopRetriesAt(world, child, stopAt);
      await world.queue.promote(child);
      await world.until(() => Date.now() > stopAt + 1000);
      gate.open();
      return { retry: (await world.outcome(child)).retry, hoursLeft: await hoursLeft(world, child) };
    },
  },
  {
    title: "a child whose add needs a deploy is retried for 22 hours and then waits, so its workflow undoes nothing",
    expected: [
      { state: "scheduled", runs: 2, retry: "in 5 to 10 minutes" },
      22,
      { state: "scheduled", runs: 3, retry: "only by hand" },
      { state: "completed", runs: 4 },
      false,
    ],
    async run(world) {
      const { child, ending } = await startOrder(world, "add", { ...REFUSED_ADD, wrap: "error" }, NOT_BLOCKING);
      world.work({ attempts: 2 });
      const seen = [await world.outcome(child), await hoursLeft(world, child)];
      await stopRetriesAt(world, child, Date.now() - HOUR);
      seen.push(await world.skipWait(child));
      await (await world.queue.getJob(child))!.updateData({});
      return [...seen, await world.skipWait(child), ((await ending()) as { isRefunded: boolean }).isRefunded];
    },
  },
  {
    title: "a child whose add needs a deploy waits after its own attempts, and dies once no parent waits for it",
    expected: [
      { state: "scheduled", runs: 2, retry: "only by hand" },
      { state: "dead", runs: 3 },
    ],
    async run(world) {
      const { child, vanish } = await startOrder(world, "add", REFUSED_ADD, { opts: { ...NO_WAIT, attempts: 2 } });
      world.work();
      const before = await world.outcome(child);
      await vanish();
      return [before, await world.skipWait(child)];
    },
  },
  {
    title: "a child whose add names no store needs a deploy too, unless its handler gives up",
    expected: [
      { state: "scheduled", runs: 1, retry: "in 5 to 10 minutes" },
      { state: "dead", runs: 1 },
    ],
    whyNot: process.env["ECHOMQ_TEST_CLIENT"] ? "a client may use a default server without a URL" : undefined,
    async run(world) {
      const kept = await startOrder(world, "add", { hasNoStore: true }, NOT_BLOCKING);
      const data = { hasNoStore: true, wrap: "unrecoverable" };
      const rejected = await startOrder(world, "add", data, { ...NOT_BLOCKING, queueName: "market" });
      world.work({ attempts: 1 });
      return [await world.outcome(kept.child), await world.outcome(rejected.child)];
    },
  },
  parentLeaves("vanish", "shop"),
  parentLeaves("vanish", "models"),
  parentLeaves("cancel", "shop"),
  parentLeaves("cancel", "models"),
  {
    title: "a called job whose parent is gone and whose 22 hours have passed dies without running",
    expected: { state: "dead", runs: 10 },
    async run(world) {
      const { child, vanish } = await startOrder(world, "run", FAILING, { opts: NO_WAIT });
      world.work();
      await world.outcome(child);
      await vanish();
      await stopRetriesAt(world, child, Date.now() - HOUR);
      return await world.skipWait(child);
    },
  },
  {
    title: "a worker whose ACL hides the parent's queue assumes that the parent waits",
    expected: { state: "scheduled", runs: 10, retry: "in 5 to 10 minutes" },
    isSlow: true,
    async run(world) {
      const { child } = await startOrder(world, "run", FAILING, { opts: NO_WAIT });
      const rules = ["on", ">secret", "+@all", "allchannels", `~${world.key("*")}`, "~{emq}:*"];
      await world.server.command("ACL", "SETUSER", "models", ...rules);
      world.work({}, `redis://models:secret@127.0.0.1:${world.server.port}`);
      return await world.outcome(child);
    },
  },
  {
    title: "a called job that two workflows share is retried until both have stopped waiting",
    expected: [
      { state: "scheduled", runs: 11, retry: "in 5 to 10 minutes" },
      { state: "dead", runs: 12 },
    ],
    async run(world) {
      const opts = { ...NO_WAIT, jobId: "shared" };
      const first = await startOrder(world, "run", FAILING, { opts });
      const second = await startOrder(world, "run", FAILING, { opts, queueName: "market" });
      world.work();
      await world.outcome(first.child);
      await first.cancel();
      const withOneParent = await world.skipWait(first.child);
      await second.cancel();
      return [withOneParent, await world.skipWait(first.child)];
    },
  },
];
