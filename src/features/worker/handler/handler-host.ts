/** The port for handlers that start later than their claim: in a sandbox or in a batch. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import type { Definition } from "../../job/definition.ts";
import type { WorkerJob } from "../attempt/worker-job.ts";
import type { HostedRun } from "./hosted-run.ts";

/** The worker details that a handler host needs. */
export interface HostedWorker {
  readonly queue: string;
  readonly definition: Definition | undefined;
  readonly concurrency: () => number;
  /** Whether jobs beside the `held` ones that the host has are being claimed or decoded, or are about to be. */
  readonly expectsJobs: (held: number) => boolean;
  readonly stopGraceMs: number;
  readonly writesJson: boolean;
  readonly isTraced: boolean;
  /** Whether the engine can run steps. */
  readonly allowsSteps: boolean;
  readonly logger: Logger;
  /** Awaits what a handler in this process returned, so that the handler can await `pause()` and `close()`. */
  readonly track: (result: unknown) => Promise<unknown>;
}

/** Runs the handlers of one worker. */
export abstract class HandlerHost {
  /** The handled job names, known once it is ready; `undefined` for all. */
  names: readonly string[] | undefined;
  /** How many jobs of one lane it wants at a time; 0 if it has no preference. */
  laneBatch = 0;
  /** The most jobs that one call of a handler receives. */
  batchSize = 1;
  /** The jobs that do not count as running yet. Without it, a job runs from when the host gets it. */
  readonly waitingJobs: ReadonlySet<WorkerJob | undefined> | undefined;
  /** Whether its handlers can have steps. */
  readonly runsSteps: boolean = true;
  /** What happens to a handler that ignores its abort signal. */
  abstract readonly stuckFate: "still runs" | "is being killed";
  /** For `checkFaults`: returns the host that takes this one's place in a new process, if it can be checked. */
  restartOn?(engine: Engine): HandlerHost;
  /** Called once, before any other method. Starts nothing. */
  abstract attach(worker: HostedWorker): void;
  /** Loads the handlers, once. The worker claims no job until this resolves. */
  abstract ready(): Promise<void>;
  /** Resolves with the handler's result or rejects with its error. */
  abstract run(run: HostedRun): Promise<unknown>;
  /** Requeues the jobs whose handlers have not begun. */
  abstract requeueWaiting(): void;
  /** Ends all handlers. Idempotent, and never rejects. */
  abstract stop(): Promise<void>;
}

/** The port through which a test world learns that handlers are loading, which takes real time. */
export interface LoadPorts {
  readonly onLoading?: (loading: Promise<void>) => void;
}
