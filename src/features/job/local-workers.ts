/**
 * Shortcuts for a producer and workers that share a connection. docs/internals/single-job-cost.md has the measurements.
 *
 * Normally an add pushes a wake-up signal, a worker's `BLPOP` receives it, and the worker then sends a `TURN`.
 *
 * 1. An idle worker sends its `TURN` directly behind the add. The job starts after one round trip instead of two.
 * 2. While no other process waits for the queue, the add also takes its own signal, so no `BLPOP` returns. That saves
 *    a third of the socket writes and over a quarter of the client's CPU time for a lone job. It would keep jobs from
 *    other processes, so it is used only while every signal comes back to this connection.
 * 3. A signal goes to a worker whose completions are waiting (ack-delay.ts), so that one `TURN` serves both. That saves
 *    a quarter of the calls under steady traffic.
 *
 * The embedded engine has no round trip to save, and uses none of them.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";

/** Waiting connections get signals in rotation, so this many in a row mean that no other one is waiting. */
export const RETURNED_SIGNALS_MIN = 4;

/** How long after a returned signal adds take their own, in ms. The next add then checks for other workers again. */
export const ALONE_MS = 1000;

/** A worker on the producer's connection. */
export interface LocalWorker {
  readonly hasNoJobs: boolean;
  /** Whether it has a free slot and can send a `TURN` now. */
  readonly canClaim: boolean;
  /** Sends the `TURN` for a signal that the add just sent has taken. */
  claimForAdd(): void;
  /** Claims directly behind an add if the worker is idle. Returns whether it did. */
  claimAfterAdd(): boolean;
  /** Takes over a wake-up signal if the worker can claim. Returns whether it did. */
  adoptSignal(): boolean;
}

/** What the workers of one queue on one connection share, so that no job has to visit each of them. */
export interface SharedTraffic {
  /** The local time at which a wake-up signal last brought one of them a job. */
  arrivedAt: number;
  /** The workers whose completions are waiting for the next `TURN`, longest first. */
  readonly delaying: Set<LocalWorker>;
}

interface Group extends SharedTraffic {
  /** In the order in which they take turns. */
  readonly workers: Set<LocalWorker>;
  /** Whether a local add has pushed a signal that this connection has not received. Another process may have it. */
  isSignalOut: boolean;
  /** How many such signals in a row have arrived, and the local time of the last. */
  returnedCount: number;
  returnedAt: number;
}

/** Groups by engine and wake key. Empty ones are removed. */
const GROUPS = new WeakMap<Engine, Map<Bytes, Group>>();

/** Registers a worker. Returns `undefined` for the embedded engine. */
export function addLocalWorker(engine: Engine, wakeKey: Bytes, worker: LocalWorker): SharedTraffic | undefined {
  if (engine.kind === "embedded") return undefined;
  const groups = GROUPS.getOrInsertComputed(engine, () => new Map());
  const group = groups.getOrInsertComputed(wakeKey, () => ({
    workers: new Set(),
    delaying: new Set(),
    arrivedAt: Number.NEGATIVE_INFINITY,
    isSignalOut: false,
    returnedCount: 0,
    returnedAt: 0,
  }));
  group.workers.add(worker);
  return group;
}

/** Unregisters a worker. Idempotent. */
export function removeLocalWorker(engine: Engine, wakeKey: Bytes, worker: LocalWorker): void {
  const groups = GROUPS.get(engine);
  const group = groups?.get(wakeKey);
  group?.delaying.delete(worker);
  if (group?.workers.delete(worker) === true && group.workers.size === 0) groups?.delete(wakeKey);
}

/**
 * Call this before sending an add with an undelayed job. If it returns a worker, the add must take its own signal, and
 * be followed at once by that worker's `claimForAdd`.
 */
export function workerForAdd(engine: Engine, wakeKey: Bytes): LocalWorker | undefined {
  const group = GROUPS.get(engine)?.get(wakeKey);
  if (group === undefined) return undefined;
  if (group.isSignalOut) group.returnedCount = 0;
  const ageMs = engine.ports.clock.now() - group.returnedAt;
  const isAlone = group.returnedCount >= RETURNED_SIGNALS_MIN && ageMs >= 0 && ageMs < ALONE_MS;
  const worker = isAlone ? nextClaimer(group) : undefined;
  group.isSignalOut = worker === undefined;
  return worker;
}

/** Prefers a worker whose `TURN` also carries completions. */
function nextClaimer({ workers, delaying }: Group): LocalWorker | undefined {
  for (const worker of delaying) if (worker.canClaim) return worker;
  for (const worker of workers) {
    if (!worker.canClaim) continue;
    rotate(workers, worker);
    return worker;
  }
  return undefined;
}

function rotate(workers: Set<LocalWorker>, worker: LocalWorker): void {
  workers.delete(worker);
  workers.add(worker);
}

/** Whether the queue has a worker on this connection. */
export function hasLocalWorker(engine: Engine, wakeKey: Bytes): boolean {
  return GROUPS.get(engine)?.has(wakeKey) === true;
}

/**
 * Call this right after sending a command that pushes a wake-up signal. If all workers are idle, one claims at once.
 */
export function claimAfterAdd(engine: Engine, wakeKey: Bytes): void {
  const workers = GROUPS.get(engine)?.get(wakeKey)?.workers;
  if (workers === undefined) return;
  // The signal still requires a TURN of its own, so under steady traffic most jobs would cost an extra call.
  for (const worker of workers) if (!worker.hasNoJobs) return;
  for (const worker of workers) if (worker.claimAfterAdd()) return rotate(workers, worker);
}

/** Offers a wake-up signal to the workers on this connection. Returns whether one of them handles it. */
export function passSignal(engine: Engine, wakeKey: Bytes): boolean {
  const group = GROUPS.get(engine)?.get(wakeKey);
  if (group === undefined) return false;
  if (group.isSignalOut) {
    group.isSignalOut = false;
    group.returnedCount += 1;
    group.returnedAt = engine.ports.clock.now();
  }
  for (const worker of group.delaying) if (worker.adoptSignal()) return true;
  return false;
}
