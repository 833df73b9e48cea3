/**
 * Adds jobs and flows. One call cannot span queues, so a flow is written in waves from the root down. A parent learns
 * of a child in another queue after the child exists, and cannot start until it is sealed at the end.
 */

import type { JobJson } from "bullmq";
import { assertHistoriesFit } from "../../features/memory/history-backlog.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { jobError } from "./errors.ts";
import { addStep, dedupStep, policyOf } from "./job-record.ts";
import { fullIdOf, isShortened, rememberLongId, shortJobId } from "./long-ids.ts";
import { jobIdOf, qualifiedNameOf, queueNameOf, refOf } from "./names.ts";
import type { Outcome, QueueStore, Steps } from "./queue-store.ts";

export interface Addition {
  /** The EchoMQ queue. */
  readonly queue: string;
  readonly job: JobJson;
  readonly jobId: string | undefined;
  readonly isParent: boolean;
}

interface Entry extends Addition {
  readonly store: QueueStore;
  readonly parentStore: QueueStore | undefined;
  readonly wave: number;
  readonly add: Bytes[];
  readonly dedup: Bytes[];
  /** An alias in the job's own queue, an EchoMQ ID in another. */
  parentRef: Bytes;
  outcome: Outcome;
}

type AddResult = string | (Error & { code: number });

const RETRIES_MAX = 12;

const noFreeId = () =>
  new EchoMQError("id_collision", `No free job ID was found in ${RETRIES_MAX} tries. Add the job again.`);

/** Throws for invalid options before anything is written. */
function plan(home: QueueStore, additions: readonly Addition[], ids: readonly string[]): Entry[] {
  const stores = new Map<string, QueueStore>();
  const storeOf = (queue: string) => stores.getOrInsertComputed(queue, () => home.other(queue));
  const waves = new Map<string, number>();
  return additions.map(({ queue, job, jobId, isParent }, index) => {
    const store = storeOf(queue);
    const parentStore = job.parent && storeOf(queueNameOf(job.parent.queueKey));
    const above = waves.get(job.parentKey ?? "");
    const wave = above === undefined ? 0 : above + (parentStore === store ? 0 : 1);
    if (isParent) waves.set(`${qualifiedNameOf(queue)}:${jobId}`, wave);
    const add = addStep(ids[index] ?? "", jobId, job, isParent ? "awaiting_children" : undefined);
    const parentRef = job.parent ? refOf(job.parent.id) : "";
    return {
      queue,
      job,
      jobId,
      isParent,
      store,
      parentStore,
      wave,
      add,
      dedup: dedupStep(job.opts),
      parentRef,
      outcome: [""],
    };
  });
}

const isRemote = ({ store, parentStore }: Entry) => parentStore !== undefined && parentStore !== store;
const sealSteps = (entry: Entry): Steps => ["job", refOf(entry.jobId), "seal"];

function stepsOf(entry: Entry): Steps {
  const { job, parentStore, parentRef, dedup, add } = entry;
  if (parentStore === undefined) return ["job", "", ...dedup, ...add];
  const queue = isRemote(entry) ? bytesOf(parentStore.name) : "";
  return [
    "job",
    "",
    "parent",
    parentRef,
    queue,
    policyOf(job.opts),
    bytesOf(JSON.stringify(job.parent)),
    ...dedup,
    ...add,
  ];
}

async function findParent(entry: Entry): Promise<void> {
  entry.parentRef = (await entry.parentStore?.job(entry.parentRef))?.id ?? "-";
}

async function write(entries: readonly Entry[], seals: boolean): Promise<void> {
  const writes = [...Map.groupBy(entries, ({ store }) => store)].map(async ([store, own]) => {
    const parents = seals ? own.filter(({ isParent }) => isParent) : [];
    const outcomes = await store.put([...own.map(stepsOf), ...parents.map(sealSteps)]);
    for (const [index, entry] of own.entries()) entry.outcome = outcomes[index] as Outcome;
  });
  await Promise.all(writes);
}

/** Removes the obstacle to an add if possible: a generated ID that is taken, or a link to a parent that is gone. */
async function removeObstacle({ store, outcome: [verdict, , id = ""], add }: Entry): Promise<boolean> {
  if (verdict === "collision") {
    [add[1] = ""] = await store.session.generateIds(1);
    return true;
  }
  const { parent, parent_queue = "" } = (await store.job(id)) ?? {};
  if (parent === undefined || (await store.other(textOf(parent_queue)).job(parent)) !== undefined) return false;
  await store.edit(id, "equal", "parent", parent, "detach");
  return true;
}

