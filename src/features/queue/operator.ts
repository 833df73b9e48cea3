/**
 * Operations on a whole queue: pause, drain, obliterate, clean, and retry all dead jobs. They run in bounded batches,
 * so other calls can interleave. A failure keeps completed batches, and a rerun continues from there. Every loop
 * terminates under load because it uses a cursor or is bounded by the initial job count.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { unlessNodeDown } from "../../core/engine/node-status.ts";
import { FLOW_DELIVERY_MAX } from "../../core/support/defaults.ts";
import { type Duration, durationMs } from "../../core/support/duration.ts";
import { assertBoolean, assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { progressHook, type SliceOptions } from "../../core/support/slice-options.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { idTime, isValidId } from "../../protocol/id.ts";
import { QUEUES_KEY } from "../../protocol/key-names.ts";
import { quote } from "../../protocol/quote.ts";
import { activeCountsKey, laneKey, workersKey } from "../../transition/store/keys.ts";
import { hiddenJobPages } from "../admin/hidden-jobs.ts";
import { listKey } from "../admin/list-key.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { cursorAfter, readIdPage, readScoredPage } from "../command/id-page.ts";
import type { Jobs } from "../command/job-commands.ts";
import { keyPages, namePages } from "../command/key-pages.ts";
import { laneNameSnapshot } from "../command/lane-names.ts";
import { CLEANED_STATES, type CleanedState, OPERATOR_BUDGET_DEFAULT } from "../command/operator-commands.ts";
import { recallPrefetched, requestRecall } from "../command/prefetch-recall.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import { listedWordFor } from "../command/state-names.ts";
import { deliverSignals, flushSignals } from "../flow/flow-delivery.ts";
import { discardJobs, FAIL_PARENTS, removalWord } from "../flow/job-actions.ts";
import { drainAroundWorkflows, drainLane } from "../lane/drain-waiting.ts";
import { drainLines } from "../permits/drain-lines.ts";
import { applyToJobs, type BulkSource } from "../search/bulk-actions.ts";
import { assertValues, warnOfMissing } from "../search/missing-values.ts";
import { BulkRetry, type BulkRetryOptions } from "../steps/operator/bulk-retry.ts";
import { withoutWorkflows } from "../steps/operator/suspended-jobs.ts";

/** Maximum key scans before {@link Operator.obliterate} gives up on keys that producers keep writing. */
const PASSES_MAX = 10;

/** Maximum running handlers that {@link Operator.obliterate} aborts at once. */
const ABORTS_MAX = 1000;

/** Maximum times {@link Operator.obliterate} pauses a queue that is concurrently resumed or obliterated. */
const PAUSES_MAX = 10;

/** Keys per `PURGE`. */
const PURGE_KEYS = 500;

/** Known `drain` options, with hints for names from other libraries. */
const DRAIN_HELP = {
  owner: "drain",
  example: "drain({ scheduled: true })",
  foreign: { delayed: "use scheduled: true to remove delayed jobs" },
} as const;

/** Which jobs to remove in addition to pending jobs without a lane. */
export interface DrainOptions extends SliceOptions {
  /** Also removes jobs waiting in lanes. Default false. */
  readonly lanes?: boolean;
  /** Also removes delayed jobs and scheduled retries. Default false. */
  readonly scheduled?: boolean;
  /** Also removes workflows in progress, which have started a step. Their undos do not run. Default false. */
  readonly suspended?: boolean;
  /** @deprecated Use `scheduled`. */
  readonly schedule?: boolean;
}

/** Options for obliterating a queue. `onProgress` is approximate: it counts jobs (in whole batches), lanes and keys. */
export interface ObliterateOptions extends SliceOptions {
  /** Pauses the queue and removes active jobs too. Default false: the queue must already be paused and idle. */
  readonly force?: boolean;
}

/** Options for retrying all dead jobs. */
export interface RetryDeadOptions extends SliceOptions, BulkRetryOptions {}

/** Selects the jobs to clean. */
export interface CleanOptions extends SliceOptions {
  readonly state: CleanedState;
  /**
   * Minimum age, measured from the finish time for dead and completed jobs, otherwise from when they were added.
   * Default 0, which selects all.
   */
  readonly olderThan?: Duration;
  /** Maximum jobs to remove. Default: all. */
  readonly limit?: number;
  /** Selects this lane's pending jobs. If omitted, `pending` means jobs without a lane. */
  readonly lane?: string;
  /** Also selects unfinished jobs that have started a step. Their undos do not run. Default false. */
  readonly suspended?: boolean;
  /** Counts matching jobs, including locked ones, without removing them. Default false. */
  readonly dryRun?: boolean;
}

