/** Implements `retryFlow`: chooses the jobs of a flow that may run again, and retries them. */

import type { Engine } from "../../../core/engine/engine.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { type JobPlace, readEach } from "../../command/job-place.ts";
import { settleSignals } from "../../flow/relay/flow-delivery.ts";
import { Consequences } from "../../job/consequences.ts";
import type { RetryRequest } from "../../job/job-arguments.ts";
import { readIntactJournal } from "../../steps/reading.ts";
import type { RetriedQueue } from "../../steps/sending.ts";
import { decideRetry, type RetryDecision } from "../decide-retry.ts";
import { type Relative, withAncestors } from "./flow-ancestors.ts";
import type { FlowRetry } from "./flow-retry.ts";
import { OperatorRetry } from "./operator-retry.ts";
import { assertNoLoss } from "./retry-losses.ts";
import { RetryPlan } from "./retry-plan.ts";
import { refusalError } from "./single-retry.ts";

/**
 * Retries a job's dead ancestors, the job itself, and all their dead required descendants.
 *
 * @throws EchoMQError `invalid_option` as {@link flowRoots} does, or if a descendant was undone, and
 *   `would_lose_work`. Nothing is changed then.
 */
export async function retryWholeFlow(
  { engine, queue, logger }: RetriedQueue,
  id: string,
  { skipFailedChildren, ...choices }: Omit<RetryRequest, "state">,
): Promise<FlowRetry> {
  // A failure that is still climbing would kill an ancestor after the retry.
  await settleSignals(engine, queue);
  const roots = await flowRoots(engine, { id, queueName: queue });
  if (roots === "gone") return { outcome: "gone", retried: [], missing: [] };
  const plan = new RetryPlan(engine, skipFailedChildren ? "gone" : "none");
  for (const job of roots) await plan.add(job);
  await readEach(plan.retries, async (retry) => {
    const decision = await decide(engine, { job: retry, marks: retry.marks, isGivenUp: false });
    if (decision.action === "refuse") throw refusalError(retry.id, decision);
  });
  return await Consequences.logged(logger, async (noted) => {
    const retry = new OperatorRetry(engine, noted, choices);
    assertNoLoss(await retry.readSuperseded(roots));
    return await retry.apply(plan);
  });
}

/**
 * Returns the jobs from which a flow's retry starts: `job` and its ancestors, except those left to their parents.
 *
 * @throws EchoMQError `invalid_option` if one of them was undone, or if a job is left to a parent that cannot be
 *   retried.
 */
export async function flowRoots(engine: Engine, job: JobPlace): Promise<JobPlace[] | "gone"> {
  const family = await withAncestors(engine, job);
  if (family[0]?.marks.status === "gone") return "gone";
  const decided = await readEach(family, async (each) => ({ ...each, decision: await decide(engine, each) }));
  const roots = decided.filter(({ decision }) => decision.action !== "leave_to_parent");
  const left = decided.find(({ decision, marks }) => decision.action === "leave_to_parent" && marks.state === "dead");
  if (
    left !== undefined &&
    !roots.some(({ marks, decision }) => marks.state === "dead" && decision.action !== "refuse")
  ) {
    const { id } = left.job;
    const message = `The parent of job ${id} has given up on it, and cannot be retried. Check whether that parent has undone or replaced its work.`;
    throw new EchoMQError("invalid_option", message, { details: { id, reason: "parent_gave_up" } });
  }
  for (const root of roots) if (root.decision.action === "refuse") throw refusalError(root.job.id, root.decision);
  return roots.map((root) => root.job);
}

async function decide(engine: Engine, { job, marks, isGivenUp }: Omit<Relative, "children">): Promise<RetryDecision> {
  const journal =
    marks.cleanUp === "done" || marks.cleanUp === "failed" ? await readIntactJournal(engine, job) : undefined;
  return decideRetry({ marks, isBlocked: false, isGivenUp, journal }, "flow");
}
