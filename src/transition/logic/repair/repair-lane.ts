/**
 * Repairs a lane's settings, active count and ring membership (see the invariant in store/lanes/lane.ts).
 *
 * The count must equal the leased jobs plus scheduled jobs that block the lane. It is left unchanged if there are too
 * many leases to examine in one call.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { readFields } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { clearActiveCount, storedActiveCount, writeActiveCount } from "../../store/lanes/active-counts.ts";
import { laneDepth } from "../../store/lanes/lane-jobs.ts";
import { forgetLaneName } from "../../store/lanes/lane-scan.ts";
import {
  clearLaneLimit,
  clearLaneWeight,
  hasOwnOrder,
  isLanePaused,
  storedLaneLimit,
  storedLaneWeight,
  writeLaneLimit,
} from "../../store/lanes/lane-settings.ts";
import { eraseFromRing, joinRing, ringPlaces } from "../../store/lanes/ring.ts";
import { clearCooldown } from "../../store/limits/cooldowns.ts";
import { cooldownOf, countLeased } from "./evidence.ts";
import { REPAIRED, RIGHT } from "./repair-job.ts";

/** How many of the given jobs are scheduled and hold the lane. */
function countHolding(s: Server, base: Bytes, lane: Bytes, ids: Bytes[]): number {
  let count = 0;
  for (const id of ids) {
    if (s.branded(id)) {
      const [state, jobLane, held] = readFields(s, jobKey(base, id), ["state", "group", "held"]);
      if (state === "scheduled" && jobLane === lane && held !== false) count += 1;
    }
  }
  return count;
}

/** Restores an ordered lane's limit of 1. Returns the number of changes. */
function keepOrder(s: Server, base: Bytes, lane: Bytes, ordered: boolean, limit: Bytes | false): number {
  if (!ordered || limit === "1") return 0;
  // Deletes before writing, so that it works at `maxmemory`.
  clearLaneLimit(s, base, lane);
  writeLaneLimit(s, base, lane, "1");
  return 1;
}

/** Deletes malformed settings and returns the count. */
function dropSettings(s: Server, base: Bytes, lane: Bytes, limit: Bytes | false, weight: Bytes | false): number {
  let dropped = 0;
  if (limit !== false && !s.int(limit, 1, NUMBER_MAX)) dropped += clearLaneLimit(s, base, lane);
  if (weight !== false && !s.int(weight, 1, NUMBER_MAX)) dropped += clearLaneWeight(s, base, lane);
  return dropped;
}

/** Repairs one lane. `holders` are scheduled jobs that may block it. */
export function repairLane(s: Server, base: Bytes, lane: Bytes, holders: Bytes[]): number {
  if (!s.name(lane)) return forgetLaneName(s, base, lane) > 0 ? REPAIRED : RIGHT;
  const limit = storedLaneLimit(s, base, lane);
  const weight = storedLaneWeight(s, base, lane);
  const stored = storedActiveCount(s, base, lane);
  const waits = laneDepth(s, base, lane) > 0 && !isLanePaused(s, base, lane);
  const places = ringPlaces(s, base, lane);
  const leased = countLeased(s, base, lane);
  const recorded = stored !== false && s.int(stored, 1, NUMBER_MAX) ? s.num(stored) : 0;
  const active = leased < 0 ? recorded : leased + countHolding(s, base, lane, holders);
  const ordered = hasOwnOrder(s, base, lane);
  const ceiling: Bytes | false = ordered ? "1" : limit;
  const isFull = ceiling !== false && s.int(ceiling, 1, NUMBER_MAX) && active >= s.num(ceiling);
  const rest = cooldownOf(s, base, lane);
  const wanted = waits && !isFull && rest !== 1 ? 1 : 0;
  let changes = dropSettings(s, base, lane, limit, weight);
  // A lane without a rate limit cannot be in cooldown.
  if (rest === 2) changes += clearCooldown(s, base, lane);
  changes += keepOrder(s, base, lane, ordered, limit);
  // Remove first, which works at `maxmemory`. The lane then rejoins at the tail.
  if (places !== wanted) changes += 1 + eraseFromRing(s, base, lane);
  if (stored !== false && active === 0) changes += clearActiveCount(s, base, lane);
  if (active > 0 && active !== recorded) {
    writeActiveCount(s, base, lane, active);
    changes += 1;
  }
  if (places !== wanted && wanted === 1) joinRing(s, base, lane);
  return changes > 0 ? REPAIRED : RIGHT;
}
