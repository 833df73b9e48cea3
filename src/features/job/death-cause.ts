/** Why a job is dead. */

import type { Engine } from "../../core/engine/engine.ts";
import { beforeTimeout } from "../../core/support/timeout-after.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { causeInText, recordedDeath } from "../../transition/store/facts.ts";
import { type JobPlace, readFields } from "../command/job-place.ts";
import { MARK_FIELDS, marksOf, readMarks } from "./job-marks.ts";

export type DeathReason = "failed" | "crashed" | "cancelled" | "expired" | "deadline";

const FIELDS = [
  ...MARK_FIELDS,
  ..."death_cause finished_at failed_child last_error stalled attempts deferred".split(" "),
];

/** Decodes a job hash. Returns `undefined` unless the job is dead. */
export function deathReasonOf(row: ReadonlyMap<string, Bytes | undefined>): DeathReason | undefined {
  const { state, stopCause, cleanUp } = marksOf(row);
  if (state !== "dead") return undefined;
  if (stopCause !== undefined) return stopCause === "deadline" ? "deadline" : "cancelled";
  // A parent carries the error of the child that ended it.
  if ((row.get("failed_child") ?? "") !== "") return "failed";
  const recorded = recordedDeath(row.get("death_cause") ?? false, row.get("finished_at") ?? "");
  if (recorded !== "") return recorded as DeathReason;
  // A handler can throw the same words, so the counters must agree. A clean-up starts with a new crash count.
  const inText = causeInText(row.get("last_error") ?? "");
  if (inText === "crashed" && (row.get("stalled") ?? cleanUp) !== undefined) return inText;
  return inText === "expired" && Number(row.get("attempts")) <= Number(row.get("deferred") ?? 0) ? inText : "failed";
}

/** Like {@link deathReasonOf}, with one command. */
export async function readDeathReason(engine: Engine, job: JobPlace): Promise<DeathReason | undefined> {
  const values = await readFields(engine, job, ...FIELDS);
  return deathReasonOf(new Map(FIELDS.map((field, at) => [field, values[at]])));
}

/** How long the read may delay the news of the death. */
const READ_MS_MAX = 500;

/**
 * Tells a cancellation from a failure, which the outcome of a dead job does not. Never rejects. Of a job that is
 * deleted or cannot be read, only its outcome's `isRequested` is known.
 */
export async function wasCancelled(engine: Engine, job: JobPlace, isRequested = false): Promise<boolean> {
  const reading = readMarks(engine, job).catch(() => undefined);
  const marks = (await beforeTimeout(engine.ports.clock, reading, READ_MS_MAX)) ? await reading : undefined;
  if (marks?.state !== "dead") return isRequested;
  return marks.stopCause !== undefined && marks.stopCause !== "deadline";
}
