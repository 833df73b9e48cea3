/**
 * The keys of a job that uses steps (docs/protocol/steps.md).
 *
 * `job:<id>:steps` holds the journal and the buffered messages, and `job:<id>:sent` the keys of recent messages. They
 * count only while the job hash has the field `steps`, so a reused ID never replays what an older client left behind.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { dependenciesKey, sentKey, stepsKey } from "../../store/keys.ts";

/** Values of the field `steps`. While the job is suspended, the value is its fencing token instead. */
export const ONLY_MESSAGES = "messages";
export const STARTED = "started";

/** Maximum buffered messages per job, and their bytes. */
export const MESSAGES_MAX = 1000;
export const MESSAGE_BYTES_MAX = 16777216;

/** Whether the job's handler has recorded a step. */
export function hasStarted(steps: Bytes | false): boolean {
  return steps !== false && steps !== ONLY_MESSAGES;
}

/** Whether a job that is scheduled or pending got there by suspending at a step. */
export function isSuspended(steps: Bytes | false, attempts: Bytes | false): boolean {
  return steps !== false && steps === attempts;
}

/** Whether a waiting job continues after a step. @cold */
export function resumesSteps(s: Server, row: Bytes, attempts: Bytes | false): boolean {
  return isSuspended(s.call("HGET", row, "steps"), attempts);
}

/** Parses a counter of the journal; 0 if it is absent or invalid. */
export function counterIn(s: Server, field: Bytes | false): number {
  return field !== false && s.int(field, 0, NUMBER_MAX) ? s.num(field) : 0;
}

/**
 * Prepares a job's first use of the journal. Deletion looks for further keys only if a job has a child count, so the
 * job gets one, and other jobs need no check.
 *
 * @cold
 */
export function createJournal(s: Server, row: Bytes): void {
  s.call("DEL", stepsKey(row), sentKey(row));
  if (s.call("EXISTS", dependenciesKey(row)) === 0) s.call("SET", dependenciesKey(row), 0);
}

/**
 * Records that the job's pending sleeps now end at `due`, because an operator promoted or rescheduled it.
 *
 * @cold
 */
export function moveSleeps(s: Server, row: Bytes, due: number): void {
  s.call("HDEL", stepsKey(row), "due");
  s.call("HSET", stepsKey(row), "due", due);
}

/**
 * Records a manual retry from `state`. The next run discards the failures, or everything after a completion.
 *
 * @cold
 */
export function noteRetry(s: Server, row: Bytes, state: Bytes): void {
  s.call("HSET", stepsKey(row), "retry", state);
  s.call("HSET", row, "steps", STARTED, "suspended", "1");
}
