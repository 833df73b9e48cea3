/**
 * Retries dead jobs so that none starts before its required children have completed.
 *
 * Children are retried before their parents, so an interruption leaves a dead parent that can be retried again. A child
 * that fails again in between, or is removed, is found by a check after the parent's retry. The parent waits until
 * then, because its handler would take a removed child for one that it has yet to store.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import { assertValidId } from "../../../protocol/id.ts";
import { REMOVED_ERROR } from "../../../protocol/shared-values.ts";
import { type JobPlace, keyOf, readEach, readFields } from "../../command/job-place.ts";
import { decodeFeditRetry, type FeditRetry } from "../../command/reply/flow/fedit.generated.ts";
import { POLICY_WORDS } from "../../flow/commands/flow-commands.ts";
import { batchesByQueue, editFlow, JOBS_PER_CALL } from "../../flow/commands/flow-steps.ts";
import { readChildrenIn } from "../../flow/read/child-pages.ts";
import { placeOf } from "../../flow/read/flow-children.ts";
import { flushSignals } from "../../flow/relay/flow-delivery.ts";
import { findStranded, resolveStranded } from "../../flow/relay/stranded-children.ts";
import type { RetryOutcome } from "../../job/job-arguments.ts";
import { isRequired, type PlannedRetry, RetryPlan, type Skipping } from "./retry-plan.ts";
import { type RetryTerms, termValues } from "./retry-terms.ts";

/** The result of `retryFlow`. */
export interface FlowRetry {
  /** `not_dead`: the flow has nothing to retry. `child_missing`: a required job is gone, so its parent stays dead. */
  readonly outcome: "ok" | "gone" | "not_dead" | "child_missing";
  /** The retried jobs, children first. */
  readonly retried: readonly { readonly id: string; readonly queueName: string }[];
  /** For `child_missing`: the required jobs that are gone. */
  readonly missing: readonly { readonly id: string; readonly queueName: string }[];
}

/**
 * The modes of the `retry` step. If the job has unfinished children, `leaf` leaves it alone, `wait` makes it wait for
 * them, and `run` queues it anyway. Those that start with `bulk` leave a cancelled job dead.
 */
export type RetryMode = "leaf" | "wait" | "run" | "completed" | "bulk" | "bulk_wait" | "bulk_run";

/** `skipped`: a bulk retry has not sent the step. */
export type StepOutcome = FeditRetry[number] | "skipped";

/** Retries jobs together with the relatives that they need. A worker uses it as it is, and users `OperatorRetry`. */
export class FlowRetrier {
  readonly engine: Engine;

  constructor(engine: Engine) {
    this.engine = engine;
  }

  /** Sends one `retry` step. Takes up to {@link JOBS_PER_CALL} jobs, and returns the outcome for each. */
  async send(
    queue: string,
    mode: RetryMode,
    ids: readonly string[],
    terms?: RetryTerms,
  ): Promise<readonly StepOutcome[]> {
    const values = [...termValues(terms), ...ids.map((id) => assertValidId(id))];
    return decodeFeditRetry(await editFlow(this.engine, queue, ["retry", mode, ...values]));
  }

  /** Retries one job. In the mode `leaf`, its dead required descendants go first. */
  async retryJob(
    job: JobPlace,
    mode: RetryMode = "leaf",
    skipping: Skipping = "none",
    terms?: RetryTerms,
  ): Promise<RetryOutcome> {
    const [outcome = "gone"] = await this.send(job.queueName, mode, [job.id], terms);
    if (outcome === "has_children") return (await this.retryWithDescendants(job, skipping, "", terms)).outcome;
    if (outcome === "ok" || outcome === "gone") return outcome;
    return mode === "completed" ? "not_completed" : "not_dead";
  }

  /** Retries a job after its dead required descendants. Only a bulk retry applies `terms` to those too. */
  async retryWithDescendants(
    job: JobPlace,
    skipping: Skipping,
    modePrefix: "" | "bulk_" = "",
    terms?: RetryTerms,
  ): Promise<FlowRetry> {
    const plan = new RetryPlan(this.engine, skipping);
    const state = await plan.add(job, terms);
    if (state === undefined) return { outcome: "gone", retried: [], missing: [] };
    // A bulk retry takes children first. One that has died again since must not run once more with its parent.
    const isLate = modePrefix === "bulk_" && plan.retries.some(({ endedAt }) => endedAt > (terms?.endedBy ?? endedAt));
    return isLate ? { outcome: "not_dead", retried: [], missing: [] } : await this.apply(plan, modePrefix);
  }

