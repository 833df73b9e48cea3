/**
 * What the handler runner needs from its worker, and what it reports to it.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Ports } from "../../../core/engine/ports.ts";
import type { MistakeLog } from "../../../core/support/mistake-log.ts";
import type { ThrottledLog } from "../../../core/support/throttled-log.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { WorkerCommands } from "../attempt/worker-commands.ts";
import type { WorkerJob } from "../attempt/worker-job.ts";
import type { Workflows } from "../attempt/workflows.ts";
import type { HandlerCalls } from "../calls/handler-calls.ts";
import type { WorkerSettings } from "../settings/worker-settings.ts";
import type { AttemptEnder } from "../settlement/attempt-ender.ts";
import type { ContextParts } from "./context.ts";
import type { HandlerTable } from "./handler-table.ts";
import type { PostponedNames } from "./postponed-names.ts";
import type { TimeLimits } from "./time-limits.ts";

/** Dependencies of the handler runner. */
export interface HandlerRunnerOptions {
  readonly engine: Engine;
  readonly queue: string;
  readonly workerId: string;
  readonly handlers: HandlerTable;
  readonly actions: WorkerCommands;
  readonly calls: HandlerCalls;
  readonly log: ThrottledLog;
  readonly settings: WorkerSettings;
  readonly ports: Ports;
  readonly mistakes: MistakeLog;
  readonly limits: TimeLimits;
  readonly ender: AttemptEnder;
  readonly workflows: Workflows;
  readonly postponed: PostponedNames;
  readonly contextParts: ContextParts;
  /** Awaits what a handler returned. */
  readonly track: (result: unknown) => Promise<unknown>;
  /** Whether the worker is paused or closing. */
  readonly isStopped: () => boolean;
  /** Whether a job that has not begun must be claimed again first. */
  readonly isOutdated: (attempt: Attempt) => boolean;
  /** Whether every job in this callback's batch succeeded. */
  readonly isBatchDone: (attempt: Attempt) => Promise<boolean>;
  /** Called when the handler starts. */
  readonly onActive: (job: WorkerJob) => void;
  /** The handler starts after a wait for its batch, which is no part of its run. */
  readonly onLateStart: (attempt: Attempt) => void;
  /** There is no handler for the job's name. The attempt's settlement delays it, and this function must send that. */
  readonly onUnknown: (attempt: Attempt) => void;
}
