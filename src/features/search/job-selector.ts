/**
 * Reads jobs and tests them against a filter.
 *
 * Filters run in the client, so no command blocks the server, read permissions suffice, and encoded payloads can be
 * searched.
 */

import { textOf } from "../../protocol/bytes.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { SetEnds } from "../command/set-ends.ts";
import type { ListedState } from "../command/state-names.ts";
import { ImpliedMatches, type MatchSource } from "./implied-matches.ts";
import { type JobFilter, matchesFailure, matchesSteps, matchesWait, withParsedTimes } from "./job-filter.ts";
import { type Candidate, type JobSummary, readCandidate } from "./job-summary.ts";
import { payloadContains, shownJson } from "./payload-match.ts";
import { withWait } from "./scheduled-waits.ts";
import { withCurrentSteps, withStepFailures } from "./workflow-steps.ts";

/** The queue to scan. */
export interface ScanSource extends MatchSource {
  /** Present in a loop over the pages of a search. */
  readonly ends?: SetEnds | undefined;
}

/** Finds the matches among the jobs that a scan lists. */
export interface Selector<Job> {
  readonly source: ScanSource;
  readonly filter: JobFilter;
  /** Says where else than in the filter's lane or tag a scan must look. */
  readonly implied?: ImpliedMatches;
  /** The budget used so far. */
  readonly scanned: number;
  /** Returns, in order, those of the given jobs that are in one of `states` and match the rest of the filter. */
  select(ids: readonly string[], states: readonly ListedState[]): Promise<Job[]>;
}

/** Bytes of payloads or stored steps that cost as much of the budget as one job. */
export const BYTES_PER_UNIT = 16_384;

/** How many jobs to examine at once. Payloads can be large, so fewer of those are fetched. */
export function jobsPerStep({ payload }: JobFilter): number {
  return payload === undefined ? 100 : 10;
}

/** Returns the summary of each match. */
export class SummarySelector implements Selector<JobSummary> {
  readonly source: ScanSource;
  readonly filter: JobFilter;
  readonly implied: ImpliedMatches;
  scanned = 0;
  readonly #keys: QueueKeys;

  constructor(source: ScanSource, filter: JobFilter, implied: ImpliedMatches = new ImpliedMatches(source, filter)) {
    this.implied = implied;
    this.source = source;
    this.filter = filter;
    this.#keys = new QueueKeys(source.queue);
  }

  async select(ids: readonly string[], states: readonly ListedState[]): Promise<JobSummary[]> {
    this.scanned += Math.max(1, ids.length);
    const filter = withParsedTimes(this.filter);
    const { payload, waitKind, dueBy } = filter;
    const needsWait = (waitKind ?? dueBy) !== undefined;
    const select = async (found: Candidate): Promise<JobSummary[]> => {
      const job = needsWait ? await withWait(this.source.engine, this.#keys, found.job) : found.job;
      if (!matchesWait({ ...found, job }, filter)) return [];
      return payload === undefined || payloadContains(await this.#payloadText(job.id), payload) ? [job] : [];
    };
    const found = (await Promise.all((await this.#candidates(ids, states)).map(select))).flat();
    if (this.filter.step === undefined && this.filter.waitsFor === undefined) return found;
    const { jobs, bytes } = await withCurrentSteps(this.source, found, Number.POSITIVE_INFINITY);
    this.scanned += Math.floor(bytes / BYTES_PER_UNIT);
    return jobs.filter((job) => matchesSteps(job, this.filter));
  }

  /** Applies the conditions on the job hash, and those on failures. */
  async #candidates(ids: readonly string[], states: readonly ListedState[]): Promise<Candidate[]> {
    const filter = this.filter;
    const read = await Promise.all(ids.map((id) => readCandidate(this.source.engine, this.#keys, id)));
    const inStates = read.flatMap((each) => (each && states.includes(each.job.state) ? each : []));
    const selected = new Set(await this.implied.select(inStates.map(({ job }) => job)));
    const found = inStates.filter(({ job }) => selected.has(job));
    if (filter.retrying === undefined && filter.error === undefined) return found;
    const { candidates, bytes } = await withStepFailures(this.source, found);
    this.scanned += Math.floor(bytes / BYTES_PER_UNIT);
    return candidates.filter((each) => matchesFailure(each, filter));
  }

  async #payloadText(id: string): Promise<string> {
    const { engine, codec, payloadBytesMax } = this.source;
    const bytes = await engine.command(["HGET", this.#keys.row(id), "payload"]);
    if (typeof bytes !== "string") return "";
    this.scanned += Math.floor(bytes.length / BYTES_PER_UNIT);
    if (codec.isPlain) return textOf(bytes);
    try {
      return shownJson(await codec.decode(bytes, payloadBytesMax));
    } catch {
      // One undecodable payload must not end the search.
      return textOf(bytes);
    }
  }
}
