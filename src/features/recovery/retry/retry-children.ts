/** Retries the children that a manual retry of their parent has left dead. */

import type { Engine } from "../../../core/engine/engine.ts";
import { type JobPlace, readEach } from "../../command/job-place.ts";
import { discardJobs, FAIL_PARENTS } from "../../flow/actions/job-actions.ts";
import { flushFinished } from "../../flow/add/finished-children.ts";
import { Flows } from "../../flow/commands/flow-commands.ts";
import { readUncompletedChildren } from "../../flow/read/child-pages.ts";
import { type Child, placeOf, rereadChildren } from "../../flow/read/flow-children.ts";
import { readMarks } from "../../job/job-marks.ts";
import { StepCommands } from "../../steps/reading.ts";
import { CancelledTree } from "../cancel/cancelled-tree.ts";
import { FlowRetrier } from "./flow-retry.ts";
import { RetrySkips } from "./retry-skips.ts";

/**
 * Retries those that the parent still counts as unfinished. One that has died since must report that instead. Returns
 * whether it has removed one, which the parent must add again. A child that stays cancelled fails instead.
 */
export async function retryDeadChildren(engine: Engine, parent: JobPlace, known: readonly Child[]): Promise<boolean> {
  const open = known.filter(({ state }) => state === "open");
  const states = await flushFinished(engine, open.map(placeOf), "dead");
  const ended = open.filter((child) => ["dead", "absent"].includes(states.get(placeOf(child).id) ?? ""));
  if (ended.length === 0) return false;
  const { overridesChildren } = await new StepCommands(engine, parent).readCancelMarks();
  const ids = ended.map(({ id }) => id);
  const stillOpen = (await rereadChildren(engine, parent, ids)).filter(({ state }) => state === "open");
  const retrier = new FlowRetrier(engine);
  const removed = await readEach(stillOpen, async (child) => {
    const job = placeOf(child);
    const failIfCancelled = async (): Promise<boolean> => {
      const cancelled = await new RetrySkips(engine).cancelledAmong([job], overridesChildren);
      if (cancelled === undefined) return false;
      const error = `job ${cancelled.job.id} was cancelled`;
      await new Flows(engine).fail(parent.queueName, { parent: parent.id, child: child.id, policy: "fp", error });
      return true;
    };
    if ((await failIfCancelled()) || states.get(job.id) !== "dead") return false;
    if (child.key !== undefined && (await hasLostChildren(engine, parent, job)))
      return (
        (await discardJobs(engine, { queue: job.queueName, state: "dead", ids: [job.id], word: FAIL_PARENTS }))
          .removed > 0
      );
    if (overridesChildren !== "none") await retrier.retryJob(job);
    else if ((await retrier.retryWithDescendants(job, "none", "bulk_")).outcome !== "ok") await failIfCancelled();
    return false;
  });
  return removed.includes(true);
}

/** Whether the parent has cancelled a job without steps together with its children, which no retry can bring back. */
async function hasLostChildren(engine: Engine, parent: JobPlace, job: JobPlace): Promise<boolean> {
  const { stopReason, hasSteps } = await readMarks(engine, job);
  if (stopReason === undefined || hasSteps) return false;
  const unfinished = await readUncompletedChildren(engine, job);
  return unfinished.length > 0 && (await new CancelledTree(engine, parent).read(job)) !== undefined;
}
