/**
 * Runs a rollback: moves queues from EchoMQ back to BullMQ's keys. Both sides are paused meanwhile. Every queue
 * completes a stage before any starts the next, because flows span queues:
 *
 * 1. `planning` lists BullMQ's outdated jobs. Nothing is deleted yet, because the proof needs the whole queue.
 * 2. `copying` deletes them and writes EchoMQ's jobs. A rerun deletes its earlier copies and starts this stage again.
 * 3. `removing` removes the jobs from EchoMQ. Nothing is deleted from BullMQ's keys any more.
 *
 * So at every moment, one side or both have each job.
 */

import { Jobs } from "../../../../features/command/job-commands.ts";
import { readServerNow } from "../../../../features/command/server-clock.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { EchoMQError } from "../../../../protocol/errors.ts";
import { quote } from "../../../../protocol/quote.ts";
import { hasJobs } from "../migration.ts";
import { removeCopies } from "../partial-copy.ts";
import type { Observer } from "../survey.ts";
import { type BackendJob, backendJobPages } from "./backend-jobs.ts";
import type { BackendQueue } from "./backend-queue.ts";
import { type CountedQueue, countContents } from "./contents.ts";
import { Journal, type Progress, readProgress } from "./journal.ts";
import { deleteItem, type Fates, findOutdated } from "./outdated.ts";
import { removeMovedJob, removeMovedSchedulers } from "./remove-jobs.ts";
import { findSpentCopies, reportOrphanedCopies } from "./spent-copies.ts";
import { backendDedupPages, removeDedupKey, writeDedupKey } from "./write-deduplication.ts";
import { writeFlows } from "./write-flows.ts";
import { writeJobs } from "./write-jobs.ts";
import { writeSchedulers } from "./write-schedulers.ts";
import { counterLag, removeSettings, writeCounter, writePause, writeSettings } from "./write-settings.ts";

export interface RollbackResult {
  readonly outcome: "dry-run" | "rolled-back" | "already-rolled-back";
  readonly queues: readonly ReturnType<typeof summaryOf>[];
}

interface Findings {
  progress: Progress;
  fates?: Fates;
  renumbered?: number;
}

type Move = CountedQueue & Findings & { readonly journal: Journal };

function summaryOf(queue: CountedQueue & Findings) {
  const { source, jobs, schedulers, deduplicationKeys, progress, fates, renumbered = 0 } = queue;
  const { outdated = 0, kept = 0, uncertain = 0 } = fates ?? {};
  return {
    source: source.name,
    queue: source.target,
    jobs,
    schedulers,
    deduplicationKeys,
    isPaused: progress.isPaused || uncertain + (progress.orphaned ?? 0) > 0,
    outdated,
    kept: kept + uncertain,
    renumbered,
  };
}

/** False after a rollback, so that repeating the command does not disturb BullMQ's running workers. */
async function hasWork(queue: CountedQueue): Promise<boolean> {
  const { store, jobs, schedulers, deduplicationKeys } = queue;
  if (Object.keys(jobs).length > 0 || schedulers > 0) return true;
  const [migration, rollback, ...settings] = await store.command<(Bytes | null)[]>(
    "HMGET",
    "meta",
    "migration",
    "rollback",
    "paused",
    "concurrency",
    "max",
  );
  if (migration !== null || rollback !== null || (await counterLag(queue)) > 0) return true;
  // A rollback leaves these behind for the jobs that stay.
  return (deduplicationKeys > 0 || settings.some((value) => value !== null)) && !(await hasJobs(store));
}

async function selectWork(queues: readonly BackendQueue[], observer: Observer): Promise<CountedQueue[]> {
  const counted = await countContents(queues, observer);
  const isSelected = await Promise.all(counted.map(hasWork));
  const selected = counted.filter((_, at) => isSelected[at]);
  for (const queue of selected) if ((await readProgress(queue))?.stage !== "removing") await assertIdle(queue);
  return selected;
}

async function assertIdle({ source, store }: BackendQueue): Promise<void> {
  await source.assertIdle();
  const now = await readServerNow(store.session.engine);
  if ((await store.command("ZCOUNT", "active", `(${now}`, "+inf")) === 0) return;
  throw new EchoMQError(
    "jobs_active",
    `The queue ${quote(store.name)} has active jobs on EchoMQ. Stop its producers, close its workers with ` +
      "worker.close(), and rerun. If a worker was killed, wait for its locks to expire (30 seconds by default).",
  );
}

async function progressOf(queue: BackendQueue): Promise<Progress> {
  const { source, store, marker } = queue;
  const [saved, ours, theirs] = await Promise.all([
    readProgress(queue),
    store.command("HEXISTS", "meta", "paused"),
    source.command("HEXISTS", "meta", "paused"),
  ]);
  // Until a migration is done, EchoMQ's pause is the migration's own. Afterwards, BullMQ's is outdated.
  const wasPaused = ours === 1 && (marker === undefined || marker.stage === "done");
  const isPaused = wasPaused || (theirs === 1 && marker?.stage !== "done");
  return saved ?? { stage: "planning", wasPaused, isPaused, uncertain: 0 };
}

async function save(move: Move, changes: Partial<Progress>): Promise<void> {
  move.progress = { ...move.progress, ...changes };
  await move.journal.save(move.progress);
}

/** Pauses both sides, and lets parents learn of children that have finished in other queues. */
async function freeze(move: Move): Promise<void> {
  const { source, store } = move;
  await save(move, {});
  await source.command("HSET", "meta", "paused", 1);
  await assertIdle(move);
  await store.deliverSignals();
  if ((await store.command("LLEN", "flow:outbox")) === 0) return;
  throw new EchoMQError(
    "queue_changed",
    `${quote(store.name)} has undelivered results for parents. Rerun the command.`,
  );
}

