/**
 * What the handler runner needs from its worker, and what it reports to it.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Ports } from "../../../core/engine/ports.ts";
import type { ThrottledLog } from "../../../core/support/throttled-log.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import type { JobOverrides } from "../../job/stored-options.ts";
import type { LimiterHost } from "../../permits/limiter-host.ts";
import type { StepHost } from "../../steps/step-host.ts";
import type { Attempt, PendingOutput } from "../attempt.ts";
import type { PrefetchSizer } from "../claim/prefetch-size.ts";
import type { WorkerCommands } from "../worker-commands.ts";
import type { WorkerSettings } from "../worker-options.ts";
import type { ChildAccess } from "./children.ts";
import type { EmptiedResults } from "./emptied-results.ts";
import type { HandlerCalls } from "./handler-calls.ts";
import type { HandlerTable } from "./handler-table.ts";
import type { WorkerJob } from "./worker-job.ts";

/** A job without a handler. */
export interface UnknownJob {
  readonly id: string;
  readonly name: string;
}

/** Dependencies of the handler runner. */
export interface HandlerRunnerOptions {
  readonly engine: Engine;
  readonly queue: string;
  readonly workerId: string;
  readonly handlers: HandlerTable;
  readonly actions: WorkerCommands;
  readonly calls: HandlerCalls;
  readonly emptied: EmptiedResults;
  readonly log: ThrottledLog;
  readonly settings: WorkerSettings;
  readonly ports: Ports;
  readonly prefetchSizer: PrefetchSizer;
  /** Awaits what a handler returned. */
  readonly track: (result: unknown) => Promise<unknown>;
  /** Whether the worker is paused or closing. */
  readonly isStopped: () => boolean;
  /** Called when the handler starts. */
  readonly onActive: (job: WorkerJob) => void;
  readonly childrenOf: (attempt: Attempt) => ChildAccess;
  /** Returns the same object for every call with one attempt. */
  readonly outputOf: (attempt: Attempt) => PendingOutput;
  readonly limiterHostOf: (attempt: Attempt) => LimiterHost;
  readonly stepHostOf: (attempt: Attempt, overrides: JobOverrides) => StepHost;
  /** Whether the engine can run steps. */
  readonly allowsSteps: boolean;
  /** A job that may have unread messages is about to end. */
  readonly onUnread: (attempt: Attempt) => void;
  /** Whether every job in this callback's batch succeeded. */
  readonly isBatchDone: (attempt: Attempt) => Promise<boolean>;
  /** Whether the job has a journal. */
  readonly hasSteps: (attempt: Attempt) => Promise<boolean>;
  /** There is no handler for the job's name, and it is requeued. */
  readonly onUnknown: (job: UnknownJob) => void;
  /** The handler outlasted its grace period and lost its slot. The fencing token rejects its writes. */
  readonly onStuck: (attempt: Attempt, reason: EchoMQError) => void;
  /** Called once the attempt's settlement is recorded. */
  readonly onSettled: (attempt: Attempt) => void;
  /** The lease has ended, so the attempt needs no settlement. */
  readonly onDropped: (attempt: Attempt) => void;
}