/** Returns whether anything was added again. */
async function retryBlocked(entries: readonly Entry[]): Promise<boolean> {
  for (let round = 0; round < RETRIES_MAX; round++) {
    const blocked = entries.filter(({ outcome: [verdict] }) => verdict === "collision" || verdict === "other_parent");
    if (blocked.length === 0) return round > 0;
    const cleared = await Promise.all(blocked.map(removeObstacle));
    if (!cleared.includes(true)) return round > 0;
    await write(
      entries.filter((entry) => cleared[blocked.indexOf(entry)] || entry.outcome[0] === "no_parent"),
      false,
    );
  }
  throw noFreeId();
}

const hasFailed = ({ outcome: [verdict] }: Entry) => verdict === "no_parent" || verdict === "other_parent";

async function link(entries: readonly Entry[]): Promise<void> {
  const expects = entries.map(async (entry) => {
    const [, ref = "", id] = entry.outcome;
    if (!isRemote(entry) || hasFailed(entry) || !id) return;
    await entry.parentStore?.put([
      ["job", entry.parentRef, "expect", id, bytesOf(entry.queue), policyOf(entry.job.opts), ref],
    ]);
  });
  await Promise.all(expects);
  const incomplete = new Set(entries.filter(hasFailed).map(({ job }) => job.parentKey));
  const parents = entries.filter(
    ({ isParent, queue, jobId }) => isParent && !incomplete.has(`${qualifiedNameOf(queue)}:${jobId}`),
  );
  await Promise.all(parents.map((entry) => entry.store.put([sealSteps(entry)])));
}

async function writeWaves(entries: readonly Entry[]): Promise<AddResult[]> {
  for (const { store, job, jobId } of entries) rememberLongIds(store, job, jobId);
  const spansQueues = entries.some(isRemote);
  let needsLinking = spansQueues;
  for (let wave = 0; ; wave++) {
    const current = entries.filter((entry) => entry.wave === wave);
    if (current.length === 0) break;
    if (spansQueues) await Promise.all(current.filter(isRemote).map(findParent));
    await write(current, !spansQueues);
    if (await retryBlocked(current)) needsLinking = true;
  }
  if (needsLinking) await link(entries);
  const results: AddResult[] = [];
  for (const entry of entries) {
    const { store, outcome, job, jobId } = entry;
    const result = hasFailed(entry)
      ? jobError(outcome[0], { command: "addJob", parentKey: job.parentKey })
      : addedId(store, outcome, jobId);
    results.push(result instanceof Promise ? await result : result);
  }
  return results;
}

/** The BullMQ ID in the outcome of an add. After deduplication, it is that of another job. */
function addedId(
  store: QueueStore,
  [, ref = "", storedId]: Outcome,
  jobId: string | undefined,
): string | Promise<string> {
  if (storedId) store.session.noteId(ref, storedId);
  const id = jobIdOf(ref);
  if (!isShortened(id)) return id;
  return jobId !== undefined && shortJobId(jobId) === id ? jobId : fullIdOf(store, id);
}

function rememberLongIds(store: QueueStore, job: JobJson, jobId: string | undefined): void {
  rememberLongId(store, jobId, { isChild: Boolean(job.parent) });
  rememberLongId(store, job.opts.deduplication?.id);
}

/** Returns each job's BullMQ ID, or the reason why it was not added. Parents must come before their children. */
export function addAll(home: QueueStore, additions: readonly Addition[]): Promise<AddResult[]> {
  const { session } = home;
  return session.run(async () => {
    // The server refuses no part of a flow, which would be left half stored. One with a parent is accepted work.
    if (additions.some(({ isParent, job }) => isParent && !job.parent)) {
      const queues = additions.map(({ queue }) => queue);
      await session.call(() => assertHistoriesFit(session.engine, queues));
    }
    return await session.withIds(additions.length, (ids) => writeWaves(plan(home, additions, ids)));
  });
}

/** Adds a job that is not part of a flow, and returns its BullMQ ID. */
export function addAlone(store: QueueStore, job: JobJson, jobId: string | undefined): Promise<string> {
  const put = ([id = ""]: string[]) => store.putOne(["job", "", ...dedupStep(job.opts), ...addStep(id, jobId, job)]);
  return store.session.run(async () => {
    rememberLongIds(store, job, jobId);
    for (let round = 0; round < RETRIES_MAX; round++) {
      const outcome = await store.session.withIds(1, put);
      if (outcome[0] !== "collision") return await addedId(store, outcome, jobId);
    }
    throw noFreeId();
  });
}
