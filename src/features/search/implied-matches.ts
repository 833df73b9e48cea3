/**
 * Matches a job by the lane and tags that its data implies, because a producer without the definition stores neither.
 *
 * As in a worker, only a job outside the user's lanes can belong in another. Likewise, only a job without tags is
 * tested for a tag, because the alternative is to decode every payload in the queue.
 */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import type { Logger } from "../../core/engine/ports.ts";
import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { NAME_DEFAULT, NAME_LANE_PREFIX } from "../../protocol/shared-values.ts";
import { readListedWorkers } from "../admin/worker-registry.ts";
import { readEach, readFields } from "../command/job-place.ts";
import { laneNameSnapshot } from "../command/lane-names.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import type { PageSource } from "../job/job-page.ts";
import { impliedLane, impliedTags, type JobRules } from "../job/job-rules.ts";
import { type StandardSchema, validated } from "../payload/schema.ts";
import { type JobFilter, matches, withParsedTimes } from "./job-filter.ts";
import type { JobSummary } from "./job-summary.ts";

/** How a queue derives a job's lane and tags. */
export interface DataRules extends Pick<JobRules, "laneOf" | "tagsOf" | "jobNames"> {
  readonly schemas?: Readonly<Record<string, StandardSchema | undefined>>;
}

/** What it takes to apply those rules to stored data. */
export interface RuleSource extends Pick<PageSource, "codec" | "payloadBytesMax"> {
  readonly rules?: DataRules;
}

/** A queue whose jobs are matched. With a definition, it knows all rules that there are. */
export interface MatchSource extends PageSource, QueuePlace, RuleSource {
  readonly definition?: object | undefined;
}

/** A job, a scheduler's template or a past job, with the lane and tags that it has stored. */
export interface StoredJob extends Partial<Pick<JobSummary, "name" | "lane" | "tags">> {
  readonly payload: Bytes;
}

/** Bounds the payloads in memory. */
const PAYLOADS_AT_ONCE = 20;

/** Returns the lane and tags that a job's data implies. Rejects if the data cannot be decoded. */
export async function impliedBy(
  { codec, payloadBytesMax, rules = {} }: RuleSource,
  { name = NAME_DEFAULT, payload }: StoredJob,
): Promise<{ readonly lane: string | undefined; readonly tags: readonly string[] }> {
  const { laneOf, tagsOf, schemas } = rules;
  const decoded: unknown = await codec.decode(payload, payloadBytesMax);
  const schema = schemas && Object.hasOwn(schemas, name) ? schemas[name] : undefined;
  // Data that fails its schema is still its tenant's.
  const data = schema === undefined ? decoded : await validated(schema, decoded).catch(() => decoded);
  return {
    lane: laneOf && unlessThrown(() => impliedLane(laneOf, data)),
    tags: (tagsOf && unlessThrown(() => impliedTags(tagsOf, data))) ?? [],
  };
}

/** Whether a job is outside the user's lanes. The server puts such a job in that of its name, if that has a setting. */
export function hasNoLane({ lane, name = NAME_DEFAULT }: Omit<StoredJob, "payload">): boolean {
  return lane === undefined || lane === NAME_LANE_PREFIX + name;
}

interface Reach {
  /** Whether the queue derives lanes and tags, even if the caller cannot. */
  readonly derivesLanes: boolean;
  readonly derivesTags: boolean;
  readonly jobNames?: readonly string[] | undefined;
  /** Also tests the jobs that have other tags, as an erasure must. */
  readonly isThorough?: boolean;
}

/** Tests jobs against the `lane` and `tag` of one filter, and counts those that it could not check. */
export class ImpliedMatches {
  /** Whether a match may not have the filter's lane yet. */
  readonly mayLackLane: boolean;
  /** Whether a match may be missing from the index of the filter's tag. */
  readonly mayLackTag: boolean;
  readonly isThorough: boolean;
  /** The jobs that may match, but whose data could not be tested: the caller lacks the definition or a codec's key. */
  uncheckedCount = 0;
  /** Whether the search for such jobs has ended at its limit or at a denial, so that there may be more. */
  hasStoppedEarly = false;
  readonly #source: MatchSource;
  readonly #filter: JobFilter;
  readonly #jobNames: readonly string[] | undefined;

  constructor(source: MatchSource, filter: JobFilter, reach: Reach = reachOf(source)) {
    this.#source = source;
    this.#filter = filter;
    this.#jobNames = reach.jobNames;
    this.mayLackLane = filter.lane !== undefined && reach.derivesLanes;
    this.mayLackTag = filter.tag !== undefined && reach.derivesTags;
    this.isThorough = reach.isThorough === true;
  }

  /**
   * For a bulk action. A caller without rules asks the workers whether the queue has any. If none is listed, only a
   * thorough caller assumes so. With `trustsTags`, only stored tags count.
   */
  static async forAction(
    source: MatchSource,
    filter: JobFilter,
    { isThorough = false, trustsTags = false } = {},
  ): Promise<ImpliedMatches> {
    const own = reachOf(source);
    const knowsRules = source.definition !== undefined || own.derivesLanes || own.derivesTags;
    const needsRules = filter.lane !== undefined || (filter.tag !== undefined && !trustsTags);
    const reach = needsRules && !knowsRules ? await readWorkersReach(source, isThorough) : own;
    return new ImpliedMatches(source, filter, { ...reach, isThorough, ...(trustsTags && { derivesTags: false }) });
  }

