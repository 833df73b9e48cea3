/** What a worker offers to `checkFaults`: its events, and restarts. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Probe } from "../../../core/engine/probe.ts";
import type { Emitter } from "../../../core/support/emitter.ts";
import type { WorkerEvents } from "./worker-events.ts";

/** A worker that can be restarted. The object that the application holds stays the same, and keeps its listeners. */
export interface SupervisedWorker {
  readonly queue: string;
  readonly events: Emitter<WorkerEvents>;
  isRunning(): boolean;
  /** Replaces the worker's parts with new ones on this connection. In a deploy, the old ones close gracefully. */
  restart(connection: Engine, cause: "crash" | "deploy"): void;
}

/** The probe as a worker sees it. */
export interface WorkerProbe extends Probe {
  /** Returns the connection on which the worker must start. */
  supervise(worker: SupervisedWorker): Engine;
}
