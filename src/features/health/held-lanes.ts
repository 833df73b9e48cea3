/** Finds the ordered lanes that dead jobs hold. The server lists first those in which it has seen jobs wait. */

import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";
import { heldLanesKey, laneKey } from "../../transition/store/keys.ts";
import { numberReply } from "../command/command-reply.ts";
import { readEach } from "../command/job-place.ts";
import { countDeadHeldLanes, DEAD_HELD_SCORES, readDeadHolder } from "../flow/lanes/held-lanes.ts";
import { commandText, counted, type Finding, QUOTED_NAMES_MAX, type QueueCheck, readEntries } from "./queue-check.ts";

/** How many lanes are examined. The others are only counted. */
const EXAMINED_MAX = 100;

/** How many of those are searched for a holder to name, because older workers leave stale entries for a moment. */
const SEARCHED_MAX = 10;

interface HeldLane {
  readonly lane: Bytes;
  readonly waiting: number;
}

export async function findHeldLanes(check: QueueCheck): Promise<Finding[]> {
  const { engine, keys } = check;
  if (!check.mayHaveHeldLanes) return [];
  const count = await countDeadHeldLanes(engine, keys.queue);
  if (count === 0) return [];
  const entries = await readEntries(check, { key: heldLanesKey(keys.base), count: EXAMINED_MAX }, DEAD_HELD_SCORES);
  const lanes = await readEach(entries, async ({ member }) => ({
    lane: member,
    waiting: numberReply(await engine.command(["ZCARD", laneKey(keys.base, member)])),
  }));
  lanes.sort((a, b) => b.waiting - a.waiting);
  const names = new Set(lanes.map(({ lane }) => textOf(lane)));
  for (const { lane } of lanes.slice(0, SEARCHED_MAX)) {
    const jobId = await readDeadHolder(engine, keys.queue, lane);
    if (jobId === undefined) continue;
    const all = count > 1 ? ` To retry every dead job, run ${commandText(check, "retry", "--all")}.` : "";
    const action = `Fix the cause and run ${commandText(check, "retry", jobId)}, or give that job up with ${commandText(check, "remove", jobId)}.`;
    const message = `${causeText(lanes, count)} ${action}${all}`;
    return [{ message, jobId, explains: ({ state, lane = "" }) => state === "pending" && names.has(lane) }];
  }
  return [];
}

function causeText(lanes: readonly HeldLane[], count: number): string {
  const named = lanes
    .slice(0, QUOTED_NAMES_MAX)
    .map(({ lane, waiting }) => `${quote(textOf(lane))} (${waiting} waiting)`);
  const more = count > named.length ? ` and ${count - named.length} more` : "";
  return `${count > 1 ? "Dead jobs hold" : "A dead job holds"} ${counted(count, "ordered lane")}: ${named.join(", ")}${more}.`;
}
