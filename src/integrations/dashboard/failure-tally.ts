/** What the Failures page knows about the jobs of one cause. Tallies add up, so the jobs need not be kept. */

import type { Candidate } from "../../features/search/job-summary.ts";
import { type Cause, mergeCauses } from "./failure-cause.ts";
import { failureCause } from "./failure-group.ts";
import type { ShownJob, TextRedactor } from "./text-redactor.ts";

/** How many job names and steps a tally lists. If there are more, an ellipsis follows them. */
const LISTED_MAX = 3;

export interface Tally {
  readonly cause: Cause;
  readonly count: number;
  /** Blocked jobs that are no longer tried. */
  readonly stoppedCount: number;
  readonly names: readonly string[];
  readonly steps: readonly string[];
  readonly nextAttemptAt: number | undefined;
  readonly latest: ShownJob;
}

/** What is known about one queue's failed jobs of one kind. */
export interface Count {
  readonly tallies: readonly Tally[];
  /** The jobs read so far. Among dead ones, this includes those that were cancelled. */
  readonly size: number;
  /** The failed jobs that are in no tally. Some may have the cause of one. */
  readonly ungrouped: number;
  /** Whether it covers all jobs. It may then be an earlier count, while another is under way. */
  readonly isWhole: boolean;
  readonly isCounting: boolean;
}

/** The tally of one job. */
export function tallyOf(failure: Candidate, redactor: TextRedactor): Tally {
  const latest = redactor.summary(failure.job);
  const { name, blocked, retryingStep, dueAt } = latest;
  const isStopped = blocked?.stopped !== undefined;
  return {
    cause: failureCause(failure, redactor),
    count: 1,
    stoppedCount: Number(isStopped),
    names: [name],
    steps: listed([blocked?.expected ?? retryingStep?.name]),
    nextAttemptAt: isStopped ? undefined : (blocked?.retryAt ?? retryingStep?.dueAt ?? dueAt),
    latest,
  };
}

/** Adds up the tallies of each group. Pass the latest first. */
export function mergeTallies(tallies: readonly Tally[]): Tally[] {
  return mergeCauses(tallies).map(({ cause, members }) => {
    const dueTimes = members.flatMap(({ nextAttemptAt }) => nextAttemptAt ?? []);
    return {
      cause,
      count: jobCountOf(members),
      stoppedCount: members.reduce((sum, { stoppedCount }) => sum + stoppedCount, 0),
      names: listed(members.flatMap(({ names }) => names)),
      steps: listed(members.flatMap(({ steps }) => steps)),
      nextAttemptAt: dueTimes.length === 0 ? undefined : Math.min(...dueTimes),
      latest: (members[0] as Tally).latest,
    };
  });
}

/** Deletes all but the `most` largest tallies, and returns how many jobs the deleted ones had. */
export function dropSmall(tallies: Tally[], most: number): number {
  return tallies.length <= most ? 0 : jobCountOf(tallies.sort((a, b) => b.count - a.count).splice(Math.ceil(most)));
}

export function jobCountOf(tallies: readonly Pick<Tally, "count">[]): number {
  return tallies.reduce((sum, { count }) => sum + count, 0);
}

function listed(values: readonly (string | undefined)[]): string[] {
  const distinct = [...new Set(values.filter((value) => value !== undefined))];
  return distinct.length > LISTED_MAX ? [...distinct.slice(0, LISTED_MAX), "…"] : distinct;
}