/** The operations of one queue. */
export class Operator {
  readonly #jobs: Jobs;
  readonly #engine: Engine;
  readonly #queue: string;
  readonly #keys: QueueKeys;

  constructor(engine: Engine, jobs: Jobs, queue: string) {
    this.#engine = engine;
    this.#jobs = jobs;
    this.#queue = queue;
    this.#keys = new QueueKeys(queue);
  }

  /** Removes pending jobs without a lane, plus those the options select. Returns the number removed. */
  async drain(options: DrainOptions = {}): Promise<number> {
    assertKnownOptions(options, {
      ...DRAIN_HELP,
      known: ["lanes", "scheduled", "schedule", "suspended", "onProgress"],
    });
    const { lanes = false, schedule: released = false, scheduled = released, suspended = false } = options;
    const onProgress = progressHook(options);
    assertBoolean(lanes, "lanes");
    assertBoolean(released, "schedule");
    assertBoolean(scheduled, "scheduled");
    assertBoolean(suspended, "suspended");
    const spares = !suspended;
    const keepsSuspended = scheduled && spares;
    const schedule = scheduled && !keepsSuspended;
    // A scheduled job can block its lane. Removing it first would let a worker take the jobs behind it.
    let drained = scheduled || lanes ? await this.#drainBusyLanes({ lanes, spares }, onProgress) : 0;
    const from = (before: number) => (more: number) => onProgress(before + more);
    if (keepsSuspended) drained += await this.#drainUnsuspended(from(drained));
    const counts = await this.#jobs.getCounts(this.#queue, ["pending", "schedule", "lanes"]);
    // One call is needed even if nothing waits, to mark the jobs that workers have prefetched.
    const most = drained + Math.max(1, counts.pending + (schedule ? counts.schedule : 0) + (lanes ? counts.lanes : 0));
    const keys = [this.#keys.pending, this.#keys.base, ...(schedule ? [this.#keys.schedule] : [])];
    const args = [String(OPERATOR_BUDGET_DEFAULT), lanes ? "1" : "0", removalWord(spares)];
    while (drained < most) {
      const removed = numberReply(await this.#engine.act("DRAIN", keys, args));
      drained += removed;
      onProgress(drained);
      if (removed < OPERATOR_BUDGET_DEFAULT) break;
    }
    // A marked job is deleted when its worker undoes the claim.
    await requestRecall(this.#engine, this.#keys);
    if (spares) {
      const rest = { engine: this.#engine, queue: this.#queue, most: Math.min(counts.pending, most - drained) };
      drained += await drainAroundWorkflows({ ...rest, onProgress: from(drained) }, this.#keys.pending);
    }
    const names = laneNameSnapshot(this.#engine, this.#keys);
    if (lanes) drained += await this.#drainLanes(names, { spares, most: most - drained }, from(drained));
    else drained += await this.#drainHidden({ spares, delayed: scheduled }, from(drained));
    // Last, because such a job can block its lane.
    const lines = { engine: this.#engine, queue: this.#queue, lane: lanes ? undefined : "", spares };
    drained += await drainLines({ ...lines, onProgress: from(drained) });
    if (drained > 0) await flushSignals(this.#engine, this.#queue);
    return drained;
  }

  /** Deletes all of the queue's data. See docs/guide/managing-queues.md for the effect on running workers. */
  async obliterate(options: ObliterateOptions = {}): Promise<void> {
    assertKnownOptions(options, {
      owner: "obliterate",
      known: ["force", "onProgress"],
      example: "obliterate({ force: true })",
      foreign: { count: "the batch size is fixed", budget: "the batch size is fixed" },
    });
    const { force = false } = options;
    assertBoolean(force, "force");
    const onProgress = progressHook(options);
    let done = 0;
    const onSlice = (more: number): void => {
      done += more;
      onProgress(done);
    };
    await this.#takeAll(force, onSlice);
    // The queue is gone either way. If the registry's cluster primary is down, only its name stays listed.
    await unlessNodeDown(this.#engine, QUEUES_KEY, () =>
      this.#engine.command(["SREM", QUEUES_KEY, bytesOf(this.#queue)]),
    );
  }

  /** Removes jobs in a state by age and returns the count. */
  async clean(source: BulkSource, options: CleanOptions): Promise<number> {
    assertKnownOptions(options, {
      owner: "clean",
      known: ["state", "olderThan", "limit", "lane", "suspended", "dryRun", "onProgress"],
      example: 'clean({ state: "dead", olderThan: "1d" })',
      foreign: { grace: "use olderThan", age: "use olderThan", type: "use state", count: "use limit" },
    });
    const state = checkedCleanState(options);
    const { limit = Number.MAX_SAFE_INTEGER, dryRun = false, suspended = false } = options;
    assertBoolean(suspended, "suspended");
    assertWhole(limit, "limit", { min: 1, max: Number.MAX_SAFE_INTEGER });
    assertBoolean(dryRun, "dryRun");
    const onProgress = progressHook(options);
    const olderThanMs = durationMs(options.olderThan ?? 0, "olderThan");
    const bornBefore = (await readServerNow(this.#engine)) - olderThanMs;
    const key = listKey(this.#keys, state, options.lane);
    assertValues(options, ["lane"]);
    warnOfMissing("clean", options, ["olderThan"], source.logger);
    if (options.lane !== undefined) {
      const filter = { state, lane: options.lane, until: new Date(Math.max(0, bornBefore)) };
      return await applyToJobs(source, "removeJobs", { filter, options: { limit, suspended, dryRun, onProgress } });
    }
    const slice = { key, limit: OPERATOR_BUDGET_DEFAULT, ascending: true };
    let [scanned, removed] = [0, 0];
    const cleanPage = async (ids: readonly string[]): Promise<void> => {
      const aged = await this.#olderIn(state, ids, bornBefore);
      const free = suspended ? aged : await withoutWorkflows(this.#engine, this.#queue, state, aged);
      const old = free.slice(0, limit - removed);
      if (old.length > 0)
        removed += dryRun ? old.length : await discardJobs(this.#engine, this.#queue, state, old, !suspended);
      onProgress(removed);
    };
    const isDone = (): boolean => removed >= limit;
    let cursor: string | undefined;
    do {
      const page = await readScoredPage(this.#engine, { ...slice, cursor, rank: dryRun ? scanned : scanned - removed });
      // Finished jobs are sorted by their finish time, so the first young one ends the search.
      const places = isFinished(state) ? page.filter(({ score }) => score <= bornBefore) : page;
      scanned += places.length;
      await cleanPage(places.map(({ id }) => id));
      const last = places[slice.limit - 1];
      cursor = last === undefined ? undefined : cursorAfter(last);
    } while (cursor !== undefined && !isDone());
    if (state !== "pending") return removed;
    for await (const ids of hiddenJobPages(this.#engine, this.#keys, { implicit: true, delayed: false })) {
      if (isDone()) break;
      await cleanPage(ids);
    }
    return removed;
  }

  /** Requeues all dead jobs and returns the count. */
  async retryDead(source: BulkSource, options: RetryDeadOptions = {}): Promise<number> {
    assertKnownOptions(options, {
      owner: "retryDead",
      known: ["onProgress", "onSkip", "skipFailedChildren"],
      foreign: { filter: "use retryJobs(filter)", limit: "use retryJobs({}, { limit })" },
    });
    const onProgress = progressHook(options);
    const retry = new BulkRetry(source, options);
    const key = this.#keys.dead;
    // Stop at the initial count, so that jobs that keep dying cannot cause an infinite loop.
    let left = (await this.#jobs.getCounts(this.#queue, ["dead"])).dead;
    let [scanned, revived] = [0, 0];
    let cursor: string | undefined;
    while (left > 0) {
      const limit = Math.min(left, OPERATOR_BUDGET_DEFAULT);
      const page = await readIdPage(this.#engine, { key, cursor, limit, rank: scanned - revived, ascending: true });
      scanned += page.ids.length;
      // Invalid IDs have no job hash. Leave them to the doctor.
      const ids = page.ids.filter((id) => isValidId(id));
      revived += await retry.add(ids);
      onProgress(revived);
      cursor = page.cursor;
      left = cursor === undefined ? 0 : left - limit;
    }
    return revived + (await retry.finish((parents) => onProgress(revived + parents)));
  }

  // Draining.

  /** Drains the schedule, except for jobs that have started a step. Those that stay shift the next page. */
  async #drainUnsuspended(onProgress: (done: number) => void): Promise<number> {
    const { pending, base, schedule } = this.#keys;
    const size = (await this.#jobs.getCounts(this.#queue, ["schedule"])).schedule;
    let drained = 0;
    for (let scanned = 0; scanned < size; scanned += OPERATOR_BUDGET_DEFAULT) {
      const args = [String(OPERATOR_BUDGET_DEFAULT), "0", removalWord(true), String(scanned - drained)];
      drained += numberReply(await this.#engine.act("DRAIN", [pending, base, schedule], args));
      onProgress(drained);
    }
    return drained;
  }

  /** Drains the lanes that a job runs in or blocks. Without `lanes`, drains only the jobs that count as laneless. */
  async #drainBusyLanes(
    { lanes, spares }: { readonly lanes: boolean; readonly spares: boolean },
    onProgress: (done: number) => void,
  ): Promise<number> {
    const busy = activeCountsKey(this.#keys.base);
    if ((await this.#engine.command(["EXISTS", busy])) === 0) return 0;
    if (!lanes) return await this.#drainHidden({ spares, delayed: true }, onProgress);
    const how = { spares, most: Number.POSITIVE_INFINITY };
    return await this.#drainLanes(namePages(this.#engine, busy, "hash"), how, onProgress);
  }

  /** Drains the jobs in lanes that EchoMQ chose, and with `delayed` the delayed jobs in ordered lanes. */
  async #drainHidden(
    { spares, delayed }: { readonly spares: boolean; readonly delayed: boolean },
    onProgress: (done: number) => void,
  ): Promise<number> {
    let drained = 0;
    for await (const ids of hiddenJobPages(this.#engine, this.#keys, { implicit: true, delayed })) {
      drained += await discardJobs(this.#engine, this.#queue, "pending", ids, spares);
      onProgress(drained);
    }
    return drained;
  }

  /** Drains lanes one by one, such as those that `DRAIN` misses because too many empty lanes precede them. */
  async #drainLanes(
    pages: AsyncIterable<Bytes[]>,
    { spares, most }: { readonly spares: boolean; readonly most: number },
    onProgress: (done: number) => void,
  ): Promise<number> {
    let drained = 0;
    if (most <= 0) return drained;
    const how = { engine: this.#engine, queue: this.#queue, spares };
    for await (const names of pages) {
      const sizes = await Promise.all(
        names.map((name) => this.#engine.command(["ZCARD", laneKey(this.#keys.base, name)])),
      );
      for (const [at, name] of names.entries()) {
        const before = drained;
        const size = drained < most ? numberReply(sizes[at]) : 0;
        drained += await drainLane({ ...how, most: size, onProgress: (done) => onProgress(before + done) }, name);
      }
    }
    return drained;
  }

  /** Pauses the queue and resolves once no prefetched job can start any more. */
  async pause(): Promise<void> {
    await this.#jobs.pause(this.#queue);
    await recallPrefetched(this.#engine, this.#keys);
  }

  // Obliterating.

  /**
   * Delivers removed jobs' signals to parents in other queues, which would wait forever if the signal list were deleted
   * first.
   */
  async #notifyParents(): Promise<void> {
    for (let left = 1; left > 0; ) {
      const pass = await deliverSignals(this.#engine, this.#queue, FLOW_DELIVERY_MAX);
      if (pass.error !== undefined) throw pass.error;
      for (const further of pass.further) await flushSignals(this.#engine, further);
      left = pass.left;
    }
  }

  /** Empties the queue, retrying if it is unpaused concurrently. */
  async #takeAll(force: boolean, onSlice: (more: number) => void): Promise<void> {
    const wasPaused = force || (await this.#jobs.isPaused(this.#queue));
    for (let pause = 1; ; pause++) {
      if (force) await this.#jobs.pause(this.#queue);
      try {
        const running = force ? await this.#runningIds() : [];
        await this.#emptySets(force, onSlice);
        await this.#abortHandlers(running);
        await this.#notifyParents();
        await this.#unlinkRest(onSlice);
        return;
      } catch (error) {
        if (!wasPaused || !isEchoMQError(error) || error.code !== "not_paused") throw error;
        // A concurrent obliterate finished and deleted the pause flag, and possibly everything else.
        if (await this.#isGone()) return;
        if (!force || pause === PAUSES_MAX) throw error;
      }
    }
  }

  /** Best effort, because `active` may be a key of the wrong type. */
  async #runningIds(): Promise<string[]> {
    const ids = await this.#engine.command(["ZRANGE", this.#keys.active, "0", String(ABORTS_MAX - 1)]).catch(() => []);
    return listOf(ids).map((id) => bytesReply(id));
  }

  /** Notifies the workers of removed jobs. Without the message, a worker notices at its next lease renewal. */
  async #abortHandlers(ids: readonly string[]): Promise<void> {
    await Promise.allSettled(ids.map((id) => this.#engine.command(["PUBLISH", this.#keys.control, `c${id}`])));
  }

  async #emptySets(force: boolean, onSlice: (more: number) => void): Promise<void> {
    for (;;) {
      const outcome = await this.#obliterateSlice(force);
      if (outcome === "ok") return;
      if (outcome === "more") onSlice(OPERATOR_BUDGET_DEFAULT);
      if (outcome === "not_paused") {
        throw new EchoMQError("not_paused", `The queue ${this.#queue} is not paused: pause it first, or use force`);
      }
      if (outcome === "active") {
        throw new EchoMQError(
          "jobs_active",
          `The queue ${this.#queue} has active jobs: wait for them, or use force to remove them too`,
        );
      }
    }
  }

  async #obliterateSlice(force: boolean): Promise<"ok" | "more" | "not_paused" | "active"> {
    try {
      const args = [force ? "force" : "", String(OPERATOR_BUDGET_DEFAULT), FAIL_PARENTS];
      return (await this.#engine.act("OBLITERATE", [this.#keys.meta, this.#keys.base], args)) === 0 ? "ok" : "more";
    } catch (error) {
      if (isEchoMQError(error, "state")) return error.message.startsWith("EMQSTATE active") ? "active" : "not_paused";
      // Keys of the wrong type are handled by unlinking, which ignores types.
      if (force && isEchoMQError(error) && error.message.startsWith("WRONGTYPE ")) return "ok";
      throw error;
    }
  }

  /** Unlinks all of the queue's keys, `meta` last. */
  async #unlinkRest(onSlice: (more: number) => void): Promise<void> {
    const { base, meta } = this.#keys;
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      let found = 0;
      for await (const page of keyPages(this.#engine, base)) {
        const keys = page.filter((key) => key !== meta);
        found += keys.length;
        for (let at = 0; at < keys.length; at += PURGE_KEYS) {
          const some = keys.slice(at, at + PURGE_KEYS);
          await this.#purge(some);
          onSlice(some.length);
        }
      }
      if (found === 0) break;
    }
    await this.#purge([meta]);
  }

  /** Whether only worker registrations remain. */
  async #isGone(): Promise<boolean> {
    const { base } = this.#keys;
    for await (const page of keyPages(this.#engine, base)) {
      if (page.some((key) => key !== workersKey(base))) return false;
    }
    return true;
  }

  async #purge(keys: readonly Bytes[]): Promise<void> {
    if ((await this.#jobs.purge(this.#queue, keys)) !== "not_paused") return;
    throw new EchoMQError("not_paused", `The queue ${this.#queue} was resumed while being obliterated: pause it again`);
  }

  // Age filtering.

  /** Returns the jobs in a page that entered their state before the cutoff. */
  async #olderIn(state: CleanedState, ids: readonly string[], before: number): Promise<string[]> {
    const valid = ids.filter((id) => isValidId(id));
    const ends = isFinished(state)
      ? await Promise.all(valid.map((id) => this.#engine.command(["HGET", this.#keys.row(id), "finished_at"])))
      : [];
    return valid.filter((id, at) => {
      const end = ends[at] ?? null;
      return (end === null ? idTime(id).getTime() : numberReply(end)) <= before;
    });
  }
}

function isFinished(state: CleanedState): boolean {
  return state === "dead" || state === "completed";
}

function checkedCleanState(options: CleanOptions | undefined): CleanedState {
  const state: unknown = options?.state;
  const cleaned = CLEANED_STATES.find((each) => each === state);
  if (cleaned !== undefined) return cleaned;
  const better = listedWordFor(state);
  const advice = better === undefined ? "" : `: use ${better}`;
  throw new EchoMQError(
    "unknown_state",
    `clean takes the state ${CLEANED_STATES.join(", ")}, not ${quote(state)}${advice}`,
    {
      details: { word: state, ...(better === undefined ? {} : { use: better }) },
    },
  );
}
