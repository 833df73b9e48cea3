/**
 * Interprets the server's reply to a settlement.
 *
 * A resent settlement may find the job gone or in another state. While the lease is valid, that means the first send
 * succeeded. After expiry, or on a first send, it means the job was lost.
 */

import type { Attempt } from "./attempt.ts";

/** The outcome of a settlement. `lost` means that it had no effect. */
export type Judgement =
  | { readonly kind: "completed" }
  | { readonly kind: "failed"; readonly outcome: "scheduled" | "dead" }
  /** Delayed or requeued. */
  | { readonly kind: "returned" }
  | { readonly kind: "lost"; readonly why: string };

/** The verdict of a completion whose job does not exist. */
export const JOB_GONE = "0";

const COMPLETED: Judgement = { kind: "completed" };

/**
 * Interprets a verdict, which is `undefined` on plain success.
 *
 * @param now the client time of the reply; only used with a verdict.
 */
export function judgeSettlement(attempt: Attempt, verdict: string | undefined, now: number): Judgement {
  const isOurOwn = attempt.wasSent && now < attempt.lease.until;
  // The server has requeued the job instead, so that its undos run before it dies.
  if (verdict === "clean_up") return { kind: "returned" };
  switch (attempt.op) {
    case "complete":
    case "completeWithResult":
      // A repeated completion finds the job gone or inactive.
      if (verdict === undefined || (isOurOwn && (verdict === JOB_GONE || isInactive(verdict)))) {
        return COMPLETED;
      }
      return lost(attempt, verdict);
    case "fail":
    case "mismatch":
      if (verdict === undefined || verdict === "dead") return failed(verdict === "dead");
      return isOurOwn ? failed(hasSpentAll(attempt)) : lost(attempt, verdict);
    case "kill":
      if (verdict === undefined || verdict === "dead" || isOurOwn) return failed(true);
      return lost(attempt, verdict);
    default:
      // The job was cancelled while its snooze or requeue was on its way.
      if (verdict === "dead") return failed(true);
      // A handler that snoozed after its lease expired has lost the job like any other.
      if (attempt.run.context !== undefined && !isOurOwn && verdict !== undefined && isNotHeld(verdict)) {
        return lost(attempt, verdict);
      }
      // Either way, this worker no longer has the lease.
      return { kind: "returned" };
  }
}

/** Whether a verdict says that the settlement's token is not the job's current one. */
export function isStale(verdict: string): boolean {
  return verdict.startsWith("EMQSTALE");
}

/** Whether a verdict says that the job is no longer active. */
function isInactive(verdict: string): boolean {
  return verdict.startsWith("EMQSTATE");
}

function isNotHeld(verdict: string): boolean {
  return verdict === JOB_GONE || isStale(verdict) || isInactive(verdict);
}

function failed(isDead: boolean): Judgement {
  return { kind: "failed", outcome: isDead ? "dead" : "scheduled" };
}

/** Whether this failure used the job's last attempt. */
export function hasSpentAll({ failureNumber, values }: Attempt): boolean {
  const [_delayMs, maxAttempts] = values;
  return failureNumber >= Number(maxAttempts);
}

function lost(attempt: Attempt, verdict: string): Judgement {
  const reason = verdict === JOB_GONE ? "the job no longer exists" : verdict;
  return { kind: "lost", why: attempt.wasSent ? `${reason}; an earlier acknowledgement may have succeeded` : reason };
}
