/**
 * Decides which of BullMQ's own jobs and schedulers are outdated, and deletes them. A job is outdated only with proof
 * that EchoMQ received it: the migration's digest still matches, or EchoMQ has the same job now. Everything else stays.
 */

import type { JobJson } from "bullmq";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { jobJsonOf } from "../../job-record.ts";
import { refOf } from "../../names.ts";
import { whole } from "../../queue-store.ts";
import { readScheduler, schedulerJobId } from "../../schedulers.ts";
import { Digest } from "../digest.ts";
import { isInFlow } from "../flows.ts";
import { schedulerPages } from "../schedulers.ts";
import { CHILD_SETS, jobPages, type SourceJob, STATES, type State } from "../source-jobs.ts";
import type { Observer } from "../survey.ts";
import type { BackendQueue, WritableQueue } from "./backend-queue.ts";
import type { Item } from "./journal.ts";
import { noteReplacements } from "./replacements.ts";
import { isSchedulerReplaced } from "./write-schedulers.ts";

/** `uncertain` is kept, although it may have finished on EchoMQ and been removed there. */
type Fate = "outdated" | "kept" | "uncertain";

/** `isProven` says that the originals are exactly as the migration copied them. */
export type Fates = Record<Fate, number> & { readonly isProven: boolean };

/** What tells a job of BullMQ's from another job with the same ID. */
export interface Identity {
  readonly timestamp: number;
  readonly name: string;
  readonly data: string;
  readonly repeatJobKey?: string | undefined;
  readonly isFinished: boolean;
}

/** Whether two jobs with the same ID are an original and its copy, or one run of a scheduler that both sides have. */
export function isSameJob({ marker }: BackendQueue, own: Identity, copy: JobJson): boolean {
  const isCopy =
    marker !== undefined &&
    own.timestamp <= marker.newestAt &&
    own.timestamp === copy.timestamp &&
    own.name === copy.name &&
    own.data === copy.data;
  const hasRunTwice = own.isFinished && copy.finishedOn !== undefined;
  return isCopy || (own.repeatJobKey !== undefined && own.repeatJobKey === copy.repeatJobKey && !hasRunTwice);
}

/**
 * Returns the `timestamp` up to which every job was copied, if the migration completed and nothing has happened to
 * BullMQ's queue since then except newer adds.
 */
async function provenUntil({ source, marker }: BackendQueue, { onProgress }: Observer): Promise<number | undefined> {
  if (marker === undefined || marker.stage === "copying") return undefined;
  const digest = new Digest();
  for await (const [{ name }, jobs] of jobPages(source)) {
    digest.addJobs(
      name,
      jobs.filter(({ json }) => json.timestamp <= marker.newestAt),
    );
    onProgress("checking", 0);
  }
  for await (const page of schedulerPages(source)) digest.addSchedulers(page);
  return digest.end() === marker.digest ? digest.newestAt : undefined;
}

/** Whether a parent or a scheduler from EchoMQ would wait forever for a job that has finished already. */
async function mustRunAgain(queue: BackendQueue, job: SourceJob): Promise<boolean> {
  const { id, repeatJobKey } = job.json;
  if (repeatJobKey === undefined) return isInFlow(job);
  const [record] = await readScheduler(queue.store, repeatJobKey);
  const isNextRun = record !== undefined && id === schedulerJobId(repeatJobKey, record.next);
  return isNextRun && (await isSchedulerReplaced(queue, repeatJobKey));
}

/** Whether the job is a scheduler's run, and EchoMQ may have started a run of that scheduler since it became due. */
async function isOvertaken({ store }: BackendQueue, { json: { id, repeatJobKey } }: SourceJob): Promise<boolean> {
  if (repeatJobKey === undefined) return false;
  const [record] = await readScheduler(store, repeatJobKey);
  if (record === undefined) return false;
  const dueAt = Number(id.split(":").at(-1));
  const next = await store.job(refOf(schedulerJobId(repeatJobKey, record.next)));
  if (next === undefined) return record.next >= dueAt;
  // Every run but the first is added when the previous one starts.
  return Number(record.fields["ic"]) > 1 && jobJsonOf(next, store.name).timestamp >= dueAt;
}

