/** Starts, crashes and replaces the workers of one program. Each is a process of its own. */

import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../support/simulated-process.ts";
import { workerTimes } from "../guarantees/freezes.ts";
import { createHandler, type Host } from "./handler.ts";
import type { Report } from "./history.ts";
import { type Action, CRASH_LIMIT, needsSetting, nodesOf, type QueueName, type Version } from "./program.ts";
import type { Session } from "./session.ts";

/** What a worker that crashes has in common with its replacement. */
interface Role {
  readonly queue: QueueName;
  readonly version: Version;
  /** The number of the deploy that started it. */
  readonly deploy: number;
}

interface Member extends Role {
  readonly name: string;
  readonly worker: Api.Worker;
  readonly process: SimulatedProcess;
  readonly limiter: Api.Limiter | undefined;
}

/** In the program's units of time. A function that ignores its signal ends within `stopGrace`. */
const WORKER_UNITS = { lease: 40, heartbeatInterval: 10, stopGrace: 20 };

/** Takes a turn before and after each run, as real middleware does. */
const passThrough: Api.Middleware = async (_job, _context, next) => {
  await Promise.resolve();
  return await next();
};

export class WorkerFleet {
  version: Version;
  readonly #session: Session;
  /** The workers that have neither crashed nor begun to close. */
  readonly #members = new Set<Member>();
  readonly #exits: Promise<unknown>[] = [];
  #nextStall: { job: string; afterCalls: number; until: () => Promise<void> } | undefined;
  #deployCount = 0;
  #deploys = Promise.resolve();

  constructor(session: Session) {
    this.#session = session;
    this.version = session.program.startsOn ?? 1;
  }

  start(): void {
    const { queueNames, program } = this.#session;
    for (const queue of program.hasTwoWorkers ? [...queueNames, ...queueNames] : queueNames)
      this.#startOne({ queue, version: this.version, deploy: this.#deployCount });
  }

