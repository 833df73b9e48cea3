/**
 * Counts all blocked or all retrying jobs by cause, a part with each request.
 *
 * Their errors change with each attempt, so the census reads a queue's index again and again. While a pass takes
 * several requests, the previous one is shown.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { cursorAfter, readScoredPage } from "../../features/command/id-page.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import type { JobSummary } from "../../features/search/job-summary.ts";
import { retryIndexKey } from "../../transition/store/keys.ts";
import { CensusBudget, type CensusLimits, LIMITS, PAGE_JOBS } from "./census-budget.ts";
import { readFailures } from "./failure-group.ts";
import { type Count, dropSmall, jobCountOf, mergeTallies, type Tally, tallyOf } from "./failure-tally.ts";
import type { TextRedactor } from "./text-redactor.ts";

/** After this long without a request, what was counted is too old to show or to continue. */
const IDLE_MS_MAX = 30_000;

/** Each page is merged with all tallies so far, which bounds their number for one queue. */
const PASS_TALLIES_MAX = 2000;

/** An index also lists jobs that have moved on. */
const KINDS = {
  blocked: {
    keyOf: (keys: QueueKeys) => keys.blocked,
    has: (job: JobSummary) => job.blocked !== undefined,
  },
  retrying: {
    keyOf: (keys: QueueKeys) => retryIndexKey(keys.base),
    has: (job: JobSummary) => job.isRetrying && job.blocked === undefined,
  },
};

interface Pass {
  cursor: string | undefined;
  isDone: boolean;
  tallies: Tally[];
  ungrouped: number;
}

interface QueuePasses {
  current: Pass;
  previous: Pass | undefined;
  askedAt: number;
}

/** The jobs of one kind in all queues, shared by all viewers. */
export class WaitingCensus {
  readonly #engine: Engine;
  readonly #redactor: TextRedactor;
  readonly #kind: (typeof KINDS)[keyof typeof KINDS];
  readonly #limits: CensusLimits;
  readonly #budget: CensusBudget;
  readonly #queues = new Map<string, QueuePasses>();

  constructor(engine: Engine, redactor: TextRedactor, kind: keyof typeof KINDS, limits = LIMITS) {
    this.#engine = engine;
    this.#redactor = redactor;
    this.#kind = KINDS[kind];
    this.#limits = limits;
    this.#budget = new CensusBudget(engine.ports, limits);
  }

  /** Counts on, in the given order of queues and as far as the budget allows. Returns a count for each. */
  count(names: readonly string[]): Promise<Count[]> {
    return this.#budget.inTurn(async (canRead) => {
      const askedAt = this.#engine.ports.clock.now();
      for (const [name, queue] of this.#queues) if (askedAt - queue.askedAt > IDLE_MS_MAX) this.#queues.delete(name);
      // Starting again before all have ended could keep the last queue from ever being counted.
      const isUnderWay = names.some((name) => this.#queues.get(name)?.current.isDone === false);
      const queues = names.map((name) => {
        const known = this.#queues.get(name);
        const goesOn = known !== undefined && isUnderWay;
        const queue = goesOn ? { ...known, askedAt } : { current: newPass(), previous: known?.current, askedAt };
        this.#queues.set(name, queue);
        return { name, ...queue };
      });
      for (const { name, current } of queues) while (!current.isDone && canRead()) await this.#readPage(name, current);
      return queues.map(({ current, previous }) => {
        const { tallies, ungrouped, isDone } = current.isDone ? current : (previous ?? current);
        return {
          tallies,
          ungrouped,
          size: jobCountOf(tallies) + ungrouped,
          isWhole: isDone,
          isCounting: !current.isDone,
        };
      });
    });
  }

  /** From the last entry to the first, so that a job that fails again meanwhile is not counted twice. */
  async #readPage(queue: string, pass: Pass): Promise<void> {
    const engine = this.#engine;
    const key = this.#kind.keyOf(new QueueKeys(queue));
    const page = await readScoredPage(engine, { key, cursor: pass.cursor, limit: PAGE_JOBS, ascending: false });
    const scores = new Map(page.map(({ id, score }) => [id, score]));
    const { failures, bytes } = await readFailures({ engine, queue }, [...scores.keys()]);
    const tallies = failures.flatMap(({ job, ...rest }) => {
      const dueAt = job.state === "scheduled" ? scores.get(job.id) : job.dueAt;
      return this.#kind.has(job)
        ? tallyOf({ ...rest, job: job.blocked ? job : { ...job, dueAt } }, this.#redactor)
        : [];
    });
    pass.tallies = mergeTallies([...pass.tallies, ...tallies]);
    pass.ungrouped += dropSmall(pass.tallies, Math.min(PASS_TALLIES_MAX, this.#limits.tallies / this.#queues.size));
    const last = page[PAGE_JOBS - 1];
    pass.cursor = last && cursorAfter(last);
    pass.isDone = last === undefined;
    await this.#budget.chargePage({ jobs: page.length, bytes });
  }
}

function newPass(): Pass {
  return { cursor: undefined, isDone: false, tallies: [], ungrouped: 0 };
}
