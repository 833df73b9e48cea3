/**
 * BullMQ's job schedulers. The next run always exists as a job, and the worker that starts it adds the one after.
 * Each change compares and sets the scheduler's record in the same atomic call that adds or removes the job.
 */

import type { JobsOptions } from "bullmq";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { jobError } from "./errors.ts";
import { addStep, jobJsonOf, parseOr } from "./job-record.ts";
import { rememberLongId } from "./long-ids.ts";
import { refOf } from "./names.ts";
import { type QueueStore, type StoredJob, whole } from "./queue-store.ts";

/** A value of the hash `series:records`. */
export interface SchedulerRecord {
  readonly next: number;
  /** BullMQ's scheduler hash: name, pattern, every, tz, offset, limit, startDate, endDate, ic, data, opts. */
  readonly fields: Readonly<Record<string, string>>;
  /** The options of the next job, from which the schedule continues if no BullMQ worker starts that job. */
  readonly jobOpts: JobsOptions;
}

export interface SchedulerChange {
  readonly id: string;
  /** The next run of a cron pattern. */
  readonly next: number;
  readonly jobOpts: JobsOptions;
}

const SLOTS_MAX = 32;
const CONFLICTS_MAX = 1000;

export const schedulerJobId = (id: string, ms: number): string => `repeat:${id}:${ms}`;

export async function readScheduler(store: QueueStore, id: string): Promise<[SchedulerRecord | undefined, Bytes]> {
  const stored = (await store.command<Bytes | null>("HGET", "series:records", bytesOf(id))) ?? "";
  return [parseOr(stored, undefined) as SchedulerRecord | undefined, stored];
}

/** Whether the job is the next run of a scheduler, which must not be removed on its own. */
export async function isNextRun(store: QueueStore, job: StoredJob): Promise<boolean> {
  const { id, repeatJobKey } = jobJsonOf(job, store.name);
  if (repeatJobKey === undefined) return false;
  const [record] = await readScheduler(store, repeatJobKey);
  return record !== undefined && id === schedulerJobId(repeatJobKey, record.next);
}

function nextInterval(fields: SchedulerRecord["fields"], previous: number | undefined, now: number): number {
  const [every = 0, offset = 0, startDate = 0] = ["every", "offset", "startDate"].map((name) =>
    Number(fields[name] ?? 0),
  );
  if (previous !== undefined && previous + every >= now) return Math.floor(previous + every);
  if (previous === undefined && (startDate > 0 || offset <= 0)) return Math.max(startDate, now);
  const slot = now - (now % every) + offset;
  return Math.floor(slot > now ? slot : slot + every);
}

async function stepsFor(store: QueueStore, id: string, stored: Bytes, record: SchedulerRecord, now: number) {
  const { next, fields, jobOpts } = record;
  const jobId = schedulerJobId(id, next);
  const opts = { ...jobOpts, jobId, delay: Math.max(0, next - now) };
  const job = { name: fields["name"] ?? "", data: fields["data"] ?? "{}", opts, timestamp: now, repeatJobKey: id };
  rememberLongId(store, jobId);
  const [newId = ""] = await store.session.generateIds(1);
  return {
    jobId,
    delay: opts.delay,
    swap: ["series", bytesOf(id), stored, bytesOf(JSON.stringify(record)), whole(next)],
    add: addStep(newId, jobId, job),
  };
}

async function freeSlot(
  store: QueueStore,
  id: string,
  first: number,
  every: number,
  freed: number | undefined,
): Promise<number> {
  // A promoted job can hold the ID of a future cron slot. The replacement then runs a millisecond later.
  const step = every || (freed === undefined ? 0 : 1);
  for (let skipped = 0; skipped <= (step > 0 ? SLOTS_MAX : 0); skipped++) {
    const slot = first + skipped * step;
    if (slot === freed || (await store.job(refOf(schedulerJobId(id, slot)))) === undefined) return slot;
  }
  throw jobError(every > 0 ? "slots_taken" : "slot_taken", { command: "addJobScheduler" });
}

