/**
 * Says where an operator's change succeeds without the effect that it reports, for the CLI and the dashboard.
 *
 * None of these functions rejects: a user may be allowed to change a queue, but not to read it.
 */

import { quote } from "../../protocol/quote.ts";
import { NAME_LANE_PREFIX } from "../../protocol/shared-values.ts";
import { pausedLanesKey } from "../../transition/store/keys.ts";
import { explainJob } from "../admin/explain.ts";
import { readPauses } from "../admin/pauses.ts";
import { counted } from "../health/queue-check.ts";
import type { Lane } from "../lane/lane.ts";
import { isLaneInUse } from "../lane/lane-status.ts";
import { readFailingChildren } from "../search/failing-children.ts";
import type { JobFilter } from "../search/job-filter.ts";
import type { JobSummary } from "../search/job-summary.ts";
import { searchJobs } from "../search/search-jobs.ts";
import type { QueueCore } from "./queue.ts";
import { CONTEXT } from "./queue-context.ts";

type Warnings<Args extends unknown[]> = (core: QueueCore, ...args: Args) => Promise<string[]>;

const RECIPE = "To hold work, see node_modules/echomq/docs/guide/repairing-workflows.md#holding-work";

/** The bounds of each search for stored jobs. */
const SAMPLE = { limit: 1000, budget: 10_000 };

const AWAITED: Readonly<Record<string, string>> = { wait: "a message", call: "a child job", children: "child jobs" };

function orNone<Args extends unknown[]>(read: Warnings<Args>): Warnings<Args> {
  return (core, ...args) => read(core, ...args).catch(() => []);
}

/** For the lane `@name`, finds jobs of that name. For any other lane, finds none. */
async function jobsOfName(core: QueueCore, lane: string, filter: JobFilter = {}): Promise<JobSummary[]> {
  if (!lane.startsWith(NAME_LANE_PREFIX)) return [];
  return (await searchJobs(core[CONTEXT], { ...filter, name: lane.slice(NAME_LANE_PREFIX.length) }, SAMPLE)).jobs;
}

/** Apart from a rate, a setting of the lane `@name` misses the jobs of that name that have another lane. */
export const nameLaneWarnings: Warnings<[lane: string]> = orNone(async (core, lane) => {
  const job = (await jobsOfName(core, lane)).find((each) => (each.lane ?? lane) !== lane);
  if (job === undefined) return [];
  return [
    `this will not hold or limit ${quote(job.name)} jobs that have a lane, such as ${quote(job.lane)}. ${RECIPE}`,
  ];
});

/** A job enters the lane `@name` only after it was added, so that lane's backlog cap does not reject it. */
export const nameCapWarnings: Warnings<[lane: string]> = orNone(async (core, lane) => {
  const [job] = await jobsOfName(core, lane);
  return job === undefined ? [] : [`this cap rejects only jobs that are added with the lane ${quote(lane)}`];
});

/** Any name is a valid lane, so a misspelled one is not rejected. Call it before you change the lane. */
export async function unusedLaneWarnings(lane: Lane): Promise<string[]> {
  // The lane of a job name gets its jobs only once it has a setting.
  const status = lane.name.startsWith(NAME_LANE_PREFIX) ? undefined : await lane.status().catch(() => undefined);
  if (status === undefined || isLaneInUse(status)) return [];
  return [`the lane ${quote(lane.name)} has no pending or active jobs and had no settings: check its name`];
}

/** The jobs that a pause of these lanes, or else of the queue, does not stop. */
export const pauseWarnings: Warnings<[lanes: readonly string[] | undefined]> = orNone(async (core, lanes) => {
  const warnings: string[] = [];
  let active = lanes === undefined ? (await core.getJobCounts("active")).active : 0;
  for (const lane of lanes ?? []) {
    warnings.push(...(await nameLaneWarnings(core, lane)));
    // A job enters the lane of its name only if that lane had a setting before the job started.
    const outside = (await jobsOfName(core, lane, { state: "active" })).filter((job) => job.lane === undefined);
    active += (await core.lane(lane).counts()).active + outside.length;
  }
  const rule = "A running job finishes, and a running workflow starts further steps until it finishes or has to wait";
  return active === 0 ? warnings : [...warnings, `still active: ${counted(active, "job")}. ${rule}`];
});

