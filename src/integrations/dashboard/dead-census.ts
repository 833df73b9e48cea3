/**
 * Counts all dead jobs by cause, a part with each request.
 *
 * A dead job's error does not change, so the census reads each job once and keeps tallies by range of failure times.
 * New failures come after every known range, so a range can only lose jobs. It is read again if `ZCOUNT` shows that.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { numberReply } from "../../features/command/command-reply.ts";
import { cursorAfter, readScoredPage } from "../../features/command/id-page.ts";
import { readEach } from "../../features/command/job-place.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { type Candidate, readCandidate } from "../../features/search/job-summary.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { jobCountOf, mergeTallies, type Tally, tallyOf } from "./failure-tally.ts";
import type { TextRedactor } from "./text-redactor.ts";

/** The bounds of a census, for all queues and viewers together. */
export interface CensusLimits {
  /** The jobs, and the bytes of their errors, that it reads in {@link PERIOD_MS}. The last page can exceed them. */
  readonly jobs: number;
  readonly bytes: number;
  /** The tallies that it keeps. Above this, each range keeps only its largest. */
  readonly tallies: number;
}

/** These bound the load of the Failures view. At a million dead jobs, each range can keep 50 causes. */
const LIMITS: CensusLimits = { jobs: 20_000, bytes: 16 * 2 ** 20, tallies: 25_000 };
const PERIOD_MS = 2000;

/** A request stops counting after this long, so that a distant server does not make it time out. */
const REQUEST_MS_MAX = 5000;

/** How often a count in progress looks for changes. Doing so with every request could keep it from ever ending. */
const CHECK_EVERY_MS = 10_000;

const PAGE_JOBS = 250;
/** About how many jobs a range has. Each refresh costs one `ZCOUNT` for each range. */
const RANGE_JOBS = 2000;

/** Finding a page takes up to this many commands, which are charged like jobs. */
const PAGE_COST = 25;

/** The jobs that died at or after `from`, and before `before`. They are read from the latest to the oldest. */
interface Range {
  from: number;
  readonly before: number;
  /** Where reading goes on; `undefined` once the range is counted. */
  cursor: string | undefined;
  /** The jobs read so far, including cancelled ones. */
  size: number;
  tallies: Tally[];
  /** The failed jobs whose tallies were dropped. */
  ungrouped: number;
}

interface QueueCensus {
  readonly keys: QueueKeys;
  /** The latest first, without gaps. */
  ranges: Range[];
  checkedAt: number;
}

/** What is known about the dead jobs of one queue. */
export interface DeadCount {
  readonly tallies: Tally[];
  /** The dead jobs read so far, including cancelled ones. */
  readonly size: number;
  /** The failed jobs that are in no tally. Some may have the cause of one. */
  readonly ungrouped: number;
  readonly isCounting: boolean;
}

/** A job that died of a cancellation, and left nothing to undo, is no failure. */
export function isFailure({ job, stopCause }: Candidate): boolean {
  return stopCause !== "requested" || job.cleanUp === "failed";
}

/** The dead jobs of all queues, shared by all viewers. */
export class DeadCensus {
  readonly #engine: Engine;
  readonly #redactor: TextRedactor;
  readonly #limits: CensusLimits;
  readonly #queues = new Map<string, QueueCensus>();
  #budget = { jobs: 0, bytes: 0, renewsAt: 0 };
  /** Requests take turns, because they change the same ranges. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(engine: Engine, redactor: TextRedactor, limits = LIMITS) {
    this.#engine = engine;
    this.#redactor = redactor;
    this.#limits = limits;
  }

  /** Counts on, in the given order of queues and as far as the budget allows. Returns a count for each. */
  count(names: readonly string[]): Promise<DeadCount[]> {
    const endsAt = this.#engine.ports.clock.now() + REQUEST_MS_MAX;
    const counted = this.#turn.then(() => this.#count(names, endsAt));
    this.#turn = counted.catch(() => {});
    return counted;
  }

