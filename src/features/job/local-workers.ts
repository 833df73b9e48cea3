/**
 * Tracks workers that share a connection with each other or with a producer.
 *
 * An idle worker pipelines its `TURN` behind the add, so the job starts after one round trip instead of two. The
 * wake-up signal is still handled normally (docs/protocol/wake.md, rule 3). The embedded engine has no round trip to
 * save.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";

/** A worker on the producer's connection. */
export interface LocalWorker {
  readonly holdsNothing: boolean;
  /** Claims directly behind an add if the worker is idle. Returns whether it did. */
  claimAfterAdd(): boolean;
  /** Takes over a wake-up signal if the worker is about to send a `TURN` anyway. Returns whether it did. */
  adoptToken(): boolean;
  noteArrival(now: number): void;
}

/** Workers by engine and wake key. Empty sets are removed. */
const LOCAL_WORKERS = new WeakMap<Engine, Map<Bytes, Set<LocalWorker>>>();

/** Registers a worker and returns an idempotent function that unregisters it. */
export function addLocalWorker(engine: Engine, wakeKey: Bytes, worker: LocalWorker): () => void {
  if (engine.kind === "embedded") return () => {};
  const lists = LOCAL_WORKERS.get(engine) ?? new Map<Bytes, Set<LocalWorker>>();
  LOCAL_WORKERS.set(engine, lists);
  const workers = lists.get(wakeKey) ?? new Set();
  lists.set(wakeKey, workers);
  workers.add(worker);
  return () => {
    if (workers.delete(worker) && workers.size === 0) lists.delete(wakeKey);
  };
}

/** Makes one worker claim behind the add that was just sent, if all are idle. */
export function claimAfterAdd(engine: Engine, wakeKey: Bytes): void {
  const workers = LOCAL_WORKERS.get(engine)?.get(wakeKey);
  if (workers === undefined) return;
  // The early claim costs an extra call, which a queue with steady traffic would pay for most jobs.
  for (const worker of workers) if (!worker.holdsNothing) return;
  for (const worker of workers) {
    if (!worker.claimAfterAdd()) continue;
    // Rotate, so that workers take turns.
    workers.delete(worker);
    workers.add(worker);
    return;
  }
}

/** Offers a wake-up signal to the workers on this connection. Returns whether one of them handles it. */
export function passToken(engine: Engine, wakeKey: Bytes): boolean {
  for (const worker of LOCAL_WORKERS.get(engine)?.get(wakeKey) ?? []) if (worker.adoptToken()) return true;
  return false;
}

/** Reports to the workers on this connection that a wake-up signal brought one of them a job. */
export function shareArrival(engine: Engine, wakeKey: Bytes, now: number): void {
  for (const worker of LOCAL_WORKERS.get(engine)?.get(wakeKey) ?? []) worker.noteArrival(now);
}
