/**
 * Reads why a lane's next job must stay in place (transition/store/limits/stopped-lanes.ts). The lane's cooldown then
 * only says when a claim looks again, and not how long the job waits.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { backoffKey, laneKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { readFields } from "../command/job-place.ts";
import type { LaneCounts } from "../command/lane-commands.ts";
import type { QueueKeys } from "../command/queue-keys.ts";

/** What holds a lane's next job: a halt, or the rate of that job's name until a server time. */
export type LaneStop =
  { readonly cause: "halt" } | { readonly cause: "rate"; readonly name: string; readonly until: number };

/** Returns why the last claim stopped at a lane's next job, if it did. */
export async function readLaneStop(
  engine: Engine,
  { base, queue }: QueueKeys,
  { lane, rateLimitedMs }: LaneCounts,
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
