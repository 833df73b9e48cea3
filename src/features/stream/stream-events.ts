/**
 * The handler and event types of a stream consumer.
 */

import type { Signal } from "../../core/support/signal.ts";
import type { Delivery } from "./stream-group.ts";

/** The second argument of a stream handler. */
export interface StreamContext {
  /** Aborted when another consumer takes over the record (`lease_lost`) or this consumer closes (`closing`). */
  readonly signal: Signal;
  readonly group: string;
  readonly consumer: string;
}

/** Handles a record. Throwing, or returning an error or a `Response` with a status from 400, retries it later. */
export type StreamHandler = (record: Delivery, context: StreamContext) => unknown;

/** The outcome of a record whose handler threw. */
export type FailedRecord = "retry" | "dead";

/** The events of a stream consumer. */
export interface StreamConsumerEvents {
  /** A handler succeeded, and its record is being acknowledged. */
  completed: [record: Delivery];
  /** A handler threw or a record exceeded `maxDeliveries`. The record is retried or moved to the dead stream. */
  failed: [record: Delivery, error: unknown, outcome: FailedRecord];
  /** A server call failed. The consumer keeps retrying. */
  error: [error: unknown];
  /** A handler has run for `warnAfter`. Emitted once per run and logged; the handler continues. */
  "long-running": [record: Delivery, details: { readonly runningMs: number }];
  closed: [];
}

/** All stream consumer event names. */
export const STREAM_EVENT_NAMES = [
  "completed",
  "failed",
  "error",
  "long-running",
  "closed",
] as const satisfies readonly (keyof StreamConsumerEvents)[];
