/**
 * Tracks a consumer's ready, running, retrying and unacknowledged records.
 *
 * Holds `capacity` records plus {@link WAITING_MAX} awaiting a retry. The limits are separate so that failures cannot
 * block new records. Excess retries are dropped locally, and wait on the server.
 */

import { runInCleanContext } from "../../core/engine/context-ports.ts";
import type { Signal } from "../../core/support/signal.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import type { Delivery } from "./stream-group.ts";

/** The subset of `AbortController` used here. */
interface Abort {
  readonly signal: Signal;
  abort(reason: unknown): void;
}

declare const AbortController: new () => Abort;

/** Maximum records awaiting a retry per consumer. */
export const WAITING_MAX = 1000;

/** The processing stage of a record. */
type Stage = "ready" | "running" | "resting" | "ended";

/** Why a record was delivered. `recovered`: a consumer left it unacknowledged, possibly by crashing. */
export type Origin = "new" | "retried" | "recovered";

/** One record in flight. */
export interface HeldRecord {
  readonly delivery: Delivery;
  readonly origin: Origin;
  stage: Stage;
  /** Client time of the last delivery or renewal. */
  touchedAt: number;
  /** The retry time, while the record is awaiting a retry. */
  dueAt: number;
  /** Client time at which its handler started, in ms. */
  startedAt: number;
  /** A server failure interrupted its handler, so this delivery must not count. */
  isInterrupted: boolean;
  /** Aborted when another consumer takes over. */
  readonly abort: Abort;
}

/** Aborts the signal of a record's handler. Only the first reason counts. */
export function abortHandler(held: HeldRecord, code: "lease_lost" | "closing", message: string): void {
  runInCleanContext(() => held.abort.abort(new EchoMQError(code, message)));
}

/** Aborts the handler of a record that was last renewed at or before `since`, because a peer may have it by now. */
export function abortIfExpired(held: HeldRecord, since: number): void {
  if (held.touchedAt > since) return;
  abortHandler(held, "lease_lost", `The lease of record ${held.delivery.entryId} could not be renewed in time`);
}

export class InFlightRecords {
  readonly #held = new Map<string, HeldRecord>();
  readonly #ready: HeldRecord[] = [];
  readonly #capacity: number;
  #running = 0;
  #waiting = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Remaining capacity. */
  get room(): number {
    return Math.max(0, this.#capacity - this.#held.size + this.#waiting);
  }

  get size(): number {
    return this.#held.size;
  }

  get runningCount(): number {
    return this.#running;
  }

  get readyCount(): number {
    return this.#ready.length;
  }

  /** Adds records, skipping those already held. */
  take(deliveries: readonly Delivery[], origin: Origin, now: number): void {
    for (const delivery of deliveries) {
      const present = this.#held.get(delivery.entryId);
      if (present !== undefined && present.stage !== "resting") continue;
      if (present !== undefined) this.#waiting -= 1;
      const held: HeldRecord = {
        delivery,
        origin,
        stage: "ready",
        touchedAt: now,
        dueAt: 0,
        startedAt: 0,
        isInterrupted: false,
        abort: new AbortController(),
      };
      this.#held.set(delivery.entryId, held);
      this.#ready.push(held);
    }
  }

  /** The record that starts next, if any. */
  peek(): HeldRecord | undefined {
    return this.#ready[0];
  }

  /** Returns the next ready record and marks it running. */
  next(): HeldRecord | undefined {
    const held = this.#ready.shift();
    if (held === undefined) return undefined;
    held.stage = "running";
    this.#running += 1;
    return held;
  }

  /** Marks a record as handled and awaiting acknowledgement. */
  ended(held: HeldRecord): void {
    if (held.stage !== "running") return;
    this.#running -= 1;
    held.stage = "ended";
  }

  /** Marks a record as failed and awaiting a retry. */
  failed(held: HeldRecord, dueAt: number): void {
    if (held.stage !== "running") return;
    this.#running -= 1;
    this.#waiting += 1;
    held.stage = "resting";
    held.dueAt = dueAt;
    if (this.#waiting > WAITING_MAX) this.drop(held.delivery.entryId);
  }

  /** Removes a record that was acknowledged or is no longer owned by this consumer. */
  drop(entryId: string): void {
    const held = this.#held.get(entryId);
    if (held === undefined) return;
    this.#held.delete(entryId);
    if (held.stage === "running") this.#running -= 1;
    if (held.stage === "resting") this.#waiting -= 1;
    if (held.stage === "ready") this.#ready.splice(this.#ready.indexOf(held), 1);
    held.stage = "ended";
  }

  get(entryId: string): HeldRecord | undefined {
    return this.#held.get(entryId);
  }

  /** Entry IDs that are due for a retry. */
  due(now: number): string[] {
    return this.#ids((held) => held.stage === "resting" && held.dueAt <= now);
  }

  /** The earliest retry time, if any. */
  nextDueAt(): number | undefined {
    let at: number | undefined;
    for (const held of this.#held.values()) {
      if (held.stage === "resting" && (at === undefined || held.dueAt < at)) at = held.dueAt;
    }
    return at;
  }

  /** Unfinished records that were not renewed after `since`. */
  stale(since: number): string[] {
    return this.#ids((held) => held.stage !== "ended" && held.touchedAt <= since);
  }

  /** Updates the records' renewal time. */
  touch(entryIds: readonly string[], now: number): void {
    for (const id of entryIds) {
      const held = this.#held.get(id);
      if (held !== undefined) held.touchedAt = now;
    }
  }

  /** The records whose handlers are running. */
  running(): HeldRecord[] {
    return this.all().filter(({ stage }) => stage === "running");
  }

  all(): HeldRecord[] {
    return [...this.#held.values()];
  }

  #ids(isWanted: (held: HeldRecord) => boolean): string[] {
    return [...this.#held].filter(([, held]) => isWanted(held)).map(([id]) => id);
  }
}
