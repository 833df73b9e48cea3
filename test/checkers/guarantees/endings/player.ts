/** Plays a program, and judges each action once the queue has come to rest. */

import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../../support/simulated-process.ts";
import type { Check } from "../../runner/checker.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";
import { Database, type Row } from "./database.ts";
import type { Action, Add, Program } from "./program.ts";
import type { World } from "./rules.ts";
import * as rules from "./rules.ts";
import { dataOf, end, enter, handlerOf, type Job, type Ledger } from "./shop.ts";

export interface Site extends Target {
  /** Plants a fault once history is on. */
  readonly plant?: (world: World) => unknown;
}

/** Nothing that a handler does takes time, and the slowest rival's retry ends within this. */
const REST_MS = 100;

const isFinished = (job: Job) => job.isFinished;
const isUnfinished = (job: Job) => !job.isFinished;
const hasFailed = (job: Job) => job.isFinished && job.endings.some(({ ending }) => ending !== "completed");

export function play(program: Program, site: Site, check: Check): Promise<Set<string>> {
  return playOn(site, program, (stage) => new Player(program, stage, check).toEnd(site));
}

class Player implements World {
  readonly program: Program;
  readonly ledger: Ledger = new Map();
  readonly database: Database;
  readonly queue: Api.Queue;
  readonly memory: Api.Queue;
  readonly seen = new Map<number, Row>();
  readonly situations = new Set<string>();
  readonly #stage: Stage;
  readonly #check: Check;
  readonly #definition: Api.QueueDefinition;
  #archiver: SimulatedProcess | undefined;
  /** Whether no job has ended since the last flush. */
  #isFlushed = true;

  constructor(program: Program, stage: Stage, check: Check) {
    const { api } = stage;
    this.program = program;
    this.#stage = stage;
    this.#check = check;
    this.database = new Database(api, stage.engine);
    const jobs = { plain: {}, later: {}, child: {}, receipt: {}, refund: {} };
    const workflows = { invoice: {}, subscription: {}, order: { messages: { go: api.typed() } } };
    const { maxBacklogBytes } = program;
    const history = { age: "400d", ...(maxBacklogBytes && { maxBacklogBytes }) } as const;
    this.#definition = api.defineQueue("shop", { jobs, workflows, history }) as never;
    this.queue = this.#open();
    this.memory = this.#open({ history: false });
  }

