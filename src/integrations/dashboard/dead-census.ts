/**
 * Counts all dead jobs by cause, a part with each request.
 *
 * A dead job's error does not change, so the census reads each job once and keeps tallies by range of failure times.
 * New failures come after every known range, so a range can only lose jobs. It is read again if `ZCOUNT` shows that.
 * Only the cancellation of a dead job does not show there, so the ranges also take turns at being read again.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { numberReply } from "../../features/command/command-reply.ts";
import { cursorAfter, readScoredPage } from "../../features/command/id-page.ts";
import { readEach } from "../../features/command/job-place.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { CensusBudget, type CensusLimits, LIMITS, PAGE_JOBS } from "./census-budget.ts";
import { readFailures } from "./failure-group.ts";
import { type Count, dropSmall, mergeTallies, type Tally, tallyOf } from "./failure-tally.ts";
import type { TextRedactor } from "./text-redactor.ts";

/** How often a count in progress looks for changes. Doing so with every request could keep it from ever ending. */
const CHECK_EVERY_MS = 10_000;

/** About how many jobs a range has. Each refresh costs one `ZCOUNT` for each range. */
const RANGE_JOBS = 2000;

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
  /** When reading it began. */
  readAt: number;
}

interface QueueCensus {
  readonly keys: QueueKeys;
  /** The latest first, without gaps. */
  ranges: Range[];
  checkedAt: number;
}

/** The dead jobs of all queues, shared by all viewers. */
export class DeadCensus {
  readonly #engine: Engine;
  readonly #redactor: TextRedactor;
  readonly #limits: CensusLimits;
  readonly #queues = new Map<string, QueueCensus>();
  readonly #budget: CensusBudget;
  #rereadAt = -Infinity;

  constructor(engine: Engine, redactor: TextRedactor, limits = LIMITS) {
    this.#engine = engine;
    this.#redactor = redactor;
    this.#limits = limits;
    this.#budget = new CensusBudget(engine.ports, limits);
  }

  /** Counts on, in the given order of queues and as far as the budget allows. Returns a count for each. */
  count(names: readonly string[]): Promise<Count[]> {
    return this.#budget.inTurn((canRead) => this.#count(names, canRead));
  }

  /** Forgets the other queues, such as those that no longer have dead jobs. */
  keepOnly(isKept: (name: string) => boolean): void {
    for (const name of this.#queues.keys()) if (!isKept(name)) this.#queues.delete(name);
  }

  async #count(names: readonly string[], canRead: () => boolean): Promise<Count[]> {
    const now = this.#engine.ports.clock.now();
    const queues = names.map((name) => this.#censusOf(name));
    const isUnderWay = queues.some(({ ranges }) => ranges.some(isUncounted));
    const due = queues.filter(({ checkedAt }) => !isUnderWay || now - checkedAt >= CHECK_EVERY_MS);
    await readEach(due, (queue) => this.#check(queue));
    if (!isUnderWay) this.#resetOldest(queues, now);
    for (const queue of queues)
      for (const range of queue.ranges) while (isUncounted(range) && canRead()) await this.#readPage(queue, range);
    this.#dropSmallTallies();
    return queues.map(({ ranges }) => {
      const isCounting = ranges.some(isUncounted);
      return { ...sumOf(ranges), isCounting, isWhole: !isCounting };
    });
  }

  #resetOldest(queues: readonly QueueCensus[], now: number): void {
    const old = queues.flatMap(({ ranges }) => ranges).filter(({ readAt }) => now - readAt >= CHECK_EVERY_MS);
    const [oldest] = old.sort((a, b) => a.readAt - b.readAt);
    if (oldest === undefined || now - this.#rereadAt < CHECK_EVERY_MS) return;
    Object.assign(oldest, uncounted(oldest));
    this.#rereadAt = now;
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
    this.#budget.charge(ranges.length);
    queue.ranges = ranges;
    queue.checkedAt = engine.ports.clock.now();
  }

  async #readPage({ keys, ranges }: QueueCensus, range: Range): Promise<void> {
    const engine = this.#engine;
    const request = { key: keys.dead, cursor: range.cursor, limit: PAGE_JOBS, ascending: false };
    const page = (await readScoredPage(engine, request)).filter(({ score }) => score >= range.from);
    const ids = page.map(({ id }) => id);
    const { failures, bytes } = await readFailures({ engine, queue: keys.queue }, ids);
    const tallies = failures.filter(({ job }) => job.state === "dead").map((each) => tallyOf(each, this.#redactor));
    range.readAt = Math.min(range.readAt, engine.ports.clock.now());
    range.tallies = mergeTallies([...range.tallies, ...tallies]);
    range.size += page.length;
    const last = page[PAGE_JOBS - 1];
    range.cursor = last && cursorAfter(last);
    if (last !== undefined && range.size >= RANGE_JOBS && last.score > range.from) {
      // The range still has to read the other jobs that died in its oldest millisecond.
      ranges.splice(ranges.indexOf(range) + 1, 0, uncounted({ from: range.from, before: last.score }));
      range.from = last.score;
    }
    await this.#budget.chargePage({ jobs: page.length, bytes });
  }

  #dropSmallTallies(): void {
    const ranges = [...this.#queues.values()].flatMap((queue) => queue.ranges);
    if (ranges.reduce((sum, { tallies }) => sum + tallies.length, 0) <= this.#limits.tallies) return;
    for (const range of ranges) range.ungrouped += dropSmall(range.tallies, this.#limits.tallies / ranges.length);
  }
}

function uncounted({ from, before }: Pick<Range, "from" | "before">): Range {
  // No ID sorts before "!", so this skips every job that died at `before`.
  const cursor = cursorAfter({ score: before, id: "!" });
  return { from, before, cursor, size: 0, tallies: [], ungrouped: 0, readAt: Infinity };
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
    else {
      const readAt = Math.min(later.readAt, range.readAt);
      joined[joined.length - 1] = { ...later, ...sumOf([later, range]), from: range.from, readAt };
    }
  }
  return joined;
}
