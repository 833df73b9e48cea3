/** The port through which a worker learns that a signal is about to end its process. Virtual ports lack it. */

import type { Ports } from "./ports.ts";

/**
 * What a worker does before that end. Copies of all releases share one list of these, so the form must never change.
 */
export interface ExitingWorker {
  /** Stops claiming. Resolves when its running jobs have finished. */
  finish(): Promise<void>;
  /** Puts the remaining jobs back, and waits up to `ms` for the server. Their handlers notice nothing. */
  requeue(ms: number): Promise<void>;
}

/** Ports of a process that can receive signals. */
export interface SignalPorts extends Ports {
  /** Registers a running worker. Returns a function that unregisters it. */
  beforeSignalExit?(worker: ExitingWorker): () => void;
}
