/**
 * Validates retention options and encodes them as command arguments (docs/protocol/retention.md).
 *
 * `TURN` does not read job options, so the worker sends them. Precedence: the job, `defaultJobOptions`, the worker,
 * then the queue's `meta` (completed jobs only).
 */

import type { Engine } from "../../core/engine/engine.ts";
import { assertOwnWire } from "../../core/engine/shared-mode.ts";
import { MS_MAX } from "../../core/support/defaults.ts";
import { assertUnit, type DurationWithUnit, durationWithin, lacksUnit } from "../../core/support/duration.ts";
import { durationText } from "../../core/support/duration-text.ts";
import { assertKnownOptions, assertWhole, invalidOption } from "../../core/support/option-check.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { DEAD_KEPT_BY_CHOICE, DEAD_KEPT_DEFAULT, KEEP_ALL } from "../../protocol/shared-values.ts";

/**
 * Which finished jobs to keep: none (`true`), all (`false`), the newest N, or `{ count, age }`. The count applies to
 * the whole queue, but spares the jobs that `false` or an age keeps. The age needs a unit, as in `"1d"`.
 */
export type Retention = boolean | number | { readonly count?: number; readonly age?: DurationWithUnit };

/** A {@link Retention} in a job's stored options, where the age is in ms. */
export type StoredRetention = Retention | { readonly count?: number; readonly age: number };

/** A checked {@link Retention}. */
export interface Keep {
  /** The number of jobs to keep, from 0 to {@link KEEP_ALL}. */
  readonly count: number;
  /** The maximum age in ms; 0 for no limit. */
  readonly ms: number;
  /** Set if nobody chose this count, so that it spares recent failures and those with a larger one. */
  readonly isDefault?: true;
}

/** The default dead job retention. */
export const DEAD_KEEP_DEFAULT: Keep = { count: DEAD_KEPT_DEFAULT, ms: 0, isDefault: true };

const TABLE_KNOWN = ["count", "age"];
const TABLE_FOREIGN = { limit: "remove it: each finished job deletes at most ten excess jobs" };

/**
 * Validates a retention option, passing `undefined` through.
 *
 * @param option the option name, for the message.
 * @throws EchoMQError `invalid_option`, `unknown_option`.
 */
export function checkedRetention(value: Retention | undefined, option: string): Keep | undefined {
  if (value === undefined) return undefined;
  if (typeof value === "boolean") return { count: value ? 0 : KEEP_ALL, ms: 0 };
  if (typeof value === "number") {
    assertWhole(value, option, { min: 0, max: KEEP_ALL });
    return { count: value, ms: 0 };
  }
  if (typeof value !== "object" || value === null) {
    throw invalidOption(option, "true, false, a number of jobs or { count, age }", value);
  }
  assertKnownOptions(value, { owner: option, known: TABLE_KNOWN, foreign: TABLE_FOREIGN });
  if (value.count === undefined && value.age === undefined) {
    const message = `${option} needs count or age: set one, or use false to keep all jobs`;
    throw new EchoMQError("invalid_option", message, { details: { option, value } });
  }
  const { count = KEEP_ALL, age } = value;
  assertWhole(count, `${option}.count`, { min: 0, max: KEEP_ALL });
  if (age === undefined) return { count, ms: 0 };
  const ms = durationWithin(age, `${option}.age`, { min: 1, max: MS_MAX });
  assertUnit(age, `${option}.age`);
  return { count, ms };
}

/** Returns a stored retention in the form that a caller must pass. */
export function restoredRetention(stored: StoredRetention | undefined): Retention | undefined {
  if (typeof stored !== "object" || !lacksUnit(stored?.age)) return stored as Retention | undefined;
  return { ...stored, age: durationText(Number(stored.age)) };
}

/** The retention options. */
export interface RetentionOptions {
  readonly removeOnComplete?: Retention;
  readonly removeOnFail?: Retention;
}

/**
 * In shared mode, allows only `removeOnComplete: true` and `removeOnFail: false`, because protocol 3 clients have no
 * retention.
 *
 * @throws EchoMQError `shared_mode`.
 */
export function assertKeptByAll(
  engine: Pick<Engine, "wireVersion">,
  { removeOnComplete = true, removeOnFail = false }: RetentionOptions,
): void {
  if (removeOnComplete !== true || removeOnFail !== false) assertOwnWire(engine, "removeOnComplete and removeOnFail");
}

/** Returns the shortest equivalent {@link Retention}, for storage. */
export function storedRetention({ count, ms }: Keep): StoredRetention {
  if (ms > 0) return count === KEEP_ALL ? { age: ms } : { count, age: ms };
  if (count === 0) return true;
  return count === KEEP_ALL ? false : count;
}

/** Retention settings for finished jobs. */
export interface TermsSource {
  /** Completed job retention. Default: the setting in `meta`, otherwise keep none. */
  readonly completed?: Keep | undefined;
  /** Dead job retention. Default: keep all. */
  readonly dead?: Keep | undefined;
  /** How long to keep the outcome, in ms. Default 0: only for callers already waiting. */
  readonly resultMs?: number | undefined;
}

/** A {@link TermsSource} pre-encoded as `TURN` arguments, for cheap comparison. */
export class RetentionPolicy {
  /** keep_n, keep_ms, dead_n, dead_ms, result_ms. */
  readonly args: readonly Bytes[];
  /** The joined arguments, for equality checks. */
  readonly key: string;
  /** Whether completed jobs get the default treatment. */
  readonly isPlain: boolean;
  /** The count of completed jobs to keep, if it is all that a completion needs. */
  readonly onlyCount: Bytes | undefined;

  constructor({ completed, dead, resultMs = 0 }: TermsSource) {
    const done = completed === undefined ? ["", "0"] : keepArguments(completed);
    this.args = [...done, ...keepDeadArguments(dead ?? { count: KEEP_ALL, ms: 0 }), String(resultMs)];
    this.key = this.args.join();
    this.isPlain = completed === undefined && resultMs === 0;
    this.onlyCount = completed?.ms === 0 && resultMs === 0 ? done[0] : undefined;
  }
}

/** Encodes the retention count and age. */
export function keepArguments({ count, ms }: Keep): Bytes[] {
  return [String(count), String(ms)];
}

/** Encodes the retention of dead jobs. The protocol reserves a value for a chosen count that equals the default. */
export function keepDeadArguments({ count, ms, isDefault }: Keep): Bytes[] {
  return keepArguments({ count: count === DEAD_KEPT_DEFAULT && !isDefault ? DEAD_KEPT_BY_CHOICE : count, ms });
}