  async toEnd({ plant }: Site): Promise<Set<string>> {
    const { api, closing } = this.#stage;
    await this.database.open([this.#definition]);
    await plant?.(this);
    const options = { connection: this.database.engine, history: false, concurrency: 5, logger: SILENT };
    const handler = handlerOf(api, "shop", this.ledger);
    closing(new api.Worker(this.#definition as never, handler, { ...options, workflowHistory: false } as never));
    for (const action of [...this.program.actions, { do: "read" }, { do: "flush" }, { do: "read" }] as const) {
      await this.#perform(action);
      await this.#stage.sleep(REST_MS);
      await this.#judge(rules.rowsAreEndings, this, { isComplete: action.do === "flush" });
      await this.#judge(rules.erasedDataStaysAway, this);
      await this.#judge(rules.acceptedWorkGoesOn, this);
    }
    return this.situations;
  }

  async #perform(action: Action): Promise<unknown> {
    const wasFlushed = this.#isFlushed;
    this.#isFlushed = action.do === "flush";
    const onOne = async (nth: number, fits: (job: Job) => boolean, act: (job: Job) => Promise<unknown>) => {
      const jobs = [...this.ledger.values()].filter(fits);
      if (jobs.length > 0) await act(jobs[nth % jobs.length]!);
    };
    switch (action.do) {
      case "add":
        return await this.#add(action, wasFlushed);
      case "approve":
        return await onOne(action.nth, isUnfinished, (job) => this.#approve(job));
      case "cancel":
        return await onOne(action.nth, isUnfinished, async (job) => {
          await this.memory.cancel(job.id);
          end(job, "cancelled");
        });
      case "remove":
        return await onOne(action.nth, action.nth % 3 === 0 ? isFinished : isUnfinished, async (job) => {
          const outcome = await this.memory.remove(job.id, { force: true });
          if (!job.isFinished) end(job, "removed");
          else if (outcome === "ok") job.removedAfter = job.endings.length;
        });
      case "retry":
        return await onOne(action.nth, hasFailed, (job) => this.#retry(job, action));
      case "erase job":
        return await onOne(action.nth, isFinished, ({ id, opts: { jobId = id } }) =>
          this.#erase({ id: action.nth % 2 === 0 ? id : jobId }),
        );
      case "erase":
        return await this.#erase(action.subject);
      case "start archiver":
        this.#archiver = this.#stage.newProcess({ engine: this.database.engine, latencyMs: action.latencyMs });
        return this.#startArchiver(this.#archiver);
      case "kill archiver":
        return this.#archiver?.crashAfter(action.afterCalls, () => {});
      case "flush":
        return await this.database.flush(this.#definition);
      case "read":
        this.#isFlushed = wasFlushed;
        return await this.#judge(rules.readsFindPastJobs, this);
    }
  }

  #startArchiver(process: SimulatedProcess): void {
    const archiver = new this.#stage.api.Archiver(this.#definition, { connection: process.connection, logger: SILENT });
    // A dead one gets no reply, so it would never finish closing.
    this.#stage.closing({ close: async () => void archiver.close({ timeout: 0 }).catch(() => {}) });
  }

  #approve(job: Job): Promise<unknown> {
    job.isApproved = true;
    return job.name === "order" ? this.memory.send(job.id, "go", {}) : this.memory.promote(job.id);
  }

  async #add({ label, name, failures, opts }: Add, isFlushed: boolean): Promise<void> {
    const unsaved = rules.countUnsaved(this);
    const data = dataOf(label, failures);
    const outcome = await this.memory
      .add(name, data, { ...opts, ...(name === "later" && { delay: "1h" }) })
      .catch((error: Api.EchoMQError) => error);
    if (!(outcome instanceof Error) && outcome.outcome === "added")
      enter(this.ledger, { id: outcome.id, name, data, opts, lane: opts.lane });
    await this.#stage.sleep(REST_MS);
    await this.#judge(rules.onlyFullBacklogsRefuse, this, { label, outcome, unsaved, isFlushed });
  }

  async #retry(job: Job, { force, rivalMs }: Extract<Action, { do: "retry" }>): Promise<void> {
    // The rules of a retry in memory belong to `reruns/`.
    const isInMemory = (await this.memory.getState(job.id)) !== "absent";
    if (isInMemory && job.name === "order") return;
    const [before, { endedOrder }] = [job.endings.length, job];
    const rivals =
      rivalMs === undefined ? [] : [this.#stage.newProcess({ engine: this.database.engine, latencyMs: rivalMs })];
    const queues = [...rivals.map(({ connection }) => this.#open({ connection })), this.queue];
    const retries = queues.map((queue) => queue.retry(job.id, { force }).catch((error: Api.EchoMQError) => error.code));
    const outcomes = await Promise.all(retries);
    if (outcomes.includes("ok") && job.endings.length === before) job.isFinished = false;
    await this.#stage.sleep(REST_MS);
    if (!isInMemory)
      await this.#judge(rules.retriesRunOnceOrRefuse, this, { job, before, endedOrder, force, outcomes });
  }

  async #erase(subject: Api.HistorySubject): Promise<void> {
    const { id, tag, lane } = subject as Partial<Record<"id" | "tag" | "lane", string>>;
    const isMeant = (job: Job) =>
      tag ? job.opts.tags?.includes(tag) : lane ? job.lane === lane : job.id === id || job.opts.jobId === id;
    const jobs = [...this.ledger.values()].filter((job) => isMeant(job) && job.endings.length > job.erasedCount);
    if (jobs.length > 0 && rules.countUnsaved(this) > 0) this.situations.add("erased beside snapshots");
    const count = await this.queue.eraseHistory(subject);
    for (const job of jobs) job.erasedCount = job.endings.length;
    for (const [sequence, row] of this.seen) if (jobs.some((job) => job.id === row.id)) this.seen.delete(sequence);
    this.#check("erasedDataStaysAway", count === jobs.length, `it has erased ${count} jobs of ${jobs.length}`);
  }

  #open(options: Api.QueueOptions = {}): Api.Queue {
    const all = { connection: this.database.engine, logger: SILENT, ...options };
    return this.#stage.closing(new this.#stage.api.Queue(this.#definition, all)) as Api.Queue;
  }

  #judge<Facts extends unknown[]>(rule: rules.Rule<Facts>, ...facts: Facts): Promise<void> {
    return Array.fromAsync(rule(...facts)).then((texts) => {
      for (const text of texts) this.#check(rule.name, false, text);
    });
  }
}
