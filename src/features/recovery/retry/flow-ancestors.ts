/**
 * Reads a job's ancestors, and finds the jobs among them that a parent has given up on.
 *
 * An order that was refunded has given up on its dead shipment. If that ran by itself, the parcel would be unpaid. If
 * it ran beside the order's retry, which adds a new shipment, there would be two parcels.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { FLOW_JOBS_MAX } from "../../../core/support/defaults.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { type JobPlace, keyOf, readFields } from "../../command/job-place.ts";
import { readParents } from "../../flow/read/flow-parents.ts";
import type { ConsequenceKind } from "../../job/consequences.ts";
import { type JobMarks, readMarks } from "../../job/job-marks.ts";
import { isOfWorkflow } from "../../job/stored-options.ts";
import { readIntactJournal } from "../../steps/reading.ts";
import { readGivenUpChildren } from "./abandoned-calls.ts";
import { childrenAfterRetry } from "./retry-skips.ts";

/** A job, or one of its ancestors. */
export interface Relative {
  readonly job: JobPlace;
  readonly marks: JobMarks;
  /** A parent has given up on it, or on one of its ancestors. */
  isGivenUp: boolean;
  /** Those of its children that were read. */
  readonly children: Relative[];
}

/** Returns a job, followed by its ancestors as far as they are dead or wait for children. */
export async function withAncestors(engine: Engine, job: JobPlace): Promise<Relative[]> {
  const read = async (each: JobPlace): Promise<Relative> => {
    const marks = await readMarks(engine, each);
    return { job: each, marks, isGivenUp: false, children: [] };
  };
  const family = new Map([[keyOf(job), await read(job)]]);
  const givenUp = new Set<Relative>();
  for (const child of family.values()) {
    if (family.size > FLOW_JOBS_MAX) break;
    for (const place of await readParents(engine, child.job.queueName, child.job.id)) {
      const parent = family.get(keyOf(place)) ?? (await read(place));
      parent.children.push(child);
      if (await hasGivenUp(engine, parent, child)) givenUp.add(child);
      if (parent.marks.state === "dead" || parent.marks.state === "awaiting_children") family.set(keyOf(place), parent);
    }
  }
  for (const relative of givenUp) {
    relative.isGivenUp = true;
    for (const child of relative.children) givenUp.add(child);
  }
  return [...family.values()];
}

/** The warnings for retrying a job without its ancestors. If the ACL hides their queue, the job's own mark decides. */
export async function readParentWarnings(engine: Engine, job: JobPlace): Promise<[ConsequenceKind, JobPlace][]> {
  try {
    const [own, ...ancestors] = await withAncestors(engine, job);
    if (own?.isGivenUp === true) return [["parent_gave_up", job]];
    const dead = ancestors.filter(({ marks }) => marks.state === "dead");
    // The advice is `retryFlow`, which would override a cancellation.
    if (own?.marks.state !== "dead" || dead.some(({ marks }) => marks.status !== "failed")) return [];
    return dead.map((parent) => ["parent_stays_dead", parent.job]);
  } catch (error) {
    if (!isEchoMQError(error, "permission")) throw error;
    return (await readMarks(engine, job)).isAbandoned ? [["parent_gave_up", job]] : [];
  }
}

/** The child's mark outlasts its parent. It is not enough by itself, because each retry of the child deletes it. */
async function hasGivenUp(engine: Engine, { job, marks }: Relative, child: Relative): Promise<boolean> {
  const { state, hasSteps, cleanUp, stopReason } = marks;
  if (child.marks.isAbandoned && (child.marks.state === "dead" || state === undefined)) return true;
  // By default, a workflow that has caught the failure and completed is gone.
  if (state === undefined && child.marks.state === "dead") {
    const [opts = ""] = await readFields(engine, child.job, "opts");
    return isOfWorkflow(opts);
  }
  if (!hasSteps) return false;
  if (cleanUp !== undefined || (state === "dead" && stopReason !== undefined)) return true;
  const isChild = (each: JobPlace) => keyOf(each) === keyOf(child.job);
  if (state !== "dead" && child.marks.state !== "dead") return false;
  if (state !== "dead") {
    // The handler may have shipped with another carrier since.
    const { unwanted, failed, fatal } = await readGivenUpChildren(engine, job, state);
    return [...unwanted, ...failed, ...fatal].some(isChild);
  }
  const journal = await readIntactJournal(engine, job);
  if (journal === undefined) return false;
  const { replaced, caught } = childrenAfterRetry(journal);
  return [...replaced, ...caught].some(isChild);
}