/** The fate of a job that the digest does not vouch for. */
async function fateOf(queue: BackendQueue, job: SourceJob, state: State): Promise<Fate> {
  const { store, marker } = queue;
  const { json } = job;
  const isFinished = state.name === "completed" || state.name === "failed";
  const stored = await store.job(job.ref, "read");
  const copy = stored && jobJsonOf(stored, store.name);
  const hasCopy = copy !== undefined && isSameJob(queue, { ...json, isFinished }, copy);
  // The copies of an unfinished migration can lack their logs and flows.
  if (marker?.stage === "copying")
    return hasCopy && !isFinished && copy.finishedOn !== undefined ? "uncertain" : "kept";
  if (hasCopy) {
    const hasOldWorkerRunIt = isFinished && json.attemptsStarted > (copy.attemptsStarted ?? 0);
    return hasOldWorkerRunIt && !(await mustRunAgain(queue, job)) ? "kept" : "outdated";
  }
  const isFutureRun = state.name === "delayed" && json.attemptsStarted === 0 && job.at > store.session.now();
  if (isFutureRun && json.repeatJobKey !== undefined && (await isSchedulerReplaced(queue, json.repeatJobKey)))
    return "outdated";
  if (isFinished) return "kept";
  const mayBeCopied = marker !== undefined && json.timestamp <= marker.newestAt;
  return mayBeCopied || (await isOvertaken(queue, job)) ? "uncertain" : "kept";
}

/** Names a job that stays if it has yet to run, or if it takes the ID of one of EchoMQ's. */
async function noteKept(
  queue: BackendQueue,
  { job: { json, ref }, state, fate }: { job: SourceJob; state: State; fate: Fate },
  { onNote }: Observer,
): Promise<void> {
  const { source, store } = queue;
  const subject = { queue: source.name, kind: "job", id: json.id } as const;
  const isFinished = state.name === "completed" || state.name === "failed";
  const stored = await store.job(ref, "read");
  if (stored === undefined) {
    if (!isFinished && fate === "kept") onNote?.({ ...subject, reason: "only BullMQ has it, and it stays there" });
  } else if (!isSameJob(queue, { ...json, isFinished }, jobJsonOf(stored, store.name)))
    onNote?.({ ...subject, reason: "each side has a different job with this ID, and BullMQ's keeps it" });
}

/** Passes the outdated items to `onOutdated`, and reports the uncertain jobs. Jobs that cannot be read stay. */
export async function findOutdated(
  queue: BackendQueue,
  observer: Observer,
  onOutdated?: (items: Item[]) => Promise<void>,
): Promise<Fates> {
  const { source } = queue;
  const copiedUntil = await provenUntil(queue, observer);
  const fates: Fates = { outdated: 0, kept: 0, uncertain: 0, isProven: copiedUntil !== undefined };
  for await (const [state, jobs] of jobPages(source)) {
    const decisions = jobs.map(async (job): Promise<Item[]> => {
      const { id, timestamp } = job.json;
      const fate = timestamp <= (copiedUntil ?? -1) ? "outdated" : await fateOf(queue, job, state);
      fates[fate]++;
      if (fate === "uncertain") {
        const reason = "it may have run on EchoMQ. Remove it if it has, then resume the queue";
        observer.onProblem({ queue: source.name, kind: "job", id, reason });
      }
      if (fate !== "outdated") await noteKept(queue, { job, state, fate }, observer);
      return fate === "outdated" ? [{ container: state.key, id: job.key, timestamp }] : [];
    });
    const items = (await Promise.all(decisions)).flat();
    await onOutdated?.(items);
    observer.onProgress("checking", jobs.length);
  }
  await noteReplacements(queue, observer);
  if (copiedUntil === undefined) return fates;
  for await (const page of schedulerPages(source))
    await onOutdated?.(page.map(({ id }) => ({ container: "repeat", id, timestamp: 0 })));
  return fates;
}

/** Items arrive latest first, and the latest job is at the head of its list, so `LREM` does not search far. */
function leave(source: WritableQueue, { key, name }: State, id: Bytes): Promise<number> {
  return name === "waiting" ? source.command("LREM", key, 1, id) : source.command("ZREM", key, id);
}

/** Deletes an item without any effect on its relatives. It can be repeated. */
export async function deleteItem(source: WritableQueue, { container, id, timestamp }: Item): Promise<void> {
  const state = STATES.find(({ key }) => key === container);
  if (state === undefined) {
    await Promise.all([source.command("ZREM", "repeat", id), source.command("DEL", `repeat:${id}`)]);
    return;
  }
  const [found, deduplicationId] = await source.command<(Bytes | null)[]>("HMGET", id, "timestamp", "deid");
  if (found !== null && whole(Number(found)) !== whole(timestamp)) return;
  // An idle worker promotes due jobs even while the queue is paused.
  if ((await leave(source, state, id)) === 0) await Promise.all(STATES.map((other) => leave(source, other, id)));
  const holder = deduplicationId && (await source.read<Bytes | null>("GET", `de:${deduplicationId}`));
  if (holder === id) await source.command("DEL", `de:${deduplicationId}`);
  const sides = ["logs", ...CHILD_SETS.map(({ key }) => key)].map((side) => `${source.base}${id}:${side}`);
  await source.command("UNLINK", id, ...sides);
}
