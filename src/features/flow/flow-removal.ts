/**
 * Removes a flow from the top down.
 *
 * Parents go first, so that removing a child cannot start them. A shared child is removed with its last parent.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { FLOW_JOBS_MAX } from "../../core/support/defaults.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import { assertQueueName } from "../../protocol/key.ts";
import { findId } from "../command/id-lookup.ts";
import { Jobs } from "../command/job-commands.ts";
import { readChildren } from "./flow-children.ts";
import { deliverSignals } from "./flow-delivery.ts";
import { readParents, rowState } from "./flow-parents.ts";

/** Identifies a job in a flow. */
interface Place {
  readonly id: string;
  readonly queueName: string;
}

/** The result of removing a flow. */
export interface FlowRemoval {
  readonly removed: readonly Place[];
  /** Locked jobs. Their descendants stay as well. */
  readonly kept: readonly Place[];
}

/**
 * Removes a job and its unshared descendants, up to 10,000 jobs per call.
 *
 * @throws EchoMQError `invalid_id`, `invalid_queue`, `unknown_option`.
 */
export async function removeFlow(engine: Engine, place: Place): Promise<FlowRemoval> {
  assertKnownOptions(place, { owner: "removeFlow", known: ["id", "queueName"] });
  assertQueueName(place.queueName);
  return await removeLevels(engine, place, FLOW_JOBS_MAX);
}

/** Removes a job and all its descendants that no other job waits for. Returns what happened to the job itself. */
export async function removeWithDescendants(engine: Engine, place: Place): Promise<"ok" | "gone" | "locked"> {
  // Stopping early would let the remaining descendants run, and the caller could no longer find them.
  const { removed, kept } = await removeLevels(engine, place, Number.POSITIVE_INFINITY);
  if (removed.length > 0) return "ok";
  return kept.length > 0 ? "locked" : "gone";
}

async function removeLevels(engine: Engine, place: Place, removedMax: number): Promise<FlowRemoval> {
  const jobs = new Jobs(engine);
  const removed: Place[] = [];
  const kept: Place[] = [];
  const seen = new Set<string>();
  let level: Place[] = [place];
  while (level.length > 0 && removed.length < removedMax) {
    const next: Place[] = [];
    for (const each of level) {
      const name = `${each.queueName}\0${each.id}`;
      if (seen.has(name)) continue;
      const job = { id: await findId(jobs, each.queueName, each.id), queueName: each.queueName };
      if (each !== place && (await isAwaited(engine, each))) continue;
      seen.add(name);
      const children = await readChildren(engine, each.queueName, job.id);
      const answer = await jobs.removeJob(job.queueName, job.id);
      if (answer === "locked") kept.push(job);
      if (answer !== "ok") continue;
      removed.push(job);
      for (const { id, standIn, queueName } of children) next.push({ id: standIn ?? id, queueName });
    }
    level = next;
  }
  // Try to clear the orphaned outbox entries now; otherwise a relay will.
  for (const queue of new Set(removed.map(({ queueName }) => queueName))) {
    await deliverSignals(engine, queue, FLOW_JOBS_MAX).catch(() => undefined);
  }
  return { removed, kept };
}

/** Whether an existing parent still needs this job. */
async function isAwaited(engine: Engine, place: Place): Promise<boolean> {
  const parents = await readParents(engine, place.queueName, place.id);
  const states = await Promise.all(parents.map((parent) => rowState(engine, parent)));
  return states.some((state) => state !== undefined && state !== "dead" && state !== "completed");
}
