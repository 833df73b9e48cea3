/** The events of a worker. worker-reporter.ts emits most of them. */

import type { BlockedState } from "../../job/blocked-state.ts";
import type { AttemptFailure } from "../../retry/attempt-failure.ts";
import type { JobOf } from "../attempt/worker-job.ts";
import type { DeadJob, JobDeath } from "./dead-job.ts";

/** A dead job typed by the queue's map of names to payloads. */
type DeadJobOf<Payloads> = {
  [Name in keyof Payloads & string]: DeadJob<Payloads[Name], Name>;
}[keyof Payloads & string];

/**
 * Local worker events. `completed` and `failed` are emitted after the server's acknowledgement. `job.name` narrows
 * `job.data`, which is `undefined` if decoding failed.
 */
export interface WorkerEvents<Payloads = Record<string, unknown>, Result = unknown> {
  /** A job completed successfully. */
  completed: [job: JobOf<Payloads>, result: Awaited<Result>];
  /** A run of a job failed. The job is either `scheduled` for a retry or `dead`. */
  failed: [job: JobOf<Payloads>, error: unknown, outcome: "scheduled" | "dead"];
  /**
   * An attempt of a handler, a step or an undo failed. Without a listener, the worker logs the first failure of each
   * kind, and a summary once a minute.
   */
  "attempt-failed": [job: JobOf<Payloads>, failure: AttemptFailure];
  /**
   * A workflow has become blocked, or its automatic retries have stopped. `blocked.reason` is `failing` if an error has
   * outlasted its attempts. Otherwise the code does not match its stored steps. Logged if there is no listener.
   */
  blocked: [job: JobOf<Payloads>, error: unknown, blocked: BlockedState];
  /** A job is dead, for any reason, even if no handler ran. One worker emits it. Logged if there is no listener. */
  dead: [job: DeadJobOf<Payloads>, death: JobDeath];
  /** A job's handler is starting. */
  active: [job: JobOf<Payloads>];
  /** A server call or background service failed. Logged if there is no listener. */
  error: [error: unknown];
  /** The worker has run out of work. */
  drained: [];
  /** A lease was lost, so another worker may run the job. `job` is absent if it had not started. */
  "lease-lost": [job: JobOf<Payloads> | undefined, details: { readonly id: string; readonly why: string }];
  /** A handler ignored the abort `error` for `stopGrace`, so its attempt was ended and its slot freed. Also logged. */
  stuck: [job: JobOf<Payloads> | undefined, details: { readonly id: string; readonly error: Error }];
  /** A job had no handler and was requeued without using an attempt. Emitted once per name, for about 1000 names. */
  "unknown-name": [details: { readonly id: string; readonly name: string }];
  /** A handler without a timeout has run for `warnAfter`. Emitted once per run and logged; the handler continues. */
  "long-running": [job: JobOf<Payloads> | undefined, details: { readonly id: string; readonly runningMs: number }];
  /** The worker has closed. This is the last event. */
  closed: [];
}

/** A worker event listener. It may be async, and `close` then waits for it. */
export type WorkerListener<Payloads, Result, Name extends keyof WorkerEvents> = (
  ...args: WorkerEvents<Payloads, Result>[Name]
) => unknown;

/** All worker event names. They are keys, so that the compiler reports a missing one. */
export const WORKER_EVENT_NAMES = Object.keys({
  completed: true,
  failed: true,
  "attempt-failed": true,
  blocked: true,
  dead: true,
  active: true,
  error: true,
  drained: true,
  "lease-lost": true,
  stuck: true,
  "unknown-name": true,
  "long-running": true,
  closed: true,
} satisfies Record<keyof WorkerEvents, true>) as readonly (keyof WorkerEvents)[];
