/** Retries the children that a manual retry of their parent has left dead. */

import type { Engine } from "../../../core/engine/engine.ts";
import { Jobs } from "../../command/job-commands.ts";
import { type JobPlace, readEach } from "../../command/job-place.ts";
import { discardJobs } from "../../flow/actions/job-actions.ts";
import { flushFinished } from "../../flow/add/finished-children.ts";
import { Flows } from "../../flow/commands/flow-commands.ts";
import { readUncompletedChildren } from "../../flow/read/child-pages.ts";
import { type Child, placeOf, rereadChildren } from "../../flow/read/flow-children.ts";
import { CancelledTree } from "../cancel/cancelled-tree.ts";
import { readMarks } from "../job-marks.ts";
import { RetrySender, retryJob, retryWithDescendants } from "./flow-retry.ts";

/** The cancellations of children that their parent's retry has not overridden. */
export interface Cancellations {
  readonly isBulk: boolean;
  /** Returns a cancelled job among these or below them. */
  find(jobs: readonly JobPlace[]): Promise<JobPlace | undefined>;
}

export type ReadCancellations = (engine: Engine, parent: JobPlace) => Promise<Cancellations>;

/**
 * Retries those that the parent still counts as unfinished. One that has died since must report that instead. Returns
 * whether it has removed one, which the parent must add again. A child that stays cancelled fails instead.
 */
export async function retryDeadChildren(
  engine: Engine,
  parent: JobPlace,
  children: readonly Child[],
  readCancellations: ReadCancellations,
): Promise<boolean> {
  const open = children.filter(({ state }) => state === "open");
  const states = await flushFinished(engine, new Jobs(engine), open.map(placeOf), "dead");
  const ids = open
    .filter((child) => ["dead", "absent"].includes(states.get(placeOf(child).id) ?? ""))
    .map(({ id }) => id);
  if (ids.length === 0) return false;
  const cancellations = await readCancellations(engine, parent);
  const removed = await readEach(
    (await rereadChildren(engine, parent, ids)).filter(({ state }) => state === "open"),
    async (child) => {
      const job = placeOf(child);
      const failIfCancelled = async (): Promise<boolean> => {
        const cancelled = await cancellations.find([job]);
        if (cancelled === undefined) return false;
        const error = `job ${cancelled.id} was cancelled`;
        await new Flows(engine).fail(parent.queueName, { parent: parent.id, child: child.id, policy: "fp", error });
        return true;
      };
      if ((await failIfCancelled()) || states.get(job.id) !== "dead") return false;
      if (child.key !== undefined && (await hasLostChildren(engine, parent, job)))
        return (await discardJobs(engine, job.queueName, "dead", [job.id], false)) > 0;
      const sender = new RetrySender(engine);
      if (!cancellations.isBulk) await retryJob(sender, job, { state: "dead", skipFailedChildren: false });
      else if ((await retryWithDescendants(sender, [job], "none", "bulk_")).outcome !== "ok") await failIfCancelled();
      return false;
    },
  );
  return removed.includes(true);
}

/** Whether the parent has cancelled a job without steps together with its children, which no retry can bring back. */
async function hasLostChildren(engine: Engine, parent: JobPlace, job: JobPlace): Promise<boolean> {
  const { stopReason, hasSteps } = await readMarks(engine, job);
  if (stopReason === undefined || hasSteps) return false;
  const unfinished = await readUncompletedChildren(engine, job);
  return unfinished.length > 0 && (await new CancelledTree(engine, parent).read(job)) !== undefined;
}