async function deleteOutdated({ source, journal }: Move, { onProgress }: Observer): Promise<void> {
  for await (const items of journal.popOutdated()) {
    await Promise.all(items.map((item) => deleteItem(source, item)));
    onProgress("clearing", items.length);
  }
}

async function plan(move: Move, observer: Observer): Promise<void> {
  const { journal } = move;
  if (move.progress.stage === "planning") {
    await journal.clear();
    await findSpentCopies(move, observer, (ids) => removeCopies(move.store, ids));
  } else await deleteOutdated(move, observer);
  move.fates = await findOutdated(move, observer, async (items) => {
    await journal.assertOwner();
    await journal.pushOutdated(items);
  });
  const orphaned = await countOrphaned(move, move.fates, observer);
  await save(move, { stage: "copying", uncertain: move.fates.uncertain, orphaned });
}

/** From the stage `copying`, the rollback itself deletes originals, so only the first count is valid. */
async function countOrphaned(queue: CountedQueue & Findings, fates: Fates, observer: Observer): Promise<number> {
  if (queue.progress.stage !== "planning") return queue.progress.orphaned ?? 0;
  return fates.isProven ? 0 : await reportOrphanedCopies(queue, observer);
}

async function* movablePages({ store, journal }: Move): AsyncGenerator<BackendJob[]> {
  for await (const page of backendJobPages(store)) {
    await journal.assertOwner();
    yield page.filter(({ obstacle }) => obstacle === undefined);
  }
}

async function copy(moves: readonly Move[], observer: Observer): Promise<void> {
  for (const move of moves) {
    await deleteOutdated(move, observer);
    await writeCounter(move);
    await writeSchedulers(move, move.journal);
    for await (const page of movablePages(move)) {
      for (const { job, id } of await writeJobs(move, move.journal, page)) {
        move.renumbered = (move.renumbered ?? 0) + 1;
        observer.onNote?.({ queue: move.source.name, kind: "job", id: job.json.id, reason: `it gets the ID ${id}` });
      }
      observer.onProgress("copying", page.length);
    }
    await writeSettings(move);
  }
  for (const move of moves.filter(({ related }) => related.size > 0)) {
    for await (const page of movablePages(move)) {
      await writeFlows(move, page);
      observer.onProgress("linking", page.length);
    }
  }
  for await (const page of backendDedupPages(moves)) await Promise.all(page.map(writeDedupKey));
}

/** Reports the jobs that should have moved, but are still on EchoMQ. */
async function remove(move: Move, { onProblem, onProgress }: Observer): Promise<void> {
  // Schedulers go first, or a rerun would report that their next runs are missing.
  await removeMovedSchedulers(move);
  for await (const page of move.journal.placements()) {
    await move.journal.assertOwner();
    await Promise.all(page.map(([id, placement]) => removeMovedJob(move, id, placement)));
    onProgress("removing", page.length);
  }
  const reason = "it was added or changed during the rollback, and is still on EchoMQ. Stop its producer, and rerun";
  for await (const page of movablePages(move))
    for (const { json } of page) onProblem({ queue: move.source.name, kind: "job", id: json.id, reason });
}

async function finish(moves: readonly Move[], { onProblem }: Observer): Promise<void> {
  const isInUse = await Promise.all(moves.map(({ store }) => hasJobs(store)));
  const emptied = moves.filter((_, at) => !isInUse[at]);
  for await (const page of backendDedupPages(emptied)) await Promise.all(page.map(removeDedupKey));
  for (const move of emptied) await removeSettings(move);
  for (const move of moves) {
    const { source, store, progress, journal } = move;
    const doubtful = progress.uncertain + (progress.orphaned ?? 0);
    if (doubtful > 0) {
      const reason = `the queue stays paused, because ${doubtful} of its jobs may have run already`;
      onProblem({ queue: source.name, kind: "setting", id: "paused", reason });
      move.progress = { ...progress, isPaused: true };
    }
    await writePause(source, move.progress.isPaused);
    if (!progress.wasPaused || emptied.includes(move)) await new Jobs(store.session.engine).resume(store.name);
    await journal.end();
  }
}

/** Counts what {@link rollBack} would do, and reports the same problems. */
export async function previewRollback(queues: readonly BackendQueue[], observer: Observer): Promise<RollbackResult> {
  const summaries = [];
  for (const queue of await selectWork(queues, observer)) {
    await findSpentCopies(queue, observer);
    const [progress, fates] = [await progressOf(queue), await findOutdated(queue, observer)];
    const orphaned = await countOrphaned({ ...queue, progress }, fates, observer);
    summaries.push(summaryOf({ ...queue, progress: { ...progress, orphaned }, fates }));
  }
  return { outcome: "dry-run", queues: summaries };
}

export async function rollBack(queues: readonly BackendQueue[], observer: Observer): Promise<RollbackResult> {
  const moves: Move[] = [];
  for (const queue of await selectWork(queues, observer)) {
    const journal = new Journal(queue);
    await journal.takeOver();
    moves.push({ ...queue, journal, progress: await progressOf(queue) });
  }
  const uncopied = moves.filter(({ progress }) => progress.stage !== "removing");
  for (const move of uncopied) await freeze(move);
  for (const move of uncopied) await plan(move, observer);
  await copy(uncopied, observer);
  for (const move of uncopied) await save(move, { stage: "removing" });
  for (const move of moves) await remove(move, observer);
  await finish(moves, observer);
  return { outcome: moves.length === 0 ? "already-rolled-back" : "rolled-back", queues: moves.map(summaryOf) };
}
