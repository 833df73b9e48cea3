/** What the count of a bulk action and the action itself share: their input, and how they read the jobs of a list. */

import * as v from "valibot";
import { readEach, readFields } from "../../../features/command/job-place.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import type { RetrySkip } from "../../../features/recovery/retry/retry-skips.ts";
import { checkFilter, type JobFilter, WAITING } from "../../../features/search/job-filter.ts";
import { jobsPerStep } from "../../../features/search/job-selector.ts";
import { assertValues } from "../../../features/search/missing-values.ts";
import { type Match, MatchSelector } from "../../../features/search/plain-jobs.ts";
import type { RemovalSkip } from "../../../features/search/undo-guard.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { BATCH_JOBS, type BulkChange, dependsOnRun, entryOf } from "../counted-jobs.ts";
import { jobFilterOf } from "../shown-states.ts";
import { FORCE, type InputOf, MESSAGES, type Services, TEXT } from "./endpoint.ts";
import { assertSearchable, FILTER, withShownError } from "./job-lists.ts";

const { cursor: _, ...CONDITIONS } = FILTER;

/** The matches of a list's filter, or the jobs that are selected in it. */
export const SCOPE = { ...CONDITIONS, ids: v.exactOptional(v.pipe(v.array(TEXT), v.maxLength(BATCH_JOBS))) };

export type Scope = InputOf<typeof SCOPE>;

/** What the operator decides in the dialog. */
export const CHOICES = { messages: MESSAGES, force: FORCE, suspended: v.exactOptional(v.boolean()) };

export const CHANGE = v.picklist(["retry", "promote", "remove"]);

/** `changed`: the job is no longer as it was counted. */
export type SkipReason = (RetrySkip | RemovalSkip)["reason"] | "changed";

export function countReasons(reasons: Iterable<SkipReason>): Partial<Record<SkipReason, number>> {
  const counts: Partial<Record<SkipReason, number>> = {};
  for (const reason of reasons) counts[reason] = (counts[reason] ?? 0) + 1;
  return counts;
}

/** @throws EchoMQError `forbidden` or `invalid_option`. */
export function checkScope(scope: Scope, change: BulkChange | undefined, services: Services): void {
  assertSearchable(scope, services);
  if (change !== undefined) assertValues(scope, ["cause"]);
  if (scope.state === "retrying" && (change === "retry" || change === "remove"))
    throw new EchoMQError("invalid_option", "Retrying jobs can only be promoted or cancelled.");
}

/**
 * What a counted job must still match. A cancellation follows it to any state, and a removal while it waits. Of a
 * selection's filter, only what says how to promote a job is left.
 */
export function filterOf({ ids, cause: _cause, ...shown }: Scope, change: BulkChange): JobFilter {
  const { state, ...conditions } = jobFilterOf(shown);
  const { retrying, blocked } = conditions;
  const manner = change === "promote" && { ...(retrying && { retrying }), ...(blocked && { blocked }) };
  const filter = ids === undefined ? conditions : { since: new Date(0), ...manner };
  if (change === "cancel") return filter;
  if (change === "remove" && WAITING.some((each) => each === state)) return { ...filter, state: WAITING };
  return { ...filter, ...(state ? { state } : shown.state === "retrying" && { state: "scheduled" }) };
}

/** Returns, in order, those of the jobs that match {@link filterOf} now. */
export async function readMatches(
  queue: QueueCore,
  ids: readonly string[],
  { scope, change }: { readonly scope: Scope; readonly change: BulkChange },
  services: Services,
): Promise<Match[]> {
  const filter = filterOf(scope, change);
  const wantedAmong = scope.ids === undefined ? withShownError(queue, scope, services) : undefined;
  const selector = new MatchSelector(queue[CONTEXT], filter, { wantedAmong });
  const states = checkFilter(filter).filter((state) => change !== "cancel" || state !== "completed");
  const found: Match[] = [];
  for (const left = [...ids]; left.length > 0;)
    found.push(...(await selector.select(left.splice(0, jobsPerStep(filter)), states)));
  return found;
}

/** The jobs' entries as they are now, by ID. It leaves out a job whose run matters, if that came after `countedAt`. */
export async function readEntries(
  { engine, queue: queueName }: QueueCore[typeof CONTEXT],
  jobs: readonly Pick<Match, "id" | "finishedAt">[],
  { change, countedAt }: { readonly change: BulkChange; readonly countedAt: number },
): Promise<Map<string, string>> {
  const entries = await readEach(jobs, async ({ id, ...job }): Promise<[string, string][]> => {
    if (!dependsOnRun(job, change)) return [[id, id]];
    const fields = await readFields(engine, { id, queueName }, "attempts", "finished_at", "started_at");
    const [attempts, finishedAt, startedAt] = fields;
    if (attempts === undefined || Number(finishedAt ?? startedAt) > countedAt) return [];
    return [[id, entryOf({ id, attempts, finishedAt }, change)]];
  });
  return new Map(entries.flat());
}
