/** No job starts past a gap in its ordered lane, every remedy opens the lane, and singleton jobs never overlap. */

import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { Check } from "../../runner/checker.ts";
import { runnerOf } from "../../runner/runner.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";
import { LANES, type Program, programOf } from "./program.ts";

export const heldLanes = runnerOf({
  generate: programOf,
  play: (program: Program, target: Target, check) =>
    playOn(target, program, (stage: Stage) => new Ledger(program, stage, check).play()),
  situations: (_, remedies) => remedies,
});

class Ledger {
  readonly #program: Program;
  readonly #stage: Stage;
  readonly #check: Check;
  readonly #queue: Api.Queue;
  /** The positions of the jobs that later ones may pass: they have completed, were rejected, or were given up. */
  readonly #settled = new Set<number>();
  /** Those of the jobs on which the operator has acted. They then succeed. */
  readonly #mended = new Set<number>();
  readonly #remedies: string[] = [];
  readonly #singletons = { running: new Set<string>(), done: new Set<string>() };

  constructor(program: Program, stage: Stage, check: Check) {
    this.#program = program;
    this.#stage = stage;
    this.#check = check;
    this.#queue = stage.closing(new stage.api.Queue(`${stage.prefix}q`, { connection: stage.engine, logger: SILENT }));
  }

  /** Returns the remedies that were applied, each with its trouble. */
  async play(): Promise<string[]> {
    const { jobs, backlog, isOrderedByDefault, continues, cancelsBacklog, operatorMs } = this.#program;
    const { target, engine, now, sleep } = this.#stage;
    const queue = this.#queue;
    await queue.setLimits({ lanes: { ordered: isOrderedByDefault, onDead: continues ? "continue" : "hold" } });
    if (!isOrderedByDefault) for (const lane of LANES) await queue.lane(lane).ordered(true);
    const added = await queue.addBulk(
      jobs.map(({ lane }, at) => ({ name: "apply", data: at, opts: { lane, tags: [`at-${at}`], attempts: 2 } })),
    );
    const opts = (at: number) => ({ tags: ["backlog"], lane: at % 2 === 0 ? undefined : "free" });
    await queue.addBulk(Array.from({ length: backlog }, (_, at) => ({ name: "quick", data: at, opts: opts(at) })));
    await this.#addSingletons();
    this.#startWorker();
    if (cancelsBacklog) await queue.cancelJobs({ tag: "backlog" });

    const ids = added.map(({ id }) => id);
    const giveUpAt = now() + target.patienceMs;
    while (!(await this.#isOver(ids)) && this.#check("A lane stayed closed", now() < giveUpAt)) {
      await sleep(operatorMs);
      for (const [at, id] of ids.entries()) await this.#mend(at, id);
    }
    this.#check("A lane is reported without a holder", !(await this.#isReported()));
    const findings = await target.build.testing.checkInvariants(engine, queue.name);
    this.#check("The doctor has findings", findings.length === 0, JSON.stringify(findings));
    return this.#remedies;
  }

  async #addSingletons(): Promise<void> {
    for (const limit of this.#program.singletonLimits) {
      if (limit !== undefined) await this.#queue.lane("tenant").limit(limit);
      await this.#queue.add("sync", 0, { deduplication: { id: "tenant", policy: "singleton" } });
      await this.#queue.add("quick", 1, { lane: "tenant" });
    }
    if (this.#program.singletonLimits.length > 0) await this.#queue.lane("tenant").limit(5);
  }

  async #isOver(ids: readonly string[]): Promise<boolean> {
    const { singletonLimits, continues } = this.#program;
    const { pending, active, scheduled } = (await this.#queue.getOverview()).counts;
    if (pending + active + scheduled > 0 || this.#singletons.done.size < singletonLimits.length) return false;
    if (singletonLimits.length > 0 && (await this.#queue.lane("tenant").status()).limit !== 5) return false;
    return continues || this.#settled.size === ids.length;
  }

  async #isReported(): Promise<boolean> {
    return (await this.#queue.getProblems()).some(({ code }) => code === "lane_held");
  }

  /** Applies a job's remedy if it holds its lane. A crash can also kill a healthy job of the same worker. */
  async #mend(at: number, id: string): Promise<void> {
    const queue = this.#queue;
    const { trouble, remedy } = this.#program.jobs[at]!;
    if (this.#program.continues) return;
    const wasSettled = this.#settled.has(at);
    const job = await queue.getJob(id);
    if (job === undefined) this.#check("A holder was deleted", this.#settled.has(at));
    const isRejected = trouble === "rejected" && job?.deathReason !== "crashed";
    if (job?.state !== "dead" || isRejected || (wasSettled && this.#mended.has(at) && !remedy.startsWith("retry")))
      return;
    this.#check("A held lane is not reported", await this.#isReported());
    this.#mended.add(at);
    this.#remedies.push(remedy, trouble);
    if (!remedy.startsWith("retry")) this.#settled.add(at);
    const filter = { tag: `at-${at}`, state: "dead" } as const;
    if (remedy === "retryJobs" || remedy === "removeJobs") await queue[remedy](filter);
    else await queue[remedy](id);
  }

  /** A worker that crashes is replaced at once. */
  #startWorker(): void {
    const { api, target, sleep } = this.#stage;
    const { concurrency, keptDead } = this.#program;
    const process = this.#stage.newProcess();
    const singletons = this.#singletons;
    const running = new Set<string>();
    const crash = () =>
      process.crashAfter(0, () => {
        for (const id of running) singletons.running.delete(id);
        this.#startWorker();
      });
    const handlers = {
      apply: ({ data }: Api.WorkerJob, { step }: Api.Context) =>
        process.isCrashed ? undefined : this.#apply(data as number, step, crash),
      quick({ data }: Api.WorkerJob) {
        if ((data as number) % 10 === 0) throw new api.UnrecoverableError("Junk");
      },
      sync: async ({ id }: Api.WorkerJob) => {
        if (process.isCrashed) return;
        this.#check("Singleton jobs overlapped", singletons.running.difference(new Set([id])).size === 0);
        for (const set of [running, singletons.running, singletons.done]) set.add(id);
        await sleep(target.unitMs);
        if (!process.isCrashed) singletons.running.delete(id);
        running.delete(id);
      },
    };
    const times = { lease: 40 * target.unitMs, heartbeatInterval: 10 * target.unitMs, backoff: target.unitMs };
    const options = { ...times, concurrency, crashLimit: 2, removeOnFail: keptDead, logger: SILENT };
    this.#stage.closing(new api.Worker(this.#queue.name, handlers, { ...options, connection: process.connection }));
  }

  async #apply(at: number, step: Api.Context["step"], crash: () => void): Promise<void> {
    const { jobs, continues } = this.#program;
    const { lane, trouble } = jobs[at]!;
    const gap = jobs.findIndex((job, earlier) => earlier < at && job.lane === lane && !this.#settled.has(earlier));
    if (!continues) this.#check("A job started past a gap", gap < 0, `job ${at} passed job ${gap}`);
    const write = () => {
      if (trouble === "none" || trouble === "rejected" || this.#mended.has(at)) this.#settled.add(at);
      else if (trouble === "crashes") crash();
      else throw new Error("The database is down");
    };
    if (trouble === "step fails") await step.run("write", write, { attempts: 1 });
    else write();
    if (trouble === "rejected") throw new this.#stage.api.UnrecoverableError("Rejected");
  }
}