/** The pause of the whole queue, which outlasts that of a lane or a worker. */
export const queuePauseWarnings: Warnings<[]> = orNone(async (core) =>
  (await core.isPaused()) ? [`still paused: the queue ${quote(core.name)}. No job starts until it is resumed`] : [],
);

/** The pauses that remain after these lanes, or else the queue, were resumed. */
export const resumeWarnings: Warnings<[lanes: readonly string[] | undefined]> = orNone(async (core, lanes) => {
  const { engine, keys } = core[CONTEXT];
  const lane = lanes === undefined ? Number(await engine.command(["SCARD", pausedLanesKey(keys.base)])) : 0;
  const worker = (await core.workers().catch(() => [])).filter(({ isPaused }) => isPaused).length;
  const others = Object.entries({ lane, worker })
    .filter(([, count]) => count > 0)
    .map(([noun, count]) => `still paused: ${counted(count, noun)}. Each ${noun} must be resumed separately`);
  return [...(await queuePauseWarnings(core)), ...others];
});

/** The pauses that keep one job from going on. */
export const jobPauseWarnings: Warnings<[id: string]> = orNone(async (core, id) => {
  const pauses = await readPauses(core[CONTEXT].engine, await core[CONTEXT].placeOf(id));
  return pauses.map((pause) => `still paused: ${pause}. Until it is resumed, job ${id} cannot run or clean up`);
});

/** After a bulk cancellation, the pauses that keep the first cancelled workflow from cleaning up. */
export const cancelWarnings: Warnings<[lane: string | undefined]> = orNone(async (core, lane) => {
  const { jobs } = await searchJobs(core[CONTEXT], { state: "pending", ...(lane && { lane }) }, SAMPLE);
  const job = jobs.find(({ isCancelled }) => isCancelled);
  return job === undefined ? [] : await jobPauseWarnings(core, job.id);
});

/** Reads the kinds of a job's reasons, and describes each waiting step. A sleep or a backoff gives `undefined`. */
async function readWaits(core: QueueCore, id: string): Promise<{ kinds: string[]; steps: (string | undefined)[] }> {
  const context = core[CONTEXT];
  const { reasons } = await explainJob(context, await context.idOf(id), readFailingChildren);
  const waiting = reasons.flatMap((reason) => (reason.kind === "steps" ? reason.waiting : []));
  const steps = waiting.map(({ name, kind, limiter }) => {
    const awaited = limiter === undefined ? AWAITED[kind] : "a permit";
    return awaited && `step ${quote(name)} waits for ${awaited}`;
  });
  return { kinds: reasons.map(({ kind }) => kind), steps };
}

/** What can make a job run before the end of a new delay, which moves only delays, sleeps and backoffs. */
export const delayWarnings: Warnings<[id: string]> = orNone(async (core, id) => {
  const { kinds, steps } = await readWaits(core, id);
  const wait = kinds.includes("blocked") ? "it is blocked and waits for a retry" : steps.find(Boolean);
  return wait === undefined ? [] : [`this will not hold the job: ${wait}, which a delay does not postpone. ${RECIPE}`];
});

/** What keeps a promoted job waiting. Call it before the promotion, which wakes a workflow. */
export const promoteWarnings: Warnings<[id: string]> = orNone(async (core, id) => {
  const { kinds, steps } = await readWaits(core, id);
  let wait = steps.includes(undefined) ? undefined : steps[0];
  if (steps.length === 0 && kinds.includes("limiter")) wait = "it needs a permit";
  if (kinds.includes("follows")) wait = "it runs after an earlier job with the same deduplication ID";
  const pauses = await jobPauseWarnings(core, id);
  return wait === undefined ? pauses : [`this does not end the job's wait: ${wait}`, ...pauses];
});
