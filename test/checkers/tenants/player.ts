/** Plays an application twice: with an operator who erases one tenant, and without, to compare the other tenants. */

import type * as Api from "../../../src/index.ts";
import { HALTS_KEY_MS } from "../../../src/protocol/shared-values.ts";
import { SILENT } from "../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../support/simulated-process.ts";
import { playOn, type Stage } from "../runner/stage.ts";
import type { Target } from "../runner/target.ts";
import { defineApplication, type Fact, type Setting, secretOf, workersOf } from "./application.ts";
import { type Add, ERASED, OTHERS, type Program } from "./generator.ts";
import { Storage } from "./storage.ts";

/** The options that a producer without the definition passes. */
export type NamedOptions = Pick<Api.JobOptions, "jobId" | "tags"> & { readonly delay?: number };

/** `addByName` returns the job's ID. By default, it is a `Queue` without the definition. */
export type Site = Target & {
  readonly addByName?: (queue: string, job: Add, options: NamedOptions) => Promise<string>;
};

/** One call of `erase` that has returned or thrown. */
export interface Call {
  readonly isForced: boolean;
  readonly isResolved: boolean;
  readonly report: Api.Erasure & Partial<Api.NotErased>;
  /** The charges that were neither shipped nor refunded then, each with the jobs that owe its refund. */
  readonly open: ReadonlyMap<string, readonly string[]>;
}

export interface Run {
  /** Each entry is a fact and a job's secret. */
  readonly ledger: readonly string[];
  readonly calls: readonly Call[];
  readonly killedCalls: number;
  /** What the erased tenant's jobs did in a lane while it was paused. */
  readonly whilePaused: readonly string[];
  readonly isStillPaused: boolean;
  /** The lines with its name, right after the erasure and at the end. */
  readonly remains: readonly string[];
  /** Everything that can be seen of the other tenants at the end. */
  readonly others: readonly string[];
  readonly findings: readonly string[];
}

export interface History extends Run {
  readonly othersUndisturbed: readonly string[];
}

const CALLS_MAX = 8;
/** In units. A lease outlasts every handler, and a wait of `erase` outlasts a lease. */
const LEASE_UNITS = 40;
const TIMEOUT_UNITS = 100;

export async function play(program: Program, site: Site): Promise<History> {
  const run = (erases: boolean) => playOn(site, program, (stage) => new Player(program, stage, site).run(erases));
  const [erased, undisturbed] = site.isVirtual
    ? [await run(true), await run(false)]
    : await Promise.all([run(true), run(false)]);
  return { ...erased, othersUndisturbed: undisturbed.others };
}

class Player {
  readonly #stage: Stage;
  readonly #site: Site;
  readonly #program: Program;
  readonly #setting: Setting;
  readonly #definitions: ReturnType<typeof defineApplication>;
  readonly #storage: Storage;
  readonly #options: Storage["options"];
  readonly #ledger = new Set<string>();
  readonly #owing = new Map<string, Set<string>>();
  readonly #calls: Call[] = [];
  readonly #whilePaused: string[] = [];
  readonly #queues: Api.Queue[];
  #running: { process: SimulatedProcess; workers: Api.Worker[] } | undefined;
  #isPaused = false;
  #killedCalls = 0;

  constructor(program: Program, stage: Stage, site: Site) {
    const { api, prefix } = stage;
    this.#stage = stage;
    this.#site = site;
    this.#program = program;
    this.#setting = { api, prefix, unitMs: site.unitMs, program };
    this.#definitions = defineApplication(this.#setting);
    this.#storage = new Storage(stage, program, this.#definitions);
    this.#options = this.#storage.options;
    this.#queues = Object.values(this.#definitions).map((definition) => this.#open(definition));
  }

