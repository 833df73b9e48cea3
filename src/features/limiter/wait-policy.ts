/** How long a call waits in place, and where its job joins the line if it is refused. */

import type { SlotNeed } from "../permits/limiter-host.ts";
import type { Permit, PermitRequest } from "./permit.ts";

/** From this level on, a job has been restarted after a call. Each further restart multiplies its wait. */
export const REPEATED_LEVEL = 2;
const LEVEL_MAX = 8;
/** Under a concurrency limit, each restart multiplies the wait by this, so that the job finishes. */
const WAIT_GROWTH = 4;
const LONG_WAIT_MS_MIN = 1000;
/** The wait stops growing at an hour. */
const LONG_WAIT_MS_MAX = 3_600_000;

/** What a call is entitled to, because of what its job has done so far. */
export interface Standing {
  readonly rank: PermitRequest["rank"];
  /**
   * Whether it is started work, which also goes first in a line. A call can have the rank `started` without that, while
   * other calls keep its job from joining the line.
   */
  readonly isStartedWork: boolean;
  /** Whether a restart would repeat a call. */
  readonly wouldRepeatCalls: boolean;
  readonly slotNeed: SlotNeed;
}

/** The level with which a refused job joins its line: 0 like a new job, 1 as started work, and 1 more per repeat. */
export function nextLevel({ wouldRepeatCalls, isStartedWork }: Standing, level: number): number {
  if (wouldRepeatCalls) return Math.min(Math.max(level, 1) + 1, LEVEL_MAX);
  return isStartedWork ? Math.max(level, 1) : 0;
}

/**
 * How long a call waits in place.
 *
 * Take a job with two calls under a limit of one a minute. Its second call is refused after 10 s, and the restart
 * spends the next permit on the first call again. It would never finish, so a restarted job is patient: it waits for as
 * long as a rate limit requires, and longer for a concurrency limit after each restart.
 */
export function waitOf(
  { source }: Permit,
  rank: PermitRequest["rank"],
  standing: Standing,
  level: number,
): Pick<PermitRequest, "waitMs" | "isPatient"> {
  if (rank !== "started") {
    // An offered job has waited in its queue already. If it is refused, it goes back to the front of the line.
    return { waitMs: rank === "new" && source.settings.hasMaxWait ? source.settings.waitMs : 0, isPatient: false };
  }
  const waitMs = standing.wouldRepeatCalls ? source.settings.repeatWaitMs : source.settings.waitMs;
  if (!standing.wouldRepeatCalls || level < REPEATED_LEVEL) return { waitMs, isPatient: false };
  const longMs = Math.min(LONG_WAIT_MS_MAX, Math.max(waitMs, LONG_WAIT_MS_MIN) * WAIT_GROWTH ** (level - 1));
  // Two jobs that hold each other's permits must not give up at the same moment.
  return { waitMs: Math.floor(longMs * (1 - source.engine.ports.random() / 4)), isPatient: true };
}
