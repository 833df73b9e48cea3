/** Starts, crashes and closes the workers of one program. */

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { inspect } from "node:util";
import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../support/simulated-process.ts";
import { workerTimes } from "./freezes.ts";
import { createHandlers, type Job, SECRET } from "./handler.ts";
import type { Event, Report, StepMessage } from "./history.ts";
import { type FaultStep, QUEUES, type QueueName, takesDefinition, type WorkerStep } from "./program.ts";
import { SandboxModules } from "./sandbox-module.ts";
import type { Session } from "./session.ts";

interface Member {
  readonly step: WorkerStep;
  readonly worker: Api.Worker;
  readonly process: SimulatedProcess;
  /** Crashed, or closing. */
  isGone: boolean;
}

/** Defaults that keep a program short, in its units of time. */
export const WORKER_UNITS = { lease: 40, heartbeatInterval: 10, stopGrace: 4, backoff: 3 };

/** How long a batch hangs. Its other jobs may have no timeout, so it cannot hang forever. */
const BATCH_HANG_UNITS = 60;

/** How long a worker waits for the server after a signal. */
const REQUEUE_UNITS = 20;

/** A worker reviews its declared limits once a minute, with its next report to the server. */
const REVIEW_MS = 100_000;

export class WorkerFleet {
  readonly #session: Session;
  readonly #members = new Map<string, Member>();
  readonly #helpers: { close(): Promise<void> }[] = [];
  #sandboxes: SandboxModules | undefined;
  #pool: Api.WorkerPool | undefined;
  /** The attempts that damaged data has failed. No handler sees them. */
  damagedAttempts = 0;