  async run(erases: boolean): Promise<Run> {
    await this.#setUp();
    this.#startWorkers();
    await Promise.all(this.#program.adds.map((add) => this.#add(add)));
    await this.#wait(this.#program.eraseAfter);
    const remains: string[] = [];
    let isStillPaused = false;
    if (erases) {
      await this.#erase();
      const { depth, isPaused } = await this.#queues[0]!.lane(ERASED).counts();
      isStillPaused = depth === 0 && isPaused === this.#isPaused;
      await this.#resume();
      // The halt of a killed call expires by itself, and so does the cooldown of a lane that it has stopped.
      const isHalt = (line: string) => this.#killedCalls > 0 && /}:(?:halts|rest|gbackoff) /.test(line);
      remains.push(...(await this.#storage.dump()).filter((line) => line.includes(ERASED) && !isHalt(line)));
      if (this.#killedCalls > 0) await this.#stage.sleep(HALTS_KEY_MS);
    }
    await this.#settle();
    const dump = await this.#storage.dump();
    remains.push(...dump.filter((line) => line.includes(ERASED)));
    const reports = await Promise.all(this.#queues.map((queue) => queue.doctor()));
    return {
      ledger: [...this.#ledger],
      calls: this.#calls,
      killedCalls: this.#killedCalls,
      whilePaused: this.#whilePaused,
      isStillPaused,
      remains: [...new Set(remains)],
      others: [...this.#ledger, ...(await this.#storage.othersIn(dump, this.#queues[0]!))].filter(
        (line) => !line.includes(ERASED),
      ),
      findings: reports.flatMap(({ findings }) => findings.map(({ code, key }) => `${code} ${key}`)),
    };
  }

  #open(source: Api.QueueSource): Api.Queue {
    return this.#stage.closing(new this.#stage.api.Queue(source, { ...this.#options, logger: SILENT }));
  }

  #wait(units: number): Promise<void> {
    return this.#stage.sleep(units * this.#site.unitMs);
  }

  async #setUp(): Promise<void> {
    const { storesEvents, scheduler, hasLaneLimits } = this.#program;
    const orders = this.#queues[0]!;
    await this.#storage.turnHistoryOn();
    if (storesEvents) for (const queue of this.#queues) await queue.keepEvents({});
    for (const tenant of [ERASED, ...OTHERS]) {
      // The limits of a lane stay if the tenant is only a part of it.
      if (hasLaneLimits && (tenant !== ERASED || this.#program.namedBy === "lane")) {
        const lane = orders.lane(tenant);
        await Promise.all([
          lane.limit(3),
          lane.weight(2),
          lane.maxWaiting(500),
          lane.rate({ max: 500, duration: "1h" }),
        ]);
      }
      if (scheduler === undefined) continue;
      const data = { tenant, number: 99, name: "mail", units: 0, depth: 0, end: "completes" };
      const queue = scheduler === "name" ? this.#open(orders.name) : orders;
      await queue.upsertJobScheduler(`daily-${tenant}`, { every: "1d" }, { name: "mail", data });
    }
  }

  async #add(add: Add): Promise<void> {
    const { at, by, delayUnits, identity, name, end } = add;
    const { unitMs, addByName } = this.#site;
    const orders = this.#queues[0]!;
    const leavesTraces = this.#program.keeping.orders !== "nowhere";
    const secret = secretOf(add);
    await this.#wait(at);
    const options: NamedOptions = {
      ...(delayUnits > 0 && { delay: delayUnits * unitMs }),
      ...(identity === "jobId" && { jobId: `job-${secret}` }),
      ...(by === "name, with another tag" && { tags: ["vip"] }),
    };
    const throttle = identity === "throttle" && leavesTraces && { deduplication: { id: `once-${secret}`, ttl: "1h" } };
    const id =
      by === "definition"
        ? (await orders.add(name, add, { ...options, ...throttle } as Api.JobOptions)).id
        : await (addByName?.(orders.name, add, options) ??
            this.#open(orders.name)
              .add(name, add, options)
              .then((job) => job.id));
    if (end !== "waits" || !leavesTraces) return;
    // The reply may come later, or never.
    const ask = { key: `ask-${secret}`, keyTtl: "1h", timeout: unitMs } as const;
    await orders.ask(options.jobId ?? id, "status", `question ${secret}`, ask).catch(() => {});
  }

  #startWorkers(): void {
    const { api, closing, sleep } = this.#stage;
    const { unitMs } = this.#site;
    const process = this.#stage.newProcess({ engine: this.#options.connection });
    const record = (fact: Fact, work: Add) => {
      if (process.isCrashed) throw new Error("The process is gone");
      const entry = `${fact} ${secretOf(work)}`;
      if (this.#isPaused && work.tenant === ERASED && fact !== "read a page") this.#whilePaused.push(entry);
      this.#ledger.add(entry);
    };
    const owes = (id: string, work: Add) => void this.#owing.getOrInsert(secretOf(work), new Set()).add(id);
    const times = { lease: LEASE_UNITS * unitMs, heartbeatInterval: 10 * unitMs };
    const options = { ...times, connection: process.connection, logger: SILENT, concurrency: 8, crashLimit: 100 };
    // Only the operator archives, so that an erasure meets both snapshots and rows.
    const workers = workersOf(this.#setting, { record, owes, sleep }).map(([definition, handlers, retention]) =>
      closing(new api.Worker(definition, handlers, { ...options, ...retention, history: false })),
    );
    this.#running = { process, workers };
  }

  #killWorkers(afterCalls: number): void {
    const { process, workers } = this.#running!;
    process.crashAfter(afterCalls, () => {
      // This only stops timers, because no command reaches the server any more.
      for (const worker of workers) void worker.close({ timeout: 0 }).catch(() => {});
      this.#startWorkers();
    });
  }

  #tenant(hasDefinitions: boolean, connection = this.#options.connection, namedBy = this.#program.namedBy) {
    const [tag, lane] = [{ tag: `t:${ERASED}` }, { lane: ERASED }];
    const definitions = Object.values(this.#definitions);
    // Other programs share a real server.
    const names = this.#site.isVirtual ? undefined : definitions.map(({ name }) => name);
    const options = { ...this.#options, connection, queues: hasDefinitions ? definitions : names };
    return this.#stage.api.acrossQueues({ tag, lane, both: { ...tag, ...lane } }[namedBy], options);
  }

  async #resume(): Promise<void> {
    this.#isPaused = false;
    await this.#tenant(true, undefined, "lane").resume();
  }

  /** Follows the advice of each error, as an operator would. */
  async #erase(): Promise<void> {
    const { isPaused, cancelsFirst, ifPaused, eraserKills, workerKills } = this.#program;
    let { hasDefinitions } = this.#program;
    if (this.#program.seed % 2 === 0) await this.#storage.archive();
    if (isPaused) {
      await this.#tenant(true, undefined, "lane").pause();
      // The jobs that are running go on until they end or wait.
      while ((await this.#queues[0]!.getJobCounts("active")).active > 0) await this.#wait(2);
      while ((await this.#queues[2]!.getJobCounts("active")).active > 0) await this.#wait(2);
      this.#isPaused = true;
    }
    const kills = workerKills.map(({ at, afterCalls }) => this.#wait(at).then(() => this.#killWorkers(afterCalls)));
    if (cancelsFirst) await this.#tenant(true).cancel("closed");
    for (const afterCalls of eraserKills) await this.#eraseUntilKilled(hasDefinitions, afterCalls);
    for (let force = false; this.#calls.length < CALLS_MAX;) {
      const { isResolved, report } = await this.#call(this.#tenant(hasDefinitions), force);
      if (isResolved) break;
      const reasons = new Set(report.left?.map(({ reason }) => reason));
      if (report.unchecked?.length) hasDefinitions = true;
      else if (reasons.has("paused") && ifPaused === "resume") await this.#resume();
      else force = reasons.has("paused") || reasons.has("undo_failed");
    }
    await Promise.all(kills);
    this.#running?.process.heal();
  }

  async #eraseUntilKilled(hasDefinitions: boolean, afterCalls: number): Promise<void> {
    const process = this.#stage.newProcess({ engine: this.#options.connection });
    const killed = new Promise<void>((resolve) => process.crashAfter(afterCalls, resolve));
    const call = this.#tenant(hasDefinitions, process.connection).erase({ timeout: 10 * this.#site.unitMs });
    await Promise.race([killed, call.catch((error: unknown) => this.#reportOf(error))]);
    if (process.isCrashed) this.#killedCalls += 1;
  }

  async #call(tenant: Api.AcrossQueues, force: boolean): Promise<Call> {
    const outcome = await tenant.erase({ force, timeout: TIMEOUT_UNITS * this.#site.unitMs }).then(
      (report) => ({ isResolved: true, report }),
      (error: unknown) => ({ isResolved: false, report: this.#reportOf(error) }),
    );
    const isOpen = (secret: string) =>
      secret.startsWith(ERASED) &&
      this.#ledger.has(`charged ${secret}`) &&
      !["shipped", "refunded"].some((fact) => this.#ledger.has(`${fact} ${secret}`));
    const open = [...this.#owing].flatMap(([secret, ids]) => (isOpen(secret) ? [[secret, [...ids]] as const] : []));
    this.#calls.push({ ...outcome, isForced: force, open: new Map(open) });
    return this.#calls.at(-1)!;
  }

  #reportOf(error: unknown): Call["report"] {
    if (!this.#stage.api.isEchoMQError(error, "not_erased")) throw error;
    return error.details as unknown as Call["report"];
  }

  /** Waits until only messages and long delays hold jobs back. */
  async #settle(): Promise<void> {
    const isBusy = async (queue: Api.Queue) => {
      const dueBy = this.#stage.engine.ports.clock.now() + 1000 * this.#site.unitMs;
      const { active, awaiting_children } = await queue.getJobCounts("active", "awaiting_children");
      return active + awaiting_children > 0 || (await queue.searchJobs({ dueBy })).jobs.length > 0;
    };
    for (let round = 0, calm = 0; calm < 3 && round < 500; round++) {
      await this.#wait(4);
      calm = (await Promise.all(this.#queues.map(isBusy))).includes(true) ? 0 : calm + 1;
    }
    await this.#storage.archive();
  }
}