  /** Replaces every worker by one with the second version of the code, or in a rollback with the first. */
  deploy({ ms, overlapMs, isRollback, isRepair }: Action & { do: "deploy" }): Promise<void> {
    const startNew = () => {
      this.version = isRepair || this.version === 3 ? 3 : isRollback ? 1 : 2;
      this.#deployCount += 1;
      this.start();
    };
    this.#deploys = this.#deploys.then(async () => {
      const oldDeploy = this.#deployCount;
      if (overlapMs !== undefined) {
        startNew();
        await this.#session.stage.sleep(overlapMs);
      }
      // A frozen process cannot begin to close.
      while (this.#session.loops?.isAnyBehind) await this.#session.stage.sleep(this.#session.program.unitMs);
      const old = [...this.#members].filter(({ deploy }) => deploy === oldDeploy);
      await Promise.all(old.map((member) => this.#shutDown(member, ms)));
      if (overlapMs === undefined) startNew();
    });
    return this.#deploys;
  }

  crash(queue: QueueName, afterCalls: number): void {
    const member = this.#memberOf(queue);
    if (member !== undefined) this.#crash(member, afterCalls);
  }

  loseReply(queue: QueueName, afterCalls: number): void {
    this.#memberOf(queue)?.process.loseReplyAfter(afterCalls);
  }

  /** The next worker to run the job sends `afterCalls` more commands. The others are held until `until` resolves. */
  stall(job: string, afterCalls: number, until: () => Promise<void>): void {
    this.#nextStall = { job, afterCalls, until };
  }

  /** The process of the queue's worker that started a run last, or of any if none has. */
  latestToRun(queue: QueueName): SimulatedProcess | undefined {
    const workers = this.#session.history().events.flatMap((event) => (event.type === "run" ? event.worker : []));
    const members = [...this.#members].filter((member) => member.queue === queue);
    return members.sort((one, other) => workers.lastIndexOf(other.name) - workers.lastIndexOf(one.name))[0]?.process;
  }

  /** Lets the other workers take a job further, and then the one with the latest copy of its journal. */
  async takeTurns(job: string, ms: number): Promise<void> {
    const runs = this.#session.history().events.filter((event) => event.type === "run");
    const latest = runs.findLast((run) => run.job === job)?.worker;
    for (const isLatest of [true, false]) {
      const away = [...this.#members].filter(({ name, queue }) => queue === "main" && (name === latest) === isLatest);
      for (const { worker } of away) void worker.pause({ waitForActive: false });
      await this.#session.stage.sleep(ms);
      for (const member of away) if (this.#members.has(member)) member.worker.resume();
    }
  }

  /** Forgets the faults that have not struck yet. */
  heal(): void {
    this.#nextStall = undefined;
    for (const { process } of this.#members) process.heal();
  }

  async close(): Promise<void> {
    this.heal();
    await Promise.all([...this.#members].map((member) => this.#shutDown(member, 0)));
    await Promise.all(this.#exits);
  }

  #memberOf(queue: QueueName): Member | undefined {
    return [...this.#members].find((member) => member.queue === queue);
  }

  #startOne({ queue, version, deploy }: Role): void {
    const session = this.#session;
    const { api, stage, program, queueNames, sandboxes, count, blips } = session;
    const { after } = session.stage;
    const { unitMs, sandbox, versioning, stepCacheBytes } = program;
    const name = `w${count("worker")}`;
    const process = session.newProcess(name);
    const { connection } = process;
    const report = (report: Report): void => {
      if (process.isCrashed) return;
      session.report(report);
      if (report.type !== "run" || report.job !== this.#nextStall?.job) return;
      process.stallAfter(this.#nextStall.afterCalls, this.#nextStall.until);
      this.#nextStall = undefined;
    };
    const childQueue = stage.prefix + queueNames.at(-1);
    const settings = {
      worker: name,
      version,
      versioning,
      unitMs,
      childQueue,
      childOptions: session.jobOptions,
      sinkQueue: session.sinkQueue,
    };
    const limiter = JSON.stringify(nodesOf(program.code)).includes("usesLimiter")
      ? new api.Limiter(`${stage.prefix}provider`, { concurrency: 1000, connection, logger: SILENT })
      : undefined;
    const handler =
      sandboxes?.write(settings, session.target.build.folder) ??
      createHandler({
        ...settings,
        ...(limiter && { limiter }),
        api,
        report,
        count,
        after,
        ...this.#freezingHost(name),
        crash: () => this.#crash(member, 0),
        takeBlip: () => blips.delete("handler"),
      });
    const debug: Api.Logger["debug"] = (text, fields) => {
      if (!text.includes(" is blocked. ")) return;
      const [job, reason] = [String(fields?.["id"]), String(fields?.["reason"])];
      report({
        type: "blocked",
        job,
        worker: name,
        reason,
        text: text.replace(/.* is blocked\. /, "").split(" Put ")[0]!,
      });
    };
    const codec = session.codecOption("worker");
    // The rules expect errors to end a job after its attempts.
    const setting = needsSetting(program) && ({ ifExhausted: "dead" } as const);
    const definition = versioning?.isDefined
      ? api.defineQueue(stage.prefix + queue, {
          workflows: { workflow: { ...setting }, child: { ...setting } },
          ...codec,
        })
      : undefined;
    const handlers = definition?.handlers(handler as never, { use: [passThrough] }) ?? handler;
    const worker = new api.Worker(definition ?? stage.prefix + queue, handlers as never, {
      ...workerTimes(WORKER_UNITS, program),
      // The definition of one queue does not know the codec of the other.
      ...(definition === undefined ? codec : { queues: { [childQueue]: codec } }),
      // Its messages are not declared, and that warning must not pass for the one about unread messages.
      ...(definition !== undefined && { silenceWarnings: ["undeclared_message" as const] }),
      ...(definition === undefined && setting && { workflows: { workflow: setting, child: setting } }),
      ...(sandbox && { sandbox }),
      ...(stepCacheBytes !== undefined && { stepCacheBytes }),
      concurrency: sandbox ? 2 : 20,
      crashLimit: CRASH_LIMIT,
      connection,
      logger: { ...SILENT, warn: (text) => report({ type: "warning", text }), debug },
    });
    const member: Member = { name, queue, version, deploy, worker, process, limiter };
    this.#members.add(member);
    report({ type: "start", worker: name, version });
    worker.on("completed", ({ id }) => report({ type: "finished", job: id }));
    worker.on("failed", (job, _error, outcome) => outcome === "dead" && report({ type: "finished", job: job.id }));
    worker.on("lease-lost", (_job, { id }) => report({ type: "lease lost", job: id, worker: name }));
    worker.on("error", (error) => report({ type: "warning", text: String(error) }));
  }

  #freezingHost(worker: string): Partial<Host> {
    const loop = this.#session.loops?.of(worker);
    if (loop === undefined) return {};
    const watchTimeout = (of: string, signal: AbortSignal) => {
      const noteTimeout = this.#session.watchTimeout(of, worker);
      signal.addEventListener("abort", () => {
        const { code, details } = signal.reason as Api.EchoMQError;
        if (code === "job_timeout") noteTimeout(Number(details["timeoutMs"]));
      });
    };
    return { after: loop.replyAfter, freeze: loop.freeze, watchTimeout };
  }

  #crash(member: Member, afterCalls: number): void {
    member.process.crashAfter(afterCalls, () => {
      this.#session.report({ type: "exit", worker: member.name, how: "crash" });
      // This only stops timers, because no command reaches the server any more.
      void member.worker.close({ timeout: 0 }).catch(() => {});
      void member.limiter?.close().catch(() => {});
      if (this.#members.delete(member)) this.#startOne(member);
    });
  }

  #shutDown(member: Member, timeoutMs: number): Promise<void> {
    const { stage, report, program } = this.#session;
    const { name, worker, process, limiter } = member;
    this.#members.delete(member);
    report({ type: "closing", worker: name });
    const deadline = stage.now() + timeoutMs;
    const closed = worker.close({ timeout: timeoutMs }).then(async () => {
      const how = stage.now() >= deadline ? "cut" : "closed";
      await limiter?.close();
      // The process exits, and takes with it the functions that ignore their signal.
      process.crashAfter(0, () => report({ type: "exit", worker: name, how }));
    });
    // A worker that crashes meanwhile never finishes closing.
    const exit = new Promise<void>((resolve, reject) => {
      const check = () => (process.isCrashed ? resolve() : void stage.engine.ports.clock.after(program.unitMs, check));
      closed.then(resolve, reject);
      check();
    });
    this.#exits.push(exit);
    return exit;
  }
}
