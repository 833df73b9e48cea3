/** Converts between Temporal's local times and those of schedules, which are numbers that represent them as UTC. */

import { EchoMQError } from "../../../protocol/errors.ts";

/** The date and time that a local time stands for. */
export function plainTime(localMs: number): Temporal.PlainDateTime {
  return Temporal.Instant.fromEpochMilliseconds(localMs).toZonedDateTimeISO("UTC").toPlainDateTime();
}

/** The reverse of {@link plainTime}. */
export function localMsOf(time: Temporal.PlainDateTime): number {
  return time.toZonedDateTime("UTC").epochMilliseconds;
}

/**
 * Throws `unsupported` where there is no Temporal, as in Safari 26. A worker then reports the one scheduler that it
 * cannot read, and fires the others.
 */
export function assertTemporal(subject: string): void {
  if (globalThis.Temporal !== undefined) return;
  const advice = "Use a runtime that has it, or load a polyfill that defines the global.";
  throw new EchoMQError("unsupported", `${subject} needs Temporal, which this runtime lacks. ${advice}`);
}
