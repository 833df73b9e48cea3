/** What the Failures page knows about the jobs of one cause. Tallies add up, so the jobs need not be kept. */

import type { JobSummary } from "../../features/search/job-summary.ts";
import { causeOf, failureOf, mergeCauses } from "./failure-cause.ts";
import type { ShownJob, TextRedactor } from "./text-redactor.ts";

/** How many job names, steps and error codes a tally lists. If there are more, an ellipsis follows them. */
const LISTED_MAX = 3;

export interface Tally {
  readonly cause: string;
  readonly count: number;
  /** Blocked jobs that are no longer tried. */
  readonly stoppedCount: number;
  readonly names: readonly string[];
  readonly steps: readonly string[];
  readonly codes: readonly string[];
  readonly nextAttemptAt: number | undefined;
  readonly latest: ShownJob;
}

/** The tally of one job. */
export function tallyOf(job: JobSummary, redactor: TextRedactor): Tally {
  const latest = redactor.summary(job);
  const { name, blocked, retryingStep, dueAt } = latest;
  const isStopped = blocked?.stopped !== undefined;
  // A redacted message already includes its code.
  const hasCode = !redactor.isActive && !redactor.hidesChild(job.blocked) && job.errorCode !== "step_failed";
  return {
    cause: causeOf(failureOf(latest)),
    count: 1,
    stoppedCount: Number(isStopped),
    names: [name],
    steps: listed([blocked?.expected ?? retryingStep?.name]),
    codes: hasCode ? listed([job.errorCode]) : [],
    nextAttemptAt: isStopped ? undefined : (blocked?.retryAt ?? retryingStep?.dueAt ?? dueAt),
    latest,
  };
}

/** Adds up the tallies of each group. Pass the latest first. */
export function mergeTallies(tallies: readonly Tally[]): Tally[] {
  return [...mergeCauses(tallies.map((tally) => [tally.cause, tally]))].map(([cause, members]) => {
    const dueTimes = members.flatMap(({ nextAttemptAt }) => nextAttemptAt ?? []);
    return {
      cause,
      count: jobCountOf(members),
      stoppedCount: members.reduce((sum, { stoppedCount }) => sum + stoppedCount, 0),
      names: listed(members.flatMap(({ names }) => names)),
      steps: listed(members.flatMap(({ steps }) => steps)),
      codes: listed(members.flatMap(({ codes }) => codes)),
      nextAttemptAt: dueTimes.length === 0 ? undefined : Math.min(...dueTimes),
      latest: (members[0] as Tally).latest,
    };
  });
}

export function jobCountOf(tallies: readonly Tally[]): number {
  return tallies.reduce((sum, { count }) => sum + count, 0);
}

function listed(values: readonly (string | undefined)[]): string[] {
  const distinct = [...new Set(values.filter((value) => value !== undefined))];
  return distinct.length > LISTED_MAX ? [...distinct.slice(0, LISTED_MAX), "…"] : distinct;
}
