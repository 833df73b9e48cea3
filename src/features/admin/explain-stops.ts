/** Reads whether a halt or the rate of a job name holds a ready job in place (transition/store/limits/). */

import type { Engine } from "../../core/engine/engine.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { backoffKey, haltsKey, laneKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { type JobPlace, readFields } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { isEnding, readMarks } from "../job/job-marks.ts";
import type { LaneStatus } from "../lane/lane-status.ts";

/** What holds a lane's next job: a halt, or the rate of that job's name until a server time. */
export type LaneStop =
  | { readonly cause: "halt" }
  | { readonly cause: "rate"; readonly name: string; readonly until: number };

/** Whether a halt covers a job at the server time `now`. */
export async function readIsHalted(engine: Engine, job: JobPlace, now: number): Promise<boolean> {
  const key = haltsKey(new QueueKeys(job.queueName).base);
  const halts = listOf(await engine.command(["ZRANGEBYSCORE", key, String(now + 1), "+inf"]));
  if (halts.length === 0) return false;
  const marks = await readMarks(engine, job, "group", "tags");
  if (isEnding(marks)) return false;
  const tags = marks.tags?.split("\0") ?? [];
  return halts.some((halt) => {
    const [, lane, tag = ""] = bytesReply(halt).split("\0");
    return (lane === "" || lane === marks.group) && (tag === "" || tags.includes(tag));
  });
}

/** Returns why the last claim stopped at a lane's next job, if it did. */
export async function readLaneStop(
  engine: Engine,
  { base, queue }: QueueKeys,
  { lane, rateLimitedMs }: LaneStatus,
  now: number,
): Promise<LaneStop | undefined> {
  const cause = rateLimitedMs === 0 ? null : await engine.command(["ZSCORE", backoffKey(base), bytesOf(lane)]);
  if (cause === null || Number(cause) > 0) return undefined;
  if (Number(cause) === 0) return { cause: "halt" };
  const [next] = listOf(await engine.command(["ZRANGE", laneKey(base, bytesOf(lane)), "0", "0"]));
  if (next === undefined) return undefined;
  const [name] = await readFields(engine, { id: bytesReply(next), queueName: queue }, "name");
  return {
    cause: "rate",
    name: name === undefined ? NAME_DEFAULT : textOf(name),
    until: Math.max(now, -Number(cause)),
  };
}
