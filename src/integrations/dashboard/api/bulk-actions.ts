/** Applies a bulk action to one batch of the jobs that a count has listed, and to no other job. */

import * as v from "valibot";
import { readEach } from "../../../features/command/job-place.ts";
import { counted } from "../../../features/health/queue-check.ts";
import { Consequences } from "../../../features/job/consequences.ts";
import { cancelWarnings, queuePauseWarnings } from "../../../features/queue/change-warnings.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { applyToJobs } from "../../../features/search/bulk-actions.ts";
import { cancelJobs as cancelMatches } from "../../../features/search/cancel-jobs.ts";
import { whileHalted } from "../../../features/search/halt-matches.ts";
import { ImpliedMatches } from "../../../features/search/implied-matches.ts";
import type { JobFilter } from "../../../features/search/job-filter.ts";
import type { Match } from "../../../features/search/plain-jobs.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { readRetriedChildren } from "../affected-jobs.ts";
import { BATCH_JOBS, type BulkChange, idOf } from "../counted-jobs.ts";
import {
  CHANGE,
  CHOICES,
  checkScope,
  countReasons,
  filterOf,
  readEntries,
  readMatches,
  SCOPE,
  type SkipReason,
} from "./bulk-scope.ts";
import {
  type Basis,
  FORCE,
  type InputOf,
  OPTIONAL_WHOLE,
  partlyApplied,
  queueEndpoint,
  type Services,
  TEXT,
  WHOLE,
  warned,
} from "./endpoint.ts";

const BATCH = {
  ...SCOPE,
  /** From the count's reply, with the entries of this batch. */
  until: v.strictObject({ time: WHOLE, countedAt: WHOLE, jobs: v.pipe(v.array(TEXT), v.maxLength(BATCH_JOBS)) }),
  /** How many jobs the action has left, including these. */
  limit: OPTIONAL_WHOLE,
  /** How many batches it has sent. */
  batch: OPTIONAL_WHOLE,
};

/**
 * The batches of a queue take turns. So a second operator compares a job's entry only after the first one's retry, and
 * its number of runs differs even if it has died again in the same millisecond.
 */
export const IN_TURN: Basis<object> = { subject: () => "bulk", read: async () => ({}) };

interface Step {
  readonly filter: JobFilter;
  readonly implied: ImpliedMatches;
  /** Reads the jobs of the batch that are still as they were counted. */
  readonly read: () => Promise<Match[]>;
  readonly onSkip: (skip: { reason: SkipReason }) => void;
}

/** `apply` returns how many jobs it has changed. The reply counts the others by reason. */
async function applyBatch(
  queue: QueueCore,
  { until, limit = until.jobs.length, batch: _, change, ...conditions }: InputOf<typeof BATCH> & { change: BulkChange },
  services: Services,
  apply: (step: Step) => Promise<number>,
) {
  const scope = { ...conditions, until: until.time };
  checkScope(scope, change, services);
  const context = queue[CONTEXT];
  const { countedAt } = until;
  const listed = new Set(until.jobs.slice(0, limit));
  async function read(): Promise<Match[]> {
    const matches = await readMatches(queue, [...listed].map(idOf), { scope, change }, services);
    const entries = await readEntries(context, matches, { change, countedAt });
    const kept = await readEach(matches, async (job) => {
      if (!listed.has(entries.get(job.id) ?? "")) return [];
      if (change !== "retry" || job.isPlain) return [job];
      // A parent would run a child again that another retry has just run.
      const children = await readRetriedChildren(context.engine, { id: job.id, queueName: queue.name });
      return children.some(({ endedAt }) => endedAt > countedAt) ? [] : [job];
    });
    return kept.flat();
  }
  const reasons: SkipReason[] = [];
  const filter = filterOf(scope, change);
  const onSkip: Step["onSkip"] = ({ reason }) => void reasons.push(reason);
  const run = () => apply({ filter, implied: new ImpliedMatches(context, filter), read, onSkip });
  const halts = change === "remove" || change === "cancel";
  const count = await (halts ? whileHalted(context, filter, run, () => limit > listed.size) : run());
  while (count + reasons.length < listed.size) reasons.push("changed");
  return { count, ...(reasons.length > 0 && { skipped: countReasons(reasons) }) };
}

/** Retries, promotes or removes. */
export const bulk = queueEndpoint(
  { ...BATCH, ...CHOICES, change: CHANGE },
  async (queue, { suspended = false, messages, force, ...input }, services) => {
    const { change } = input;
    const context = queue[CONTEXT];
    const reply = await applyBatch(queue, input, services, ({ read, onSkip, ...request }) => {
      const own = { retry: { onSkip, messages }, remove: { onSkip, force }, promote: {} }[change];
      // A retry notes the time first, and leaves a job that dies after that. So it must read the jobs afterwards.
      async function* select() {
        yield await read();
      }
      return Consequences.logged(context.logger, (consequences) =>
        applyToJobs(context, `${change}Jobs`, { ...request, select, consequences, options: { suspended, ...own } }),
      );
    });
    return { ...reply, ...warned(change === "remove" ? [] : await queuePauseWarnings(queue)) };
  },
);

/** The count includes the dead and ending jobs that it has marked. */
export const cancelJobs = queueEndpoint({ ...BATCH, force: FORCE }, async (queue, { force, ...input }, services) => {
  const cancel = async ({ filter, implied, read, onSkip }: Step): Promise<number> => {
    const found = await read();
    let known = 0;
    const onProgress = (done: number): void => {
      known = done;
    };
    const options = { reason: "Cancelled from the dashboard", force, onProgress, onSkip };
    const counts = await cancelMatches(queue[CONTEXT], filter, options, { found, implied }).catch((error: unknown) => {
      if (known === 0 && isEchoMQError(error) && error.code.startsWith("invalid_")) throw error;
      const applied = known === 0 ? "Some jobs may have been" : `At least ${counted(known, "job")} had been`;
      throw partlyApplied(error, `${applied} cancelled before this error.`);
    });
    return counts.cancelled + counts.marked;
  };
  const reply = await applyBatch(queue, { ...input, change: "cancel" }, services, cancel);
  return { ...reply, ...warned(await cancelWarnings(queue, input.lane)) };
});
