/** Warns of names that may be mistyped. Scripts set up queues and lanes before their first job, so that is no error. */

import type { Engine } from "../../core/engine/engine.ts";
import { nearestName } from "../../core/support/option-check.ts";
import { readQueueNames } from "../../features/command/queue-names.ts";
import type { Lane } from "../../features/lane/lane.ts";
import { unusedLaneWarnings } from "../../features/queue/change-warnings.ts";
import { quote } from "../../protocol/quote.ts";
import type { Host } from "../host.ts";
import { printWarning } from "../terminal/host-logger.ts";

/** Warns of each unregistered queue that has nearly the name of a registered one. Scans no keys, and never rejects. */
export async function warnOfSimilarQueues(host: Host, engine: Engine, queues: readonly string[] = []): Promise<void> {
  if (queues.length === 0) return;
  const known = await readQueueNames(engine, { scan: "never" }).catch((): string[] => []);
  for (const queue of queues) {
    const nearest = known.includes(queue) ? undefined : nearestName(queue, known);
    if (nearest !== undefined)
      printWarning(host, `${quote(queue)} is not a known queue: did you mean ${quote(nearest)}?`);
  }
}

/** Call it before changing the lane. Never rejects, so a user who may not read the lane can still change it. */
export async function warnOfUnusedLane(host: Host, lane: Lane): Promise<void> {
  printWarning(host, ...(await unusedLaneWarnings(lane)));
}
