/**
 * Distinguishes finished children from children that were never stored.
 *
 * Both can lack a job hash while the parent lists them as pending, and storing a finished one would rerun it. Deleting
 * the hash and writing the signal are atomic, so delivering the signal list and rereading the parent resolves this.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { Jobs } from "../../command/job-commands.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { settleSignals } from "../relay/flow-delivery.ts";

/**
 * Delivers the signal list of each queue in which one of these jobs is in `state`, and returns the jobs' prior
 * states. Throws as {@link settleSignals} does.
 */
export async function flushFinished(
  engine: Engine,
  places: readonly JobPlace[],
  state: "absent" | "dead" = "absent",
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const queue of new Set(places.map(({ queueName }) => queueName))) {
    const ids = places.filter(({ queueName }) => queueName === queue).map(({ id }) => id);
    const states = await new Jobs(engine).getStates(queue, ids);
    for (const id of ids) found.set(id, states.get(id) ?? "absent");
    if (ids.some((id) => found.get(id) === state)) await settleSignals(engine, queue);
  }
  return found;
}
