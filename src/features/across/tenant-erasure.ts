/**
 * Erases a tenant: searches and removes until nothing is found, and waits in between for the jobs that must end first.
 *
 * A job that ends can add another, and adds a row to history. So history is erased between two searches that both find
 * nothing.
 */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import type { Logger, Ports } from "../../core/engine/ports.ts";
import { isSharedMode } from "../../core/engine/shared-mode.ts";
import { type AbortOptions, signalOf, unlessAborted } from "../../core/support/abort.ts";
import { type DurationInput, durationMs } from "../../core/support/duration.ts";
import { awaitingJobId } from "../../core/support/handler-tracker.ts";
import { assertBoolean, assertKnownOptions } from "../../core/support/option-check.ts";
import { sleep } from "../../core/support/sleep.ts";
import { canStall, timerTime } from "../../core/support/timer-time.ts";
import { isLive, readListedWorkers } from "../admin/worker-registry.ts";
import { type JobPlace, keyOf, readEach } from "../command/job-place.ts";
import { missingAmong } from "../command/missing-jobs.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { readQueueNames } from "../command/queue-names.ts";
import { readServerNow } from "../command/server-clock.ts";
import { aliasText } from "../deduplication/dedup-name.ts";
import { readAncestors, rowState } from "../flow/read/flow-parents.ts";
import { RowErasure } from "../history/history-erasure.ts";
import type { PastJob } from "../history/past-job.ts";
import { decodeTags } from "../job/job-tags.ts";
import type { QueueCore } from "../queue/queue.ts";
import { CONTEXT } from "../queue/queue-context.ts";
import type { JobSummary } from "../search/job-summary.ts";
import { tagPages } from "../search/tag-pages.ts";
import { currentStep } from "../steps/reading.ts";
import { ErasurePass, type PassContext, type Start } from "./erasure-pass.ts";
import { type Erasure, LISTED_MAX, notErasedError, oldWorkerError } from "./erasure-report.ts";
import { hadChildren } from "./job-children.ts";
import { eraseStaleTags } from "./job-traces.ts";
import type { Member } from "./removal-batch.ts";
import { type TenantFilter, whileAllHalted, wholeLanesOf } from "./tenant.ts";
import { TenantSearch } from "./tenant-search.ts";

/** Options of `erase`. */
export interface EraseOptions extends AbortOptions {
  /**
   * How long to wait for handlers to stop and undos to run, once it has cancelled them all. Default: 30 s. In a step,
   * whose worker may be needed for them, it is 0 without `force`. It is also 0 in a test world.
   */
  readonly timeout?: DurationInput | undefined;
  /** After that wait, removes what is left, and lists the lost work in `givenUp` and `notRun`. Default `false`. */
  readonly force?: boolean | undefined;
}

const TIMEOUT_MS_DEFAULT = 30_000;

/** The wait between two looks at the jobs that are left doubles from the first value to the second. */
const POLL_MS = { first: 25, max: 1000 };

/** How many more searches may find jobs once waiting is over. The end of a job can release the next. */
const LATE_SEARCHES = 3;

/** Under virtual time, the workers get this many turns of the event loop in place of a wait. */
const TEST_TURNS = 100;

/** Returns the queues in which to look now. */
export type QueueList = () => Promise<readonly QueueCore[]>;

/** `AcrossQueues` documents it. */
export async function eraseTenant(
  listQueues: QueueList,
  filters: readonly TenantFilter[],
  options: EraseOptions,
): Promise<Erasure> {
  assertKnownOptions(options, { owner: "erase", known: ["timeout", "force", "signal"] });
  const { force = false, timeout } = options;
  assertBoolean(force, "force");
  const givenMs = timeout === undefined ? undefined : durationMs(timeout, "timeout");
  const signal = signalOf(options);
  const done: Erasure = { jobs: 0, pastJobs: 0, schedulers: 0, givenUp: [], notRun: [], forcedCount: 0 };
  const queues = await listQueues();
  const source = queues[0]?.[CONTEXT];
  if (source === undefined) return done;
  const { engine, logger } = source;
  const stepKey = currentStep.getStore()?.key;
  const mayWait = canStall(engine.ports.clock) && (stepKey === undefined || force);
  // A step's key starts with the job's ID.
  const callerId = stepKey?.split(":")[0] ?? awaitingJobId();
  if (!force) await refuseOldWorkers(queues, done);
  const spared = new Set((await findCaller(engine, queues, callerId)).map(keyOf));
  const erasure = new TenantErasure({ ports: engine.ports, logger, listQueues, filters, spared, done, signal });
  const unchecked = await erasure.run({ force, timeoutMs: givenMs ?? (mayWait ? TIMEOUT_MS_DEFAULT : 0) });
  for (const queue of queues) for (const lane of wholeLanesOf(filters)) await resetLane(queue, lane);
  if (unchecked.length > 0) throw notErasedError(done, { left: [], leftCount: 0, unchecked });
  return done;
}

