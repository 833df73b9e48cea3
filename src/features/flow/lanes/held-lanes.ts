/**
 * Reads and repairs the lanes that suspended or dead jobs hold.
 *
 * A worker of an earlier release resumes or deletes a holder without opening its lane. A worker that stops just after
 * suspending a job leaves the jobs that it waits for unable to pass.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { heldLanesKey, laneKey } from "../../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply } from "../../command/command-reply.ts";
import { readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { decodeFeditLane } from "../../command/reply/flow/fedit.generated.ts";
import { type FlowStep, sendSteps } from "../commands/flow-steps.ts";
import { holdKey, markAwaited } from "./awaited-jobs.ts";

/** Holders examined per lane. A lane has several only if awaited jobs are suspended in turn. */
const HOLDERS_MAX = 100;

/** The key that lists a queue's held lanes. */
export function heldLanesOf(queue: string): Bytes {
  return heldLanesKey(new QueueKeys(queue).base);
}

/** The scores there of the lanes that dead jobs hold. */
export const DEAD_HELD_SCORES = ["-inf", "-1"] as const;

/** Counts the ordered lanes that dead jobs hold. */
export async function countDeadHeldLanes(engine: Engine, queue: string): Promise<number> {
  return numberReply(await engine.command(["ZCOUNT", heldLanesOf(queue), ...DEAD_HELD_SCORES]));
}

/** Reads the jobs that are recorded as holding a lane. */
export async function readHolders(engine: Engine, queue: string, lane: Bytes): Promise<string[]> {
  const range = ["0", "0", "LIMIT", "0", String(HOLDERS_MAX)];
  return listOf(await engine.command(["ZRANGEBYSCORE", holdKey(queue, lane), ...range])).map((id) => bytesReply(id));
}

/** Returns the ID of the oldest dead job that holds a lane, if there is one. */
export async function readDeadHolder(engine: Engine, queueName: string, lane: Bytes): Promise<string | undefined> {
  for (const id of await readHolders(engine, queueName, lane)) {
    const [state, holdsLane] = await readFields(engine, { id, queueName }, "state", "holds_lane");
    if (state === "dead" && holdsLane !== undefined) return id;
  }
  return undefined;
}

/** Opens the lanes whose holders have moved on, and lets awaited jobs pass in the others. Returns the jobs examined. */
export async function repairHolds(engine: Engine, queueName: string, lanes: readonly Bytes[]): Promise<number> {
  if (lanes.length === 0) return 0;
  const steps = lanes.map((lane): FlowStep => ["lane", lane]);
  const replies = await sendSteps(engine, { command: "FEDIT", queue: queueName }, steps);
  const { base } = new QueueKeys(queueName);
  const counts = await readEach(
    lanes.filter((_, at) => decodeFeditLane(replies[at])),
    async (lane) => {
      // Every lane in a deadlock has a waiting job.
      if (numberReply(await engine.command(["ZCARD", laneKey(base, lane)])) === 0) return 0;
      let count = 0;
      for (const id of await readHolders(engine, queueName, lane)) {
        count += 1 + (await markAwaited(engine, { id, queueName }, { id, queueName }));
      }
      return count;
    },
  );
  return counts.reduce((sum, count) => sum + count, 0);
}
