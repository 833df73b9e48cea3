/** Describes the end of a step's function for the channel `emq:step:end`, from what the journal already holds. */

import { isServerTrouble } from "../../../core/support/server-trouble.ts";
import { waitMs } from "../../retry/retry-after.ts";
import type { RunRequest } from "../contract/step-request.ts";
import type { StepJournal } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import type { StepEnd } from "../journal/step-times.ts";
import { retryTimesOf } from "../repair/operator-changes.ts";
import type { FunctionEnding } from "../state/step-call.ts";
import type { RunningStep } from "./running-step.ts";

/** For how long limits have held a step back since it was due, if they did so `until` that server time. */
export function heldMsOf(entry: StepEntry, journal: StepJournal, until: number): number {
  const { startedAt, failures, snoozedTo = 0, rateLimit, aborted } = entry;
  const { finishedAt = 0, backoffMs = 0 } = failures?.at(-1) ?? {};
  const earlierEnds = [finishedAt + backoffMs, snoozedTo, rateLimit?.until ?? 0, aborted?.at ?? 0];
  return Math.max(0, until - Math.max(startedAt, ...earlierEnds, ...retryTimesOf(journal)));
}

type EndedCall = Readonly<{
  request: RunRequest;
  step: RunningStep;
  ending: FunctionEnding;
  heldMs: number;
  now: number;
}>;

/** Describes a call that has just ended, at the server time `now`. `heldMs` is its wait before it started. */
export function endOf({ request, step, ending, heldMs, now }: EndedCall): StepEnd | undefined {
  // The step of `step.onFailure` has no function of the user's, only an undo.
  if (request.isHook === true && !step.isUndo) return undefined;
  const { workMs, waitedMs } = step.waits.totals;
  const end = { isUndo: step.isUndo, workMs, waitMs: heldMs + waitedMs };
  if ("value" in ending) return { ...end, outcome: "completed" };
  // After a lost lease or a requeue, the entry stays as it was, so the next call finds the same wait again.
  const unstored = heldMs > 0 ? { ...end, waitMs: 0 } : end;
  if (step.wasAborted) return { ...(step.stopReason?.code === "lease_lost" ? unstored : end), outcome: "aborted" };
  const { control } = ending;
  if (control === undefined) return { ...end, outcome: isServerTrouble(ending.error) ? "postponed" : "failed" };
  if (control.kind === "unrecoverable") return { ...end, outcome: "failed" };
  if (control.kind === "giveBack") return { ...unstored, outcome: "postponed" };
  // Nobody knows yet when a limiter will have a permit, so the message that ends this wait reports all of it.
  if (control.kind === "delay" && control.permit !== undefined) return { ...end, outcome: "postponed", waitMs: 0 };
  const isRateLimit = control.kind !== "delayUntil" && (control.kind !== "delay" || control.source === "header");
  return { ...end, outcome: "postponed", waitMs: end.waitMs + (isRateLimit ? waitMs(control, now) : 0) };
}
