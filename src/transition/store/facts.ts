/**
 * Why a job was told to stop, why it died, and when its retries stop: the fields `cancel_cause`, `death_cause` and
 * `tries_until` (docs/protocol/history.md).
 *
 * Releases up to 0.12.0 record only a text, and neither write nor clear these fields. Each field therefore has a
 * stamp that ties it to what it describes. If the stamp does not match, {@link causeInText} reads the text instead.
 *
 * A *report* is the error that a dead job leaves for its parents and callers. It can start with a prefix that states
 * its cause. Processes of 0.13.0 would show that as text, so a report only gets one if its text would mislead.
 *
 * Nothing here calls the server, so clients use the same functions.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import {
  CALL_DEADLINE_REASON,
  CAUSE_MARK,
  CLEAN_UP_DECLARED,
  CLEAN_UP_FAILED_PREFIX,
  CRASHED_ERROR,
  DEADLINE_REASON,
  DISCARDED_PREFIX,
  EXPIRED_ERROR,
  NO_REASON,
  REMOVED_ERROR,
} from "../../protocol/shared-values.ts";

/** Releases up to 0.12.0 end a called job's error with this, a time in ISO form, and a parenthesis. */
const TRIES_LINE = "\n    at called job (tries stop ";

/** The length of that whole line. */
export const TRIES_LINE_BYTES = 56;

/**
 * The only reader of a stored text: returns the cause for which EchoMQ writes that text, or an empty string.
 * It serves jobs without a valid field, and reports without a prefix.
 *
 * @cold
 */
export function causeInText(text: Bytes): Bytes {
  if (text === DEADLINE_REASON) return "deadline";
  if (text === CALL_DEADLINE_REASON) return "call_deadline";
  if (text === NO_REASON) return "requested";
  if (text === EXPIRED_ERROR) return "expired";
  if (text === REMOVED_ERROR) return "removed";
  if (text.indexOf(DISCARDED_PREFIX) === 0) return "discarded";
  if (text === CRASHED_ERROR || text === `${CLEAN_UP_FAILED_PREFIX}${CRASHED_ERROR}`) return "crashed";
  if (hasTriesLine(text)) return "tries";
  const endsWithCrash = `${text}\0`.indexOf(`\nThe job ended because of: ${CRASHED_ERROR}\0`) >= 0;
  return endsWithCrash && text.indexOf(CLEAN_UP_FAILED_PREFIX) === 0 ? "crashed" : "";
}

/** The one case of {@link causeInText} that a limiter needs, so that its script does not link the others. @cold */
export function hasTriesLine(text: Bytes): boolean {
  // The Lua compiler needs a literal for `TRIES_LINE_BYTES`.
  return text.length >= TRIES_LINE_BYTES && text.slice(-56).indexOf(TRIES_LINE) === 0;
}

/** The prefix that states a cause. */
export function causePrefix(cause: Bytes): Bytes {
  return `${CAUSE_MARK}${cause.slice(0, 3)}`;
}

/** Returns a report's prefix, or an empty string. @cold */
export function prefixOf(report: Bytes): Bytes {
  return report.slice(0, 7) === CAUSE_MARK ? report.slice(0, 10) : "";
}

/** Returns a report without its prefix. @cold */
export function reportedError(report: Bytes): Bytes {
  return prefixOf(report) === "" ? report : report.slice(10);
}

/** Returns `crashed`, `removed`, `discarded` or `requested`, or `failed` for a report without such a cause. @cold */
export function reportedCause(report: Bytes): Bytes {
  const prefix = prefixOf(report);
  const inText = prefix === "" ? causeInText(report) : "";
  const causes: Bytes[] = ["crashed", "removed", "discarded", "requested"];
  for (const cause of causes) if (cause === inText || causePrefix(cause) === prefix) return cause;
  return "failed";
}

/** The value that a worker writes to `w:dying`, for an `error` or a `cancel`. Its stamp is the length of `dying`. */
export function dyingRecord(kind: Bytes, length: Bytes): Bytes {
  return `${kind} ${length}`;
}