  /** Forgets the queues that no longer have dead jobs. */
  keepOnly(hasDeadJobs: (name: string) => boolean): void {
    for (const name of this.#queues.keys()) if (!hasDeadJobs(name)) this.#queues.delete(name);
  }

  async #count(names: readonly string[], endsAt: number): Promise<DeadCount[]> {
    const { clock } = this.#engine.ports;
    const now = clock.now();
    if (now >= this.#budget.renewsAt) this.#budget = { ...this.#limits, renewsAt: now + PERIOD_MS };
    const queues = names.map((name) => this.#censusOf(name));
    const isUnderWay = queues.some(({ ranges }) => ranges.some(isUncounted));
    const due = queues.filter(({ checkedAt }) => !isUnderWay || now - checkedAt >= CHECK_EVERY_MS);
    await readEach(due, (queue) => this.#check(queue));
    const canRead = () => this.#budget.jobs > 0 && this.#budget.bytes > 0 && clock.now() < endsAt;
    for (const queue of queues)
      for (const range of queue.ranges) while (isUncounted(range) && canRead()) await this.#readPage(queue, range);
    this.#dropSmallTallies();
    return queues.map(({ ranges }) => ({ ...sumOf(ranges), isCounting: ranges.some(isUncounted) }));
  }

  #censusOf(name: string): QueueCensus {
    return this.#queues.getOrInsertComputed(name, () => ({
      keys: new QueueKeys(name),
      ranges: [],
      checkedAt: -Infinity,
    }));
  }

  /** Resets the ranges that have changed, and adds one for the latest failures. */
  async #check(queue: QueueCensus): Promise<void> {
    const [engine, key] = [this.#engine, queue.keys.dead];
    const ranges = await readEach(joinSmall(queue.ranges), async (range) => {
      if (isUncounted(range)) return range;
      const size = numberReply(await engine.command(["ZCOUNT", key, String(range.from), `(${range.before}`]));
      return size === range.size ? range : { ...uncounted(range), ...(size === 0 && { cursor: undefined }) };
    });
    const [latest] = await readScoredPage(engine, { key, cursor: undefined, limit: 1, ascending: false });
    const from = ranges[0]?.before ?? 0;
    if (latest !== undefined && latest.score >= from) ranges.unshift(uncounted({ from, before: latest.score + 1 }));
    this.#budget.jobs -= ranges.length;
    queue.ranges = ranges;
    queue.checkedAt = engine.ports.clock.now();
  }

  async #readPage({ keys, ranges }: QueueCensus, range: Range): Promise<void> {
    const engine = this.#engine;
    const request = { key: keys.dead, cursor: range.cursor, limit: PAGE_JOBS, ascending: false };
    const page = (await readScoredPage(engine, request)).filter(({ score }) => score >= range.from);
    const read = await Promise.all(page.map(({ id }) => readCandidate(engine, keys, id)));
    const dead = read.flatMap((each) => (each?.job.state === "dead" ? each : []));
    this.#budget.jobs -= PAGE_COST + page.length;
    this.#budget.bytes -= dead.reduce((sum, { lastError = "" }) => sum + bytesOf(lastError).length, 0);
    const tallies = dead.filter(isFailure).map(({ job }) => tallyOf(job, this.#redactor));
    range.tallies = mergeTallies([...range.tallies, ...tallies]);
    range.size += page.length;
    const last = page[PAGE_JOBS - 1];
    range.cursor = last && cursorAfter(last);
    if (last !== undefined && range.size >= RANGE_JOBS && last.score > range.from) {
      // The range still has to read the other jobs that died in its oldest millisecond.
      ranges.splice(ranges.indexOf(range) + 1, 0, uncounted({ from: range.from, before: last.score }));
      range.from = last.score;
    }
    // An embedded engine replies without yielding to the event loop.
    await new Promise<void>((resolve) => engine.ports.later(resolve));
  }

  #dropSmallTallies(): void {
    const ranges = [...this.#queues.values()].flatMap((queue) => queue.ranges);
    if (ranges.reduce((sum, { tallies }) => sum + tallies.length, 0) <= this.#limits.tallies) return;
    const share = Math.ceil(this.#limits.tallies / ranges.length);
    for (const range of ranges)
      range.ungrouped += jobCountOf(range.tallies.sort((a, b) => b.count - a.count).splice(share));
  }
}

function uncounted({ from, before }: Pick<Range, "from" | "before">): Range {
  // No ID sorts before "!", so this skips every job that died at `before`.
  return { from, before, cursor: cursorAfter({ score: before, id: "!" }), size: 0, tallies: [], ungrouped: 0 };
}

function isUncounted({ cursor }: Range): boolean {
  return cursor !== undefined;
}

function sumOf(ranges: readonly Range[]): Pick<Range, "size" | "tallies" | "ungrouped"> {
  return {
    size: ranges.reduce((sum, { size }) => sum + size, 0),
    tallies: mergeTallies(ranges.flatMap(({ tallies }) => tallies)),
    ungrouped: ranges.reduce((sum, { ungrouped }) => sum + ungrouped, 0),
  };
}

/** Joins counted neighbours that fit into one range, so that their number does not grow with time. */
function joinSmall(ranges: readonly Range[]): Range[] {
  const joined: Range[] = [];
  for (const range of ranges) {
    const later = joined.at(-1);
    if (later === undefined || isUncounted(later) || isUncounted(range) || later.size + range.size > RANGE_JOBS)
      joined.push(range);
    else joined[joined.length - 1] = { ...later, ...sumOf([later, range]), from: range.from };
  }
  return joined;
}