/** Repeats `attempt` while it returns `undefined` because another client changed the scheduler first. */
function retryConflicts<Result>(
  store: QueueStore,
  id: string,
  attempt: () => Promise<Result | undefined>,
): Promise<Result> {
  return store.session.inOrder(store.base + id, async () => {
    for (let tries = 0; tries < CONFLICTS_MAX; tries++) {
      const result = await attempt();
      if (result !== undefined) return result;
    }
    throw new EchoMQError("queue_changed", `Other clients keep changing the job scheduler ${quote(id)}. Try again.`);
  });
}

/** Creates or replaces a scheduler and its next job. Returns that job's ID and delay. */
export function upsertScheduler(
  store: QueueStore,
  change: SchedulerChange,
  given: SchedulerRecord["fields"],
): Promise<[string, number]> {
  const { id, jobOpts } = change;
  const now = store.session.now();
  const every = Number(given["every"] ?? 0);
  return retryConflicts(store, id, async (): Promise<[string, number] | undefined> => {
    const [old, stored] = await readScheduler(store, id);
    const oldJob = old && (await store.job(refOf(schedulerJobId(id, old.next))));
    const replaced = oldJob?.state === "scheduled" || oldJob?.state === "pending" ? oldJob : undefined;
    const previous = Number(old?.fields["every"]) === every ? old?.next : undefined;
    const wanted = every === 0 ? change.next : ((replaced && previous) ?? nextInterval(given, previous, now));
    const next = await freeSlot(store, id, wanted, every, replaced && old?.next);
    const offset = (replaced && old?.fields["offset"]) ?? String(every === 0 ? 0 : wanted % every);
    const fields = { offset, ...given, ic: old?.fields["ic"] ?? "1" };
    const { jobId, delay, swap, add } = await stepsFor(store, id, stored, { next, fields, jobOpts }, now);
    const steps =
      replaced === undefined
        ? ["job", "", "absent", refOf(jobId), ...swap, ...add]
        : ["job", replaced.id, "state", replaced.state ?? "", ...swap, "remove", "quiet", ...add];
    const [outcome] = await store.put([steps]);
    return outcome?.[0] === "ok" ? [jobId, delay] : undefined;
  });
}

/** Adds the run after the job `producerId`, unless that was done already. Returns the new job's ID. */
export function advanceScheduler(
  store: QueueStore,
  change: SchedulerChange,
  producerId: string | undefined,
): Promise<string | null> {
  const { id, jobOpts } = change;
  const now = store.session.now();
  return retryConflicts(store, id, async () => {
    const [old, stored] = await readScheduler(store, id);
    if (old === undefined || producerId !== schedulerJobId(id, old.next)) return null;
    const next = old.fields["every"] === undefined ? change.next : nextInterval(old.fields, old.next, now);
    const fields = { ...old.fields, ic: String(Number(old.fields["ic"] ?? 0) + 1) };
    const { jobId, swap, add } = await stepsFor(store, id, stored, { next, fields, jobOpts }, now);
    const [outcome] = await store.put([["job", "", "absent", refOf(jobId), ...swap, ...add]]);
    if (outcome?.[0] !== "exists") return outcome?.[0] === "ok" ? jobId : undefined;
    await store.edit(refOf(jobId), "emit", "duplicated", "");
    return null;
  });
}

/** Removes a scheduler, and its next job if that is delayed. Returns whether the scheduler existed. */
export function removeScheduler(store: QueueStore, id: string): Promise<boolean> {
  return retryConflicts(store, id, async () => {
    const [old, stored] = await readScheduler(store, id);
    if (old === undefined) return false;
    const swap = ["series", bytesOf(id), stored, "", "0"];
    const verdicts = await Promise.all([
      store.edit(refOf(schedulerJobId(id, old.next)), "state", "scheduled", ...swap, "remove", "logged"),
      store.edit("", ...swap),
    ]);
    return verdicts.some(([verdict]) => verdict === "ok") || undefined;
  });
}
