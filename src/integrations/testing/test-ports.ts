/**
 * Test ports: a virtual clock, seeded randomness and a recording logger. With the embedded engine, runs with the same
 * seed are identical.
 */

import type { Logger, Ports } from "../../core/engine/ports.ts";
import { ownLogger } from "../../core/support/guarded-logger.ts";
import { loggedFields } from "../../core/support/log-message.ts";
import type { ExactTime } from "../../core/support/time-values.ts";
import { VirtualClock } from "./virtual-clock.ts";

/** Maximum recorded log lines. The oldest are dropped first. */
export const LOG_LINES_MAX = 10_000;

export interface LogLine {
  readonly level: keyof Logger;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** A logger that records the latest {@link LOG_LINES_MAX} lines. */
export class RecordingLogger implements Logger {
  readonly lines: LogLine[] = [];

  constructor() {
    ownLogger(this);
  }

  debug(message: string, fields: Record<string, unknown> = {}): void {
    this.#keep({ level: "debug", message, fields });
  }

  info(message: string, fields: Record<string, unknown> = {}): void {
    this.#keep({ level: "info", message, fields });
  }

  warn(message: string, fields: Record<string, unknown> = {}): void {
    this.#keep({ level: "warn", message, fields });
  }

  error(message: string, fields: Record<string, unknown> = {}): void {
    this.#keep({ level: "error", message, fields });
  }

  /** The messages of one level, oldest first. */
  messages(level: keyof Logger): string[] {
    return this.lines.filter((line) => line.level === level).map((line) => line.message);
  }

  #keep(line: LogLine): void {
    if (this.lines.length === LOG_LINES_MAX) this.lines.shift();
    this.lines.push({ ...line, fields: loggedFields(line.fields) });
  }
}

/** {@link Ports} that a test can inspect and control. */
export interface TestPorts extends Ports {
  readonly clock: VirtualClock;
  readonly logger: RecordingLogger;
}

export interface TestPortsOptions {
  /** The integer random seed; 1 by default. */
  readonly seed?: number;
  /** The clock's start time, or its Unix ms. */
  readonly now?: number | ExactTime;
  /** A clock to share between simulated processes. Overrides `now`. */
  readonly clock?: VirtualClock;
  /** The default worker heartbeat interval in ms; the production value if omitted. See {@link Ports.beatMs}. */
  readonly beatMs?: number;
  /** The name of the process; `test:1:<seed>` by default. */
  readonly processName?: string;
}

/** Creates isolated ports for a test or a simulated process. */
export function createTestPorts(options: TestPortsOptions = {}): TestPorts {
  const { seed = 1 } = options;
  const clock = options.clock ?? new VirtualClock(options.now === undefined ? {} : { now: options.now });
  return {
    clock,
    logger: new RecordingLogger(),
    random: createRandom(seed),
    soon: (action) => void Promise.resolve().then(action),
    later: (action) => clock.later(action),
    ...(options.beatMs === undefined ? {} : { beatMs: options.beatMs }),
    processName: options.processName ?? `test:1:${seed}`,
  };
}

/**
 * Creates a seeded generator of numbers in [0, 1): a golden-ratio counter mixed by two multiplications. Not
 * cryptographically secure.
 */
export function createRandom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x9e37_79b9) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 16), 0x85eb_ca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
    return ((mixed ^ (mixed >>> 16)) >>> 0) / 0x1_0000_0000;
  };
}
