/**
 * Ports for time, randomness, timers and logging. All other code uses these, so tests can be deterministic.
 *
 * The client clock only sets timers and generates IDs. Leases and delays use the server clock.
 */

/** A cancellable timer. */
export interface Timer {
  /** Cancels the timer. Does nothing if it has fired or was cancelled. */
  cancel(): void;
}

/** The client's clock. */
export interface Clock {
  /** The current Unix time in ms. It can move backwards, so only short differences are meaningful. */
  now(): number;
  /**
   * Runs `action` once after `ms` milliseconds, or in the next timer phase for 0.
   *
   * The timer keeps the process alive unless `background` is set. Delays above the runtime's limit (2^31 - 1 ms in
   * Node.js) are split, so any value up to 2^53 is safe.
   *
   * `isPoll` marks a recurring check that has no effect on a quiet queue, so a simulation may postpone it.
   */
  after(ms: number, action: () => void, options?: { readonly background?: boolean; readonly isPoll?: boolean }): Timer;
}

/**
 * Receives log messages. A message includes the text of `fields.error`, for loggers that ignore the fields. That field
 * is a copy of the error, without attached objects such as a request.
 */
export interface Logger {
  debug(message: string, fields?: Record<string, unknown>): void;
  info(message: string, fields?: Record<string, unknown>): void;
  warn(message: string, fields?: Record<string, unknown>): void;
  error(message: string, fields?: Record<string, unknown>): void;
}

/** The runtime dependencies that an engine provides to its users. */
export interface Ports {
  readonly clock: Clock;
  /** A number from 0 (inclusive) to 1 (exclusive). */
  random(): number;
  /** Runs `action` at the end of the current tick, before timers and I/O, like `process.nextTick`. */
  soon(action: () => void): void;
  /** Runs `action` after pending I/O, like `setImmediate`. */
  later(action: () => void): void;
  readonly logger: Logger;
  /** Makes the process exit with a non-zero code when it ends, after a fatal error that nobody handles. */
  readonly markFailed?: () => void;
  /**
   * The default worker polling interval in ms, unless `heartbeatInterval` is set. Default 1 s. Intended for
   * simulations.
   */
  readonly beatMs?: number;
  /** Identifies this process in `owner` fields and logs: `host:pid:boot`, unique per process start. */
  readonly processName: string;
}
