/** Retries the children that a manual retry of their parent has left dead. */

import type { Engine } from "../../../core/engine/engine.ts";
import { Jobs } from "../../command/job-commands.ts";
import { type JobPlace, readEach, readFields } from "../../command/job-place.ts";
import { flushFinished } from "../add/finished-children.ts";
import { readChildrenIn } from "../read/child-pages.ts";
import { type Child, placeOf, rereadChildren } from "../read/flow-children.ts";
import { CancelledTree } from "./cancelled-tree.ts";
import { RetrySender, retryJob } from "./flow-retry.ts";
import { discardJobs } from "./job-actions.ts";

/**
 * Retries those that the parent still counts as unfinished. One that has died since must report that instead. Returns
 * whether it has removed one, which the parent must add again.
 */
export async function retryDeadChildren(
  engine: Engine,
  parent: JobPlace,
  children: readonly Child[],
): Promise<boolean> {
  const open = children.filter(({ state }) => state === "open");
  const states = await flushFinished(engine, new Jobs(engine), open.map(placeOf), "dead");
  const ids = open.filter((child) => states.get(placeOf(child).id) === "dead").map(({ id }) => id);
  const removed = await readEach(
    (await rereadChildren(engine, parent, ids)).filter(({ state }) => state === "open"),
    async (child) => {
      const job = placeOf(child);
      if (child.key !== undefined && (await hasLostChildren(engine, parent, job)))
        return (await discardJobs(engine, job.queueName, "dead", [job.id], false)) > 0;
      await retryJob(new RetrySender(engine), job, { state: "dead", skipFailedChildren: false });
      return false;
    },
  );
  return removed.includes(true);
}

/** Whether the parent has cancelled a job without steps together with its children, which no retry can bring back. */
async function hasLostChildren(engine: Engine, parent: JobPlace, job: JobPlace): Promise<boolean> {
  const [cancel, steps = "messages"] = await readFields(engine, job, "cancel", "steps");
  if (cancel === undefined || steps !== "messages") return false;
  const unfinished = await readChildrenIn(engine, job, "open", "failed", "ignored", "forgotten");
  return unfinished.length > 0 && (await new CancelledTree(engine, parent).read(job)) !== undefined;
}
