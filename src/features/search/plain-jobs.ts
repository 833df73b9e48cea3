/**
 * Lets a bulk action read and change plain jobs a page at a time, without the reads that its rules need for others.
 *
 * The server decides which jobs are plain (`transition/logic/plain-job.ts`). They stay in their place among the other
 * matches, so an action's order and limit do not depend on it.
 */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { decodeFeditRetry } from "../command/reply/flow/fedit.generated.ts";
import { decodeBulkReply } from "../command/reply/operator/bulk.generated.ts";
import { decodePlainjobsReply } from "../command/reply/operator/plainjobs.generated.ts";
import type { ListedState } from "../command/state-names.ts";
import { editFlow, JOBS_PER_CALL } from "../flow/commands/flow-steps.ts";
import { decodeTags } from "../job/job-tags.ts";
import { type RetryTerms, termValues } from "../recovery/retry/retry-terms.ts";
import { ImpliedMatches } from "./implied-matches.ts";
import { CONDITIONS, type JobFilter } from "./job-filter.ts";
import { type ScanSource, type Selector, SummarySelector } from "./job-selector.ts";
import type { JobSummary } from "./job-summary.ts";

/** What an action knows of a match. Only a plain job may lack a part of its summary. */
export interface Match extends Partial<JobSummary> {
  readonly id: string;
  readonly state: ListedState;
  readonly isPlain?: true | undefined;
}

/** What an action does with plain jobs. */
export type PlainAction = readonly ["retry", RetryTerms] | readonly ["promote" | "cancel", reason: Bytes];

/** The conditions that the reply of `PLAINJOBS` is enough to test. */
const BRIEF_CONDITIONS: readonly string[] = ["name", "lane", "tag", "since", "until"];

/** Fewer plain jobs between other matches do not repay a round trip of their own. */
const RUN_JOBS_MIN = 10;

/** What decides on a match, beside the filter. */
export interface MatchOptions {
  /** A condition that a filter cannot express. */
  readonly wantedAmong?: ((jobs: JobSummary[]) => Promise<JobSummary[]>) | undefined;
  readonly implied?: ImpliedMatches | undefined;
}

/** Returns the matches of a bulk action, and reads a plain job's summary only if a condition needs it. */
export class MatchSelector implements Selector<Match> {
  readonly source: ScanSource;
  readonly filter: JobFilter;
  readonly implied: ImpliedMatches;
  readonly #summaries: SummarySelector;
  readonly #wantedAmong: MatchOptions["wantedAmong"];
  readonly #isBrief: boolean;
  #plainCount = 0;

  constructor(source: ScanSource, filter: JobFilter, options: MatchOptions = {}) {
    const { wantedAmong, implied = new ImpliedMatches(source, filter) } = options;
    this.implied = implied;
    this.source = source;
    this.filter = filter;
    this.#summaries = new SummarySelector(source, filter, implied);
    this.#wantedAmong = wantedAmong;
    this.#isBrief =
      !wantedAmong && CONDITIONS.every((name) => BRIEF_CONDITIONS.includes(name) || filter[name] === undefined);
  }

  get scanned(): number {
    return this.#summaries.scanned + this.#plainCount;
  }

  async select(ids: readonly string[], states: readonly ListedState[]): Promise<Match[]> {
    if (!this.#isBrief) {
      const matches = await this.#summaries.select(ids, states);
      const found = (await this.#wantedAmong?.(matches)) ?? matches;
      return this.filter.id === undefined ? await markPlain(this.source, found) : found;
    }
    const plain = await readPlainJobs(this.source, ids);
    const others = ids.filter((id) => !plain.has(id));
    this.#plainCount += plain.size;
    const selected = await this.implied.select([...plain.values()].filter(({ state }) => states.includes(state)));
    const found = new Map(selected.map((job) => [job.id, job]));
    if (others.length > 0 || ids.length === 0)
      for (const job of await this.#summaries.select(others, states)) found.set(job.id, job);
    return ids.map((id) => found.get(id)).filter((job) => job !== undefined);
  }
}

/** Marks those of the jobs that are plain. */
export async function markPlain(source: ScanSource, jobs: readonly JobSummary[]): Promise<Match[]> {
  const ids = jobs.map(({ id }) => id);
  const plain = await readPlainJobs(source, ids);
  return jobs.map((job) => ({ ...plain.get(job.id), ...job }));
}

async function readPlainJobs({ engine, queue }: ScanSource, ids: readonly string[]): Promise<Map<string, Match>> {
  const { pending, base } = new QueueKeys(queue);
  const found = new Map<string, Match>();
  for (const left = ids.filter(isValidId); left.length > 0;) {
    // The basic rule for producers does not allow it. They read each job instead.
    const reply = await engine.act("PLAINJOBS", [pending, base], left.splice(0, JOBS_PER_CALL)).catch(ifDenied);
    for (const { id, state, name, lane, tags, finishedAt } of decodePlainjobsReply(reply ?? [])) {
      found.set(id, {
        id,
        state,
        name: name === undefined ? NAME_DEFAULT : textOf(name),
        lane: lane && textOf(lane),
        tags: decodeTags(tags ?? ""),
        finishedAt: Number.isFinite(Number(finishedAt)) ? Number(finishedAt) : undefined,
        isPlain: true,
      });
    }
  }
  return found;
}

/** Splits matches into runs of consecutive ones that are of the same kind. */
export function runsOf<Job>(jobs: readonly Job[], kindOf: (job: Job) => unknown): Job[][] {
  const runs: Job[][] = [];
  for (const job of jobs) {
    const last = runs.at(-1);
    if (last !== undefined && kindOf(last[0] as Job) === kindOf(job)) last.push(job);
    else runs.push([job]);
  }
  return runs;
}

/** Changes jobs in order, and returns how many. `applyRules` does that for those that are not taken as plain. */
export async function changeInOrder<Job extends Match>(
  source: ScanSource,
  action: PlainAction,
  jobs: readonly Job[],
  applyRules: (jobs: Job[]) => Promise<number>,
): Promise<number> {
  let count = 0;
  let others: Job[] = [];
  for (const run of runsOf(jobs, ({ isPlain }) => isPlain)) {
    if (run[0]?.isPlain && run.length >= Math.min(RUN_JOBS_MIN, jobs.length)) {
      if (others.length > 0) count += await applyRules(others);
      const { changed, left } = await changeLeading(source, action, run);
      count += changed;
      others = left;
    } else others.push(...run);
  }
  return others.length > 0 ? count + (await applyRules(others)) : count;
}

/** Changes jobs up to the first that the server does not take as plain. Returns their number, and the jobs left. */
export async function changeLeading<Job extends Match>(
  { engine, queue }: ScanSource,
  action: PlainAction,
  jobs: readonly Job[],
): Promise<{ changed: number; left: Job[] }> {
  const { pending, base } = new QueueKeys(queue);
  const left = [...jobs];
  let changed = 0;
  while (left.length > 0) {
    const ids = left.slice(0, JOBS_PER_CALL).map(({ id }) => id);
    const outcomes =
      action[0] === "retry"
        ? decodeFeditRetry(await editFlow(engine, queue, ["plain", ...termValues(action[1]), ...ids])).map(
            (outcome) => outcome === "ok",
          )
        : decodeBulkReply(await engine.act("BULK", [pending, base], [...action, ...ids]));
    if (outcomes.length === 0) break;
    changed += outcomes.filter(Boolean).length;
    left.splice(0, outcomes.length);
  }
  return { changed, left };
}