interface ErasureParts extends Pick<PassContext, "spared" | "done">, AbortOptions {
  readonly ports: Ports;
  readonly logger: Logger;
  readonly listQueues: QueueList;
  readonly filters: readonly TenantFilter[];
}

class TenantErasure implements PassContext {
  readonly spared: ReadonlySet<string>;
  readonly done: Erasure;
  readonly changed = new Map<string, QueuePlace>();
  readonly #parts: ErasureParts;
  readonly #byQueue = new Map<string, readonly TenantSearch[]>();
  #pass: ErasurePass;
  #isForced = false;

  constructor(parts: ErasureParts) {
    this.spared = parts.spared;
    this.done = parts.done;
    this.#parts = parts;
    this.#pass = new ErasurePass(this, { isForced: false, earlier: undefined });
  }

  get #searches(): TenantSearch[] {
    return [...this.#byQueue.values()].flat();
  }

  /** Returns the queues that it could not check completely. */
  async run({ force, timeoutMs }: { readonly force: boolean; readonly timeoutMs: number }): Promise<string[]> {
    await this.#openSearches();
    this.#parts.signal?.throwIfAborted();
    await this.#removeSchedulers();
    // Later searches hold nothing back, because the undos have to run.
    let isEmpty = await whileAllHalted(this.#searches, () => this.#search());
    const endsAt = timerTime(this.#parts.ports.clock) + timeoutMs;
    for (let late = 0; ;) {
      if (!isEmpty && !(await this.#waitForLeft(endsAt)) && ++late > LATE_SEARCHES) {
        const { left, leftCount } = this.#pass;
        if (!force || this.#isForced)
          throw notErasedError(this.done, { left, leftCount, unchecked: this.#unchecked() });
        [this.#isForced, late] = [true, 0];
      }
      const isLast = isEmpty;
      await this.#openSearches();
      isEmpty = await this.#search({ withPast: isLast });
      if (!isLast || !isEmpty) continue;
      await this.#finish();
      return this.#unchecked();
    }
  }

  placeOf(queue: string, from: QueuePlace): QueuePlace {
    return this.#byQueue.get(queue)?.[0]?.source ?? (queue === from.queue ? from : { engine: from.engine, queue });
  }

  async isMatch(queue: string, job: JobSummary): Promise<boolean> {
    for (const search of this.#byQueue.get(queue) ?? []) if (await search.isMatch(job)) return true;
    return false;
  }

  onForced(job: JobPlace, list: "givenUp" | "notRun"): void {
    const { id, queueName: queue } = job;
    const loss = list === "givenUp" ? "whose clean-up is still owed" : "whose shields may not have run";
    this.#parts.logger.warn(`A forced erasure removes job ${id}, ${loss}.`, {
      queue,
      id,
      consequence: "forced_erasure",
    });
    this.done.forcedCount += 1;
    if (this.done[list].length < LISTED_MAX) this.done[list].push(job);
  }

  /** Adds the queues that are new, and forgets what earlier searches could not check. */
  async #openSearches(): Promise<void> {
    const { listQueues, filters } = this.#parts;
    for (const queue of await listQueues()) {
      const searches = this.#byQueue.get(queue.name);
      for (const search of searches ?? []) search.forgetUnchecked();
      const open = () => readEach(filters, (filter) => TenantSearch.open(queue[CONTEXT], filter));
      this.#byQueue.set(queue.name, searches ?? (await open()));
    }
  }

  #unchecked(): string[] {
    return [...new Set(this.#searches.flatMap(({ source, hasUnchecked }) => (hasUnchecked ? source.queue : [])))];
  }

  /** Starts the next pass, with the jobs that the last one has left. */
  async #revisit(): Promise<ErasurePass> {
    this.#parts.signal?.throwIfAborted();
    const earlier = this.#pass;
    this.#pass = new ErasurePass(this, { isForced: this.#isForced, earlier });
    await this.#pass.visit([...earlier.held.values()]);
    await this.#pass.finish();
    return this.#pass;
  }

  /** Returns whether there is time left, and nothing that needs a person. */
  async #waitForLeft(endsAt: number): Promise<boolean> {
    const { ports } = this.#parts;
    const leftMs = () => endsAt - timerTime(ports.clock);
    for (let ms = POLL_MS.first; this.#pass.mayProgress && leftMs() > 0; ms = Math.min(ms * 2, POLL_MS.max)) {
      await unlessAborted(sleep(ports.clock, Math.min(ms, leftMs())), this.#parts.signal);
      await this.#revisit();
    }
    for (let turn = 0; turn < TEST_TURNS && this.#pass.mayProgress && !canStall(ports.clock); turn++)
      await new Promise<void>((resolve) => ports.later(resolve));
    return leftMs() > 0 && this.#pass.leftCount === 0;
  }

  /** Runs a pass over every queue. Returns whether it has found no job in memory. */
  async #search({ withPast = false } = {}): Promise<boolean> {
    const hadJobs = this.#pass.leftCount > 0;
    const pass = await this.#revisit();
    if (withPast) await this.#erasePast(pass);
    let isEmpty = !hadJobs;
    for (const search of this.#searches) {
      const place = search.source;
      for await (const page of search.jobs()) {
        this.#parts.signal?.throwIfAborted();
        const found = page.filter(({ id }) => !this.spared.has(keyOf({ id, queueName: place.queue })));
        isEmpty &&= found.length === 0;
        const plain = found.filter(({ isPlain }) => isPlain);
        await pass.batch.add(plain.map(({ id, state, tags }) => ({ id, place, state, tags, height: 0 })));
        await pass.visit(found.filter(({ isPlain }) => !isPlain).map(({ id }) => ({ id, place })));
      }
    }
    await pass.finish();
    return isEmpty && pass.leftCount === 0;
  }

  /** Erases what is left of the jobs that are gone, and the schedulers that jobs have added meanwhile. */
  async #erasePast(pass: ErasurePass): Promise<void> {
    await this.#removeSchedulers();
    for (const search of this.#searches) {
      const place = search.source;
      const rows = await RowErasure.open(place, this.#parts.signal);
      for await (const endings of rows === undefined ? [] : search.endings(rows)) {
        const missing = new Set(await missingAmong(place, endings.map(idOf)));
        // The next search finds such a job if it is still the tenant's.
        this.done.pastJobs += (await rows?.eraseJobs(endings.map(idOf).filter((id) => !missing.has(id)))) ?? 0;
        const gone = endings.filter(({ id }) => missing.has(id));
        await pass.visit(gone.filter(hadChildren).map((job) => startOf(place, job)));
        await pass.batch.add(gone.filter((job) => !hadChildren(job)).map((job) => goneJob(startOf(place, job))));
      }
    }
    await pass.finish();
    for (const { source: place, filter } of this.#searches) {
      // Beside a lane, an entry does not say whose job it was.
      if (filter.tag === undefined || filter.lane !== undefined) continue;
      for await (const ids of tagPages(place.engine, place.keys.base, filter.tag))
        await pass.batch.add((await missingAmong(place, ids)).map((id) => goneJob({ id, place })));
    }
    await pass.finish();
  }

  async #removeSchedulers(): Promise<void> {
    for (const search of this.#searches)
      for await (const id of search.schedulers())
        if (await search.source.schedulers.removeJobScheduler(id)) this.done.schedulers += 1;
  }

  /** An earlier call may have erased the last row and crashed, so it purges even if this one has found nothing. */
  async #finish(): Promise<void> {
    const places = new Map(this.changed);
    for (const { source, filter } of this.#searches) if (filter.lane !== undefined) places.set(source.queue, source);
    for (const place of places.values()) await eraseStaleTags(place);
    for (const { source } of this.#searches) places.set(source.queue, source);
    const erasures = await readEach([...places.values()], (place) => RowErasure.open(place), 1);
    for (const tables of new Set(erasures.map((rows) => rows?.tables))) await tables?.purge();
  }
}

function idOf({ id }: PastJob): string {
  return id;
}

function startOf(place: QueuePlace, { id, fields }: PastJob): Start {
  return { id, place, jobId: aliasText(fields.get("alias") ?? ""), tags: decodeTags(fields.get("tags") ?? "") };
}

function goneJob(start: Start): Member {
  return { ...start, state: undefined, height: 0 };
}

/** Such a worker does not mark the jobs that its undos add, so the erasure would delete the refunds that it causes. */
async function refuseOldWorkers(queues: readonly QueueCore[], done: Erasure): Promise<void> {
  await readEach(queues, async (queue) => {
    const source = queue[CONTEXT];
    const old = ((await readListedWorkers(source).catch(ifDenied)) ?? []).filter((each) => each.isTooOldToRecord);
    if (old.length === 0) return;
    const now = await readServerNow(source.engine);
    if (old.some((worker) => isLive(worker, now))) throw oldWorkerError(done, source.queue);
  });
}

/** Returns the calling job and its ancestors. */
async function findCaller(engine: Engine, queues: readonly QueueCore[], id?: string): Promise<JobPlace[]> {
  if (id === undefined) return [];
  const names = new Set([...queues.map(({ name }) => name), ...((await readQueueNames(engine).catch(ifDenied)) ?? [])]);
  for (const queueName of names)
    if ((await rowState(engine, { id, queueName }).catch(ifDenied)) !== undefined)
      return [{ id, queueName }, ...(await readAncestors(engine, { id, queueName }))];
  return [];
}

/** A pause stays, so that a late job does not run. */
async function resetLane(queue: QueueCore, name: string): Promise<void> {
  const lane = queue.lane(name);
  await lane.ordered(null);
  await lane.limit(null);
  await lane.weight(null);
  if (isSharedMode(queue[CONTEXT].engine)) return;
  await lane.rate(null);
  await lane.maxWaiting(null);
}
