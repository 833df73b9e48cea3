/** The rules of history. Each compares the ledger with what SQL or the API shows, and yields its violations. */

import { isDeepStrictEqual } from "node:util";
import type * as Api from "../../../../src/index.ts";
import type { Database, Row } from "./database.ts";
import { FILLER_BYTES, type Program } from "./program.ts";
import type { Data, Job, Ledger } from "./shop.ts";

/** What the rules look at. */
export interface World {
  readonly program: Program;
  readonly ledger: Ledger;
  readonly database: Database;
  /** Two clients of the queue. The second sees only memory. */
  readonly queue: Api.Queue;
  readonly memory: Api.Queue;
  /** Every row that the player has seen, by sequence number. */
  readonly seen: Map<number, Row>;
  readonly situations: Set<string>;
}

export type Rule<Facts extends unknown[]> = (...facts: Facts) => Iterable<string> | AsyncIterable<string>;

/** How a job that has left memory reads after each kind of ending. */
const STATES: Readonly<Record<string, string>> = { completed: "completed", dead: "dead", cancelled: "dead" };

const kept = ({ endings, erasedCount }: Job) => endings.slice(erasedCount);

const pastState = (job: Job) => STATES[kept(job).at(-1)?.ending ?? ""] ?? "absent";

function* differences(job: Job, what: string, found: unknown, expected: unknown): Iterable<string> {
  const text = (value: unknown) => JSON.stringify(value)?.replaceAll(/\.{9,}/g, "…");
  if (!isDeepStrictEqual(found, expected))
    yield `${what} of ${job.data.label} (${job.id}): ${text(found)} instead of ${text(expected)}`;
}

export function countUnsaved(world: World): number {
  return [...world.ledger.values()].flatMap(kept).length - world.database.rows().length;
}

/** A job's rows are its first endings, and all of them after a flush. A row never changes. */
export function* rowsAreEndings(world: World, { isComplete }: { isComplete: boolean }): Iterable<string> {
  const rows = world.database.rows();
  const parsed = (text: string | null): unknown => JSON.parse(text ?? "null");
  for (const { id } of rows) if (!world.ledger.has(id)) yield `${id} has a row, but no such job has ended`;
  for (const job of world.ledger.values()) {
    const own = rows.filter(({ id }) => id === job.id);
    const found = own.map(({ ending, data, result }) => ({ ending, data: parsed(data), result: parsed(result) }));
    const expected = kept(job).map(({ ending, data, result = null }) => ({ ending, data, result }));
    yield* differences(job, "the rows", found, isComplete ? expected : expected.slice(0, own.length));
    for (const row of own) world.seen.getOrInsert(row.sequence, row);
    const earlier = [...world.seen.values()].filter(({ id }) => id === job.id);
    yield* differences(job, "the stored rows", own, earlier);
    for (const { ending } of own) world.situations.add(ending);
  }
}

export function* erasedDataStaysAway({ ledger, database }: World): Iterable<string> {
  const erased = [...ledger.values()].filter((job) => job.erasedCount > 0 && kept(job).length === 0);
  const text = erased.length > 0 ? database.text() : "";
  // An order's record also has the result of its child.
  for (const { data, name } of erased)
    if (name !== "child" && text.includes(data.label)) yield `the database has data of the erased ${data.label}`;
}

export async function* readsFindPastJobs(world: World): AsyncIterable<string> {
  const { queue, memory, ledger, situations } = world;
  const states = new Map<string, string>();
  for (const job of ledger.values()) {
    const { id } = job;
    const endings = kept(job);
    const found = (await queue.getEndings(id)).map(({ ending, job: { data, returnValue }, steps }) => ({
      ending,
      data,
      steps: steps.flatMap(({ name, kind }) => (kind === "run" && /^(?:charge|bill|reserve)$/.test(name) ? name : [])),
      ...(ending === "completed" && { result: returnValue }),
    }));
    yield* differences(job, "getEndings", found, endings);
    const live = await memory.getState(id);
    states.set(id, live === "absent" ? pastState(job) : live);
    yield* differences(job, "getState", await queue.getState(id), states.get(id));
    if (live !== "absent") continue;
    const last = pastState(job) === "absent" ? undefined : endings.at(-1);
    yield* differences(job, "getJob", (await queue.getJob(id))?.data, last?.data);
    if (last?.ending === "completed")
      yield* differences(job, "result", await queue.result(id).catch(String), last.result);
    if (last !== undefined) situations.add(countUnsaved(world) === 0 ? "read a row" : "read beside snapshots");
  }
  for (const tag of new Set([...ledger.values()].flatMap(({ opts }) => opts.tags ?? []))) {
    const jobs = [...ledger.values()].filter(({ id, opts }) => opts.tags?.includes(tag) && states.get(id) !== "absent");
    const expected = jobs.map(({ id }) => `${id} ${states.get(id)}`).toSorted();
    const found = (await searchAll(queue, tag)).map(({ id, state }) => `${id} ${state}`).toSorted();
    if (!isDeepStrictEqual(found, expected))
      yield `a search for ${tag} finds [${found.join()}], not [${expected.join()}]`;
  }
  yield* jobIdMeansLatestRun(world);
}

