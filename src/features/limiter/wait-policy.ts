/** How long a call waits in place, and where its job joins the line if it is refused. */

import type { SlotNeed } from "../permits/limiter-host.ts";
import type { Permit, PermitRequest } from "./permit.ts";

/** From this level on, a job has been restarted after a call. Each further restart multiplies its wait. */
export const REPEATED_LEVEL = 2;
const LEVEL_MAX = 8;
const WAIT_GROWTH = 4;
const LONG_WAIT_MS_MIN = 1000;
const LONG_WAIT_MS_MAX = 3_600_000;

/** What a call's job had done before it. */
export interface History {
  readonly rank: PermitRequest["rank"];
  /** Whether it is still started work once it has left its worker, and so goes first in a line. */
  readonly staysStarted: boolean;
  /** Whether a restart would repeat a call. */
  readonly repeats: boolean;
  readonly slotNeed: SlotNeed;
}

/** The level with which a refused job joins its line. */
export function nextLevel({ repeats, staysStarted }: History, level: number): number {
  if (repeats) return Math.min(Math.max(level, 1) + 1, LEVEL_MAX);
  return staysStarted ? Math.max(level, 1) : 0;
}

/** How long a call waits in place. Without the longer waits, a job whose calls never fit would restart forever. */
export function waitOf(
  { source }: Permit,
  rank: PermitRequest["rank"],
  history: History,
  level: number,
): Pick<PermitRequest, "waitMs" | "isPatient"> {
  if (rank !== "started") {
    return { waitMs: rank === "new" && source.settings.hasMaxWait ? source.settings.waitMs : 0, isPatient: false };
  }
  const waitMs = history.repeats ? source.settings.repeatWaitMs : source.settings.waitMs;
  if (!history.repeats || level < REPEATED_LEVEL) return { waitMs, isPatient: false };
  const longMs = Math.min(LONG_WAIT_MS_MAX, Math.max(waitMs, LONG_WAIT_MS_MIN) * WAIT_GROWTH ** (level - 1));
  // Two jobs that hold each other's permits must not give up at the same moment.
  return { waitMs: Math.floor(longMs * (1 - source.engine.ports.random() / 4)), isPatient: true };
}