  constructor(session: Session) {
    this.#session = session;
    subscribe("emq:step:end", this.#onStepEnd);
  }

  /** Programs that run side by side share the channel. */
  readonly #onStepEnd = (published: unknown): void => {
    const message = published as StepMessage;
    const [name] = [...this.#members].find(([, { worker }]) => worker.id === message.worker) ?? [];
    if (name !== undefined) this.#session.report({ type: "step published", ...message, worker: name });
  };

  get(name: string): Member | undefined {
    const member = this.#members.get(name);
    return member?.isGone ? undefined : member;
  }

  start(step: WorkerStep): void {
    const { api, stage, program, flowQueues } = this.#session;
    const process = this.#session.newProcess(step.worker);
    const name = stage.prefix + step.queue;
    const times = workerTimes(WORKER_UNITS, program);
    const logger = this.#loggerOf(step);
    const options = { ...times, ...step.options, connection: process.connection, logger };
    if (program.features?.includes("child schema")) Object.assign(options, { queues: flowQueues });
    if ("weight" in options) options.pool = this.#pool ??= new api.WorkerPool({ concurrency: 1, ...program.pool });
    const handler = this.#handlerOf(step, process) as never;
    const isDefined = program.isDefined && takesDefinition(step);
    const limits = program.declaredLimits && { limits: { ...program.declaredLimits, ...step.limits } };
    const otherLane = program.movesJobs ? "moved" : undefined;
    const queue = (isDefined ? this.#session.definitionOf(step.queue, limits, otherLane) : name) as string;
    // The rules expect no history.
    const all = isDefined || !step.isBatch ? { workflowHistory: false as const, ...options } : options;
    const worker = (
      step.isBatch ? new api.BatchWorker(queue, handler, all) : new api.Worker(queue, handler, all)
    ) as Api.Worker;
    this.#members.set(step.worker, { step, worker, process, isGone: false });
    const report = (report: Report) => process.isCrashed || this.#session.report(report);
    worker.on("completed", ({ id }) => report({ type: "completed", worker: step.worker, id }));
    worker.on("dead", ({ id }, { reason }) => report({ type: "dead", worker: step.worker, id, reason }));
    worker.on("failed", (_job, error) => {
      if ((error as { code?: string }).code === "folder_damaged") this.damagedAttempts++;
    });
    worker.on("lease-lost", (_job, { id }) => report({ type: "lease-lost", worker: step.worker, id }));
    worker.on("error", (error) => {
      if (worker.health().reason === "failed") report({ type: "fatal", worker: step.worker, message: String(error) });
    });
    // What a worker leaves undone, the standalone classes take over.
    const standalone = {
      connection: stage.engine,
      logger: SILENT,
      heartbeatInterval: WORKER_UNITS.heartbeatInterval * program.unitMs,
    };
    if (step.options?.["flowRelay"] === false) this.#helpers.push(new api.FlowRelay([name], standalone));
    if (step.options?.["schedulers"] === false) this.#helpers.push(new api.Scheduler([name], standalone));
  }

  crash(name: string, afterCalls: number): void {
    const member = this.get(name);
    member?.process.crashAfter(afterCalls, () => {
      member.isGone = true;
      this.#session.report({ type: "crash", worker: name });
      // Only stops its timers and sandboxes: no command reaches the server any more.
      void member.worker.close({ timeout: 0 }).catch(() => {});
    });
  }

  /** Does what a process does at a signal that nothing handles. */
  async signal({ worker = "", finishMs = 0 }: FaultStep): Promise<void> {
    const member = this.get(worker);
    const exiting = member?.process.exiting;
    if (member === undefined || exiting === undefined) return;
    const { report, program } = this.#session;
    member.isGone = true;
    member.process.heal();
    report({ type: "signal", worker });
    await Promise.race([exiting.finish(), this.#session.stage.sleep(finishMs)]);
    report({ type: "crash", worker });
    await exiting.requeue(REQUEUE_UNITS * program.unitMs);
    member.process.crashAfter(0, () => report({ type: "exit", worker }));
  }

  /** Reports each queue's rate beside the declared ones, once every worker has reviewed it. */
  async reportRates(): Promise<void> {
    const { program, observers, report, hasExactTiming } = this.#session;
    if (!hasExactTiming || !program.isDefined || !program.declaredLimits) return;
    if (!program.steps.some((step) => step.do === "work" && step.limits !== undefined)) return;
    await this.#session.stage.sleep(REVIEW_MS);
    for (const queue of QUEUES) {
      const declared = this.heal()
        .filter((step) => step.queue === queue && takesDefinition(step))
        .map((step): Api.LimitsChange => ({ ...program.declaredLimits, ...step.limits }));
      const { rate } = await observers[queue].limits();
      report({
        type: "rates",
        queue,
        ...(rate && { stored: rate.max }),
        declared: declared.map((own) => own.rate?.max),
      });
    }
  }

  /** Ends the injected faults, and returns the workers that are still open. */
  heal(): WorkerStep[] {
    const members = [...this.#members.values()];
    for (const { process } of members) process.heal();
    return members.filter(({ isGone }) => !isGone).map(({ step }) => step);
  }

  /** Starts a worker only where none is left, so that it cannot hide a worker that has stopped claiming. */
  replaceMissing(): void {
    const open = this.heal();
    const isServed = (queue: QueueName) => open.some((step) => step.queue === queue && step.names === undefined);
    const used = JSON.stringify(this.#session.program.steps);
    for (const queue of QUEUES) {
      if (isServed(queue) || !used.includes(`"queue":"${queue}"`)) continue;
      this.start({ do: "work", worker: `spare-${queue}${this.#members.size}`, queue, options: { concurrency: 2 } });
    }
  }

  sandboxEvents(): Event[] {
    return this.#sandboxes?.events() ?? [];
  }

  /** Returns the reports of the sandboxes. */
  async close(): Promise<Event[]> {
    const workers = [...this.#members.values()].filter(({ process }) => !process.isCrashed);
    await Promise.all([
      ...workers.map(({ worker }) => worker.close({ timeout: 0 })),
      ...this.#helpers.map((each) => each.close()),
    ]);
    unsubscribe("emq:step:end", this.#onStepEnd);
    const events = this.sandboxEvents();
    this.#sandboxes?.remove();
    return events;
  }

  /** Prints each line as `console` does, and reports those that have the secret. */
  #loggerOf({ worker }: WorkerStep): Api.Logger {
    const write = (...parts: unknown[]) => {
      const line = inspect(parts, { depth: 10 });
      if (line.includes(SECRET)) this.#session.report({ type: "leak", worker, line });
    };
    return { debug: write, info: write, warn: write, error: write };
  }

  #handlerOf(step: WorkerStep, { connection }: SimulatedProcess): unknown {
    const { api, program, stage, target, report, loops } = this.#session;
    const { worker, names } = step;
    const { prefix } = stage;
    if (step.options?.["sandbox"] !== undefined) {
      this.#sandboxes ??= new SandboxModules();
      return this.#sandboxes.write({ packageFolder: target.build.folder, worker, prefix });
    }
    const onHang = (run: string, _job: Job) => this.#hang(step, run);
    const limiter =
      program.limiter && new api.Limiter(`${prefix}api`, { ...program.limiter, connection, logger: SILENT });
    if (limiter !== undefined) this.#helpers.push(limiter);
    const { replyAfter: after = this.#session.stage.after, freeze } = loops?.of(worker) ?? {};
    const { single, batch } = createHandlers({ limiter, api, worker, prefix, report, after, freeze, onHang });
    if (step.isBatch) return batch;
    return names === undefined ? single : Object.fromEntries(names.map((name) => [name, single]));
  }

  #hang(step: WorkerStep, run: string): Promise<void> {
    const { program, report, loops } = this.#session;
    const after = loops?.of(step.worker).replyAfter ?? this.#session.stage.after;
    const graceMs = Number(step.options?.["stopGrace"] ?? WORKER_UNITS.stopGrace * program.unitMs);
    after(graceMs + 1, () => {
      const stuck = this.get(step.worker)?.worker.health().stuck;
      if (stuck !== undefined) report({ type: "health", run, stuck });
    });
    return new Promise((resolve) => step.isBatch && after(BATCH_HANG_UNITS * program.unitMs, resolve));
  }
}