  /** Like {@link matches}, for several jobs. It reads the data of those that need it. */
  async select<Job extends Pick<JobSummary, "id"> & Partial<JobSummary>>(jobs: readonly Job[]): Promise<Job[]> {
    const filter = withParsedTimes(this.#filter);
    if (!this.mayLackLane && !this.mayLackTag) return jobs.filter((job) => matches(job, filter));
    const { engine, queue: queueName } = this.#source;
    const others = { ...filter, lane: undefined, tag: undefined };
    const found = jobs.filter((job) => matches(job, others) && this.#byFields(job) !== false);
    const isMatch = async (job: Job): Promise<boolean> => {
      if (this.#byFields(job) === true) return true;
      const [payload] = await readFields(engine, { id: job.id, queueName }, "payload");
      return payload !== undefined && (await this.test({ ...job, payload })) === true;
    };
    const verdicts = await readEach(found, isMatch, PAYLOADS_AT_ONCE);
    return found.filter((_, at) => verdicts[at]);
  }

  /** Whether a job has or implies the filter's lane and tag. Returns `undefined` if it counts the job as unchecked. */
  async test(job: StoredJob): Promise<boolean | undefined> {
    const known = this.#byFields(job);
    if (known !== undefined) return known;
    const { derivesLanes, derivesTags } = reachOf(this.#source);
    const implied = derivesLanes || derivesTags ? await impliedBy(this.#source, job).catch(() => undefined) : undefined;
    if (implied === undefined) return void this.uncheckedCount++;
    const { lane, tag } = this.#filter;
    const hasLane = lane === undefined || lane === job.lane || lane === implied.lane;
    return hasLane && (tag === undefined || [...(job.tags ?? []), ...implied.tags].includes(tag));
  }

  /** Returns the sets in which pending jobs wait until they move: the one without a lane, and those of job names. */
  async unmovedLanes(): Promise<Bytes[]> {
    const lanes = this.#jobNames?.map((name) => bytesOf(NAME_LANE_PREFIX + name)) ?? [];
    if (this.#jobNames === undefined)
      for await (const names of this.lanePages())
        lanes.push(...names.filter((name) => name.startsWith(NAME_LANE_PREFIX)));
    return ["", ...lanes.filter((lane) => lane !== bytesOf(this.#filter.lane ?? "")).sort()];
  }

  /** Yields the queue's lanes. The roles of workers and producers may not list them, and then leave them unchecked. */
  async *lanePages(): AsyncGenerator<Bytes[]> {
    const { engine, jobs, queue } = this.#source;
    try {
      yield* laneNameSnapshot(engine, new QueueKeys(queue));
    } catch (error) {
      if (this.isThorough || !isEchoMQError(error, "permission")) throw error;
      this.hasStoppedEarly ||= (await jobs.getCounts(queue, ["lanes"]).catch(ifDenied))?.lanes !== 0;
    }
  }

  /** Says what could not be checked, if anything. */
  get warning(): string | undefined {
    if (this.uncheckedCount === 0 && !this.hasStoppedEarly) return undefined;
    const { lane, tag } = this.#filter;
    const owner = this.mayLackTag ? `the tag ${quote(tag)}` : `the lane ${quote(lane)}`;
    const jobs = this.hasStoppedEarly ? "any other job" : `${this.uncheckedCount} other job(s)`;
    return `Could not check whether the data of ${jobs} implies ${owner}. That needs the queue's definition, its codec, and ACL permissions to list lanes (LRANGE, SSCAN, HSCAN).`;
  }

  /** Logs the {@link warning}, if there is one. */
  warn(logger: Logger): void {
    if (this.warning !== undefined)
      logger.warn(this.warning, { queue: this.#source.queue, unchecked: this.uncheckedCount });
  }

  /** Returns `undefined` if only the job's data can tell. */
  #byFields(job: Omit<StoredJob, "payload">): boolean | undefined {
    const { lane, tag } = this.#filter;
    const { tags = [] } = job;
    const lacksLane = lane !== undefined && lane !== job.lane;
    const lacksTag = tag !== undefined && !tags.includes(tag);
    if (lacksLane && !(this.mayLackLane && hasNoLane(job))) return false;
    if (lacksTag && !(this.mayLackTag && (tags.length === 0 || this.isThorough))) return false;
    return lacksLane || lacksTag ? undefined : true;
  }
}

async function readWorkersReach({ engine, queue }: MatchSource, ifNone: boolean): Promise<Reach> {
  const workers = (await readListedWorkers({ engine, keys: new QueueKeys(queue) }).catch(ifDenied)) ?? [];
  if (workers.length === 0) return { derivesLanes: ifNone, derivesTags: ifNone };
  const jobNames = [...new Set(workers.flatMap(({ lanedNames }) => lanedNames.map(String)))];
  return { derivesLanes: jobNames.length > 0, derivesTags: workers.some(({ derivesTags }) => derivesTags), jobNames };
}

function reachOf({ rules }: RuleSource): Reach {
  return {
    derivesLanes: rules?.laneOf !== undefined,
    derivesTags: rules?.tagsOf !== undefined,
    jobNames: rules?.jobNames,
  };
}
