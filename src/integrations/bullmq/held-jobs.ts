/** Remembers the jobs that a worker has claimed, and records their attempts for `getStats()`. */

import type { JobJson } from "bullmq";
import { StatsRecorder } from "../../features/stats/stats-recorder.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import type { QueueStore } from "./queue-store.ts";

export interface HeldJob {
  /** The EchoMQ ID, which saves the server a lookup. */
  readonly id: string;
  readonly owner: Bytes;
  readonly job: { readonly name: string };
  readonly startedAt: number;
  runMs: number;
}

/** Jobs that another process finishes are never released here. */
const HELD_MAX = 20_000;

export class HeldJobs {
  readonly #store: QueueStore;
  readonly #stats: StatsRecorder;
  readonly #byJobId = new Map<string | undefined, HeldJob>();

  constructor(store: QueueStore) {
    const { engine } = store.session;
    this.#store = store;
    this.#stats = new StatsRecorder(engine, store.base, engine.ports.logger);
  }

  get count(): number {
    return this.#byJobId.size;
  }

  /** The EchoMQ IDs of the jobs. */
  ids(): string[] {
    return [...this.#byJobId.values()].map(({ id }) => id);
  }

  hold(id: string, json: JobJson, owner: Bytes, startedAt: number): void {
    if (this.#byJobId.size >= HELD_MAX) this.#byJobId.clear();
    const job = { name: json.name };
    this.#stats.recordStart({ id, name: json.name, token: json.attemptsStarted, delayMs: json.opts.delay ?? 0 });
    this.#byJobId.set(json.id, { id, owner, job, startedAt, runMs: 0 });
  }

  /** Ends the job's run. Returns `undefined` unless it was claimed here with this token. */
  release(jobId: string | undefined, owner: Bytes): HeldJob | undefined {
    const held = this.#byJobId.get(jobId);
    if (held?.owner !== owner) return undefined;
    this.#byJobId.delete(jobId);
    held.runMs = this.#store.session.now() - held.startedAt;
    return held;
  }

  /** Counts an attempt that the server has acknowledged. */
  record(held: HeldJob | undefined, outcome: "completed" | "scheduled" | "dead"): void {
    if (held !== undefined) this.#stats.record(held, outcome);
  }

  recordStall(id: string): Promise<void> {
    return this.#stats.recordStalls([id], "requeued");
  }

  close(): Promise<void> {
    return this.#stats.stop();
  }
}