  /** Retries the jobs of a plan, children first. */
  async apply(plan: RetryPlan, modePrefix: "" | "bulk_" = ""): Promise<FlowRetry> {
    if (plan.missing.length > 0) return { outcome: "child_missing", retried: [], missing: plan.missing };
    for (const retry of plan.retries) await prepare(this.engine, retry);
    const retried: JobPlace[] = [];
    let refused: JobPlace[] = [];
    for (const height of [...new Set(plan.retries.map((retry) => retry.height))].sort((a, b) => a - b)) {
      if (refused.length > 0) {
        // A descendant was removed, cancelled or retried after the plan had read it.
        const now = await plan.again();
        if (now.missing.length > 0) return { outcome: "child_missing", retried, missing: now.missing };
        const dead = new Set(now.retries.map(keyOf));
        if (modePrefix === "bulk_" && refused.some((job) => dead.has(keyOf(job))))
          return { outcome: "not_dead", retried, missing: [] };
        for (const retry of now.retries) await prepare(this.engine, retry);
      }
      const level = plan.retries.filter((retry) => retry.height === height);
      refused = await this.#sendLevel(level, modePrefix, retried);
      if (height > 0) await readEach(level, (parent) => recheck(this.engine, parent));
    }
    return { outcome: retried.length > 0 ? "ok" : "not_dead", retried, missing: [] };
  }

  /** Appends the jobs that it has retried to `retried`, and returns the others. */
  async #sendLevel(level: readonly PlannedRetry[], modePrefix: "" | "bulk_", retried: JobPlace[]): Promise<JobPlace[]> {
    const refused: JobPlace[] = [];
    for (const mode of ["wait", "run"] as const) {
      for (const [queueName, batch] of batchesByQueue(level.filter((retry) => retry.mode === mode))) {
        const ids = batch.map(({ id }) => id);
        // Only the root can have a step, and it is alone at its height.
        const terms = { endedBy: Math.max(...batch.map(({ endedAt }) => endedAt)), fromStep: batch[0]?.fromStep };
        const outcomes = await this.send(queueName, `${modePrefix}${mode}`, ids, terms);
        for (const [at, id] of ids.entries()) (outcomes[at] === "ok" ? retried : refused).push({ id, queueName });
      }
    }
    return refused;
  }
}

/** Records skipped children in a parent, and links the other children to it. */
async function prepare(engine: Engine, { id, queueName, height, skipped }: PlannedRetry): Promise<void> {
  for (let at = 0; at < skipped.length; at += JOBS_PER_CALL) {
    const pairs = skipped
      .slice(at, at + JOBS_PER_CALL)
      .flatMap((child) => [child.id, bytesOf(child.error ?? REMOVED_ERROR)]);
    await editFlow(engine, queueName, ["skip", id, ...pairs]);
  }
  if (height > 0) await linkChildren(engine, { id, queueName });
}

/**
 * Links the unfinished children that may not know a dead parent: a substitute that was dead when it was adopted, or a
 * shared child that was stored for another parent after this one had died.
 */
async function linkChildren(engine: Engine, { id, queueName }: JobPlace): Promise<void> {
  const children = await readChildrenIn(engine, { id, queueName }, "open", "failed");
  const unfinished = children.filter((child) => child.state === "open" || isRequired(child));
  await readEach(unfinished, async (child) => {
    const place = placeOf(child);
    const [firstParent] = await readFields(engine, place, "parent");
    if (place.id === id || (firstParent === id && child.substituteId === undefined)) return;
    const link = [id, bytesOf(queueName), POLICY_WORDS[child.policy]];
    await editFlow(engine, child.queueName, ["link", place.id, child.id, ...link]);
  });
}

/** Delivers the outcomes that reached a parent while it was still dead, which its retry has erased. */
async function recheck(engine: Engine, parent: PlannedRetry): Promise<void> {
  const { id, queueName, mode, awaited, wasInterrupted } = parent;
  // An erased outcome that is still in its signal list would pass for one that has yet to arrive.
  for (const queue of new Set(awaited.map((child) => child.queueName))) await flushSignals(engine, queue);
  const { stranded } = await findStranded(engine, parent);
  await resolveStranded(engine, parent, stranded, new Set(awaited.map((child) => child.id)));
  if (wasInterrupted && mode === "wait") await editFlow(engine, queueName, ["resume", id]);
}