async function* jobIdMeansLatestRun({ ledger, queue, memory }: World): AsyncIterable<string> {
  const runs = [...ledger.values()].filter(({ opts }) => opts.jobId !== undefined);
  const [latest] = runs.toSorted((one, other) => other.endedOrder - one.endedOrder);
  if (latest === undefined || runs.some(({ erasedCount }) => erasedCount > 0) || (await memory.getJob("key"))) return;
  const expected = pastState(latest) === "absent" ? undefined : latest.id;
  yield* differences(latest, "the job with the jobId", (await queue.getJob("key"))?.id, expected);
}

async function searchAll(queue: Api.Queue, tag: string, cursor?: string): Promise<Api.JobSummary[]> {
  const page = await queue.searchJobs({ tag }, { limit: 2, cursor });
  return [...page.jobs, ...(page.cursor === undefined ? [] : await searchAll(queue, tag, page.cursor))];
}

interface Retry {
  /** It had left memory, with `before` endings, of which the last had this order. */
  readonly job: Job;
  readonly before: number;
  readonly endedOrder: number;
  readonly force: boolean;
  /** The outcome or the error code of each operator. */
  readonly outcomes: readonly string[];
}

export async function* retriesRunOnceOrRefuse(world: World, retry: Retry): AsyncIterable<string> {
  const { ledger, memory, situations } = world;
  const { job, before, force, outcomes } = retry;
  const told = `${job.data.label} (${job.id}) was retried with [${outcomes.join()}]`;
  const accepted = outcomes.filter((outcome) => outcome === "ok").length;
  const later = job.endings.slice(before).map(({ ending }) => ending);
  const runs = later.length + (job.isFinished ? 0 : 1);
  if (runs !== accepted || later.slice(0, -1).includes("completed"))
    yield `${told}, and has ended as [${later.join()}]`;
  if (new Set(job.steps).size < job.steps.length) yield `${told}, and has repeated a step`;
  if (accepted === 0 && (await memory.getState(job.id)) !== "absent") yield `${told}, and was left in memory`;

  const isDead = pastState({ ...job, endings: job.endings.slice(0, before) }) === "dead";
  const others = [...ledger.values()].filter((other) => other !== job && job.opts.jobId && other.opts.jobId);
  const isReused = others.some(
    (other) => !other.isFinished || (kept(other).length > 0 && other.endedOrder > retry.endedOrder),
  );
  const isDismissed = job.removedAfter === before || job.endings[before - 1]?.ending === "cancelled";
  const mustRefuse = !isDead || job.hasRelatives || ((isReused || isDismissed) && !force);
  if (mustRefuse && accepted > 0) yield `${told}, but must be refused`;
  // These have further reasons, which hold in memory too: an undo that has run, or an ID that another job holds.
  const mayRefuse = mustRefuse || job.name === "order" || job.opts.deduplication !== undefined || others.length > 0;
  if (!mayRefuse && accepted === 0) yield `${told}, but must run`;
  if (isDead) situations.add(accepted > 0 ? "retried from history" : "retry refused");
}

interface Admission {
  readonly label: string;
  readonly outcome: Api.EchoMQError | { readonly id: string };
  /** The endings that had no row before the add. */
  readonly unsaved: number;
  readonly isFlushed: boolean;
}

export function* onlyFullBacklogsRefuse(
  world: World,
  { label, outcome, unsaved, isFlushed }: Admission,
): Iterable<string> {
  const { maxBacklogBytes = Number.POSITIVE_INFINITY } = world.program;
  if (!(outcome instanceof Error)) {
    const isNew = [...world.ledger.values()].some(({ data }) => data.label === label);
    if (isNew && unsaved * FILLER_BYTES > maxBacklogBytes) yield `${label} was accepted behind ${unsaved} endings`;
    return;
  }
  world.situations.add("add refused");
  const { code, message } = outcome;
  const mayBeFull = Number.isFinite(maxBacklogBytes) && !isFlushed;
  if (code !== "backlog_full" || !/history/.test(message) || !mayBeFull) yield `${label} was refused: ${message}`;
  if ([...world.ledger.values()].some(({ data }) => data.label === label)) yield `${label} was refused, but has run`;
}

/** At rest, a job is finished unless it waits for the operator, and each order has the jobs that it adds. */
export function* acceptedWorkGoesOn(world: World): Iterable<string> {
  const jobs = [...world.ledger.values()];
  const has = ({ label }: Data, what: string) =>
    jobs.some(({ data }) => data.label === label.replace(">", ` ${what}>`));
  for (const { name, data, endings, isFinished, isApproved } of jobs) {
    if (!isFinished && name !== "later" && (name !== "order" || isApproved)) yield `${data.label} has not finished`;
    if (name !== "order") continue;
    const owed = isApproved ? ["child", "receipt"] : endings[0]?.ending === "cancelled" ? ["refund"] : [];
    for (const what of owed) if (!has(data, what)) yield `${data.label} lacks its ${what}`;
    if (owed.length > 0 && countUnsaved(world) * FILLER_BYTES > (world.program.maxBacklogBytes ?? Number.NaN))
      world.situations.add("went on beside a full backlog");
  }
}