/** Like {@link reportedCause}, for `dying`, its length and `w:dying`. The server's value is the whole report. @cold */
export function dyingCause(dying: Bytes, length: Bytes, record: Bytes): Bytes {
  if (record === dyingRecord("error", length)) return "failed";
  if (record === dyingRecord("cancel", length)) return dying === NO_REASON ? "requested" : "failed";
  return reportedCause(reportedError(record) === dying ? record : dying);
}

/** Whether a parent that gets this text as its child's error takes it for more than a failure. @cold */
export function misleadsParent(text: Bytes): boolean {
  const cause = reportedCause(text);
  return (cause !== "failed" && cause !== "requested") || prefixOf(text) !== "";
}

/** The error of a job that dies of a cancellation. The quotes keep both ends of the reason from matching. @cold */
export function stopError(reason: Bytes): Bytes {
  return misleadsParent(reason) ? `cancelled: "${reason}"` : reason;
}

/** Whether a job with this stop cause has run out of time. */
export function isDeadline(cause: Bytes): boolean {
  return cause === "deadline" || cause === "call_deadline";
}

/** The value of `cancel_cause`. Its stamp is the reason, so it holds again when a retry of a clean-up restores that. */
export function stopRecord(cause: Bytes, reason: Bytes): Bytes {
  return `${cause} ${reason}`;
}

/** Returns `requested`, `deadline` or `call_deadline` for the fields `cancel`, `cancel_cause` and `withdrawn`. @cold */
export function stopCauseOf(reason: Bytes, record: Bytes | false, withdrawn: Bytes | false): Bytes {
  const causes: Bytes[] = ["requested", "deadline", "call_deadline"];
  for (const cause of causes) if (record === stopRecord(cause, reason)) return cause;
  const inText = causeInText(reason);
  return isDeadline(inText) && withdrawn !== reason ? inText : "requested";
}

/** The value of `death_cause` for a job whose `finished_at` is `at`. The prefix of its report goes before it. */
export function deathRecord(cause: Bytes, at: Bytes): Bytes {
  return `${cause} ${at}`;
}

/** Returns `failed`, `crashed` or `expired` if the field `death_cause` is valid, or else an empty string. @cold */
export function recordedDeath(record: Bytes | false, finishedAt: Bytes): Bytes {
  const causes: Bytes[] = ["failed", "crashed", "expired"];
  const stamped = record === false ? "" : reportedError(record);
  for (const cause of causes) if (stamped === deathRecord(cause, finishedAt)) return cause;
  return "";
}

/** Returns a dead job's report for its fields `last_error`, `death_cause` and `finished_at`. @cold */
export function reportOf(error: Bytes, record: Bytes, finishedAt: Bytes): Bytes {
  const death = record.slice(10);
  const isValid = death === deathRecord("failed", finishedAt) || death === deathRecord("crashed", finishedAt);
  return isValid ? `${prefixOf(record)}${error}` : error;
}

/** The value of `tries_until` for a job's failure with this number. */
export function triesRecord(failures: Bytes, until: Bytes): Bytes {
  return `${failures} ${until}`;
}

/** Whether the field `tries_until` was written with the latest of a job's `failures`. @cold */
export function isTriesRecord(record: Bytes | false, failures: Bytes): boolean {
  return record !== false && record.indexOf(triesRecord(failures, "")) === 0;
}

/** Whether the field `clean_up` of a dead job says that its clean-up has failed, or was cut short. @inline */
export function isFailedCleanUp(cleanUp: Bytes | false): boolean {
  return cleanUp !== false && cleanUp !== "done";
}

/**
 * What the fields `state` and `clean_up` say of a job's undos: `none` are left, they are `due`, or they are only
 * `declared`, in which case a commit may have discarded them.
 *
 * @cold
 */
export function undosOf(state: Bytes | false, cleanUp: Bytes | false): Bytes {
  if (cleanUp === false || cleanUp === "done" || state === "completed") return "none";
  return cleanUp === CLEAN_UP_DECLARED && state !== "dead" ? "declared" : "due";
}
