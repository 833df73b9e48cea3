/**
 * Finds the job that holds an ordered lane. The lane stores only a count, so this looks among the jobs that run, are
 * blocked or retry, and that are due first or last. Those that wait for a message without a timeout are due last.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { jobKey, laneKey, retryIndexKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import type { LaneCounts } from "../command/lane-commands.ts";
import type { QueueKeys } from "../command/queue-keys.ts";

/** How many jobs are examined in each of the five places, and how many at once. */
const JOBS_MAX = 500;
const JOBS_AT_ONCE = 100;

/**
 * Returns a function that finds a lane's holder, if it is in these places. Its calls, one at a time, share one search.
 *
 * @param scheduledMax how many jobs are examined at each end of the schedule.
 */
export function laneHolderSearch(
  engine: Engine,
  keys: QueueKeys,
  scheduledMax = JOBS_MAX,
): (counts: LaneCounts) => Promise<string | undefined> {
  const range = async (key: Bytes, from: number, count: number) =>
    listOf(await engine.command(["ZRANGE", key, `${from}`, `${from + count - 1}`])).map((id) => bytesReply(id));
  const readCandidates = async () => {
    const places = await Promise.all([
      range(keys.active, 0, JOBS_MAX),
      range(keys.blocked, 0, JOBS_MAX),
      range(retryIndexKey(keys.base), -JOBS_MAX, JOBS_MAX),
      range(keys.schedule, 0, scheduledMax),
      range(keys.schedule, -scheduledMax, scheduledMax),
    ]);
    return [...new Set(places.flat())];
  };
  const holders = new Map<unknown, string>();
  const examine = async (id: string) => {
    const [group, state, held] = listOf(
      await engine.command(["HMGET", jobKey(keys.base, id), "group", "state", "held"]),
    );
    if (!holders.has(group) && (state === "active" || held !== null)) holders.set(group, id);
  };
  let left: string[] | undefined;
  return async ({ lane, active }) => {
    const name = bytesOf(lane);
    if (active === 0) {
      // A delayed job stays first in its lane, and is not counted as active, until a worker comes to it.
      const [first] = await range(laneKey(keys.base, name), 0, 1);
      return first !== undefined && (await engine.command(["HGET", jobKey(keys.base, first), "due"])) !== null
        ? first
        : undefined;
    }
    left ??= await readCandidates();
    while (!holders.has(name) && left.length > 0) await Promise.all(left.splice(0, JOBS_AT_ONCE).map(examine));
    return holders.get(name);
  };
}
