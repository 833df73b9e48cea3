/** Plays one order, and an operator who retries what is blocked after an outage, but repairs no clean-up. */

import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../support/simulated-process.ts";
import { playOn, type Stage } from "../runner/stage.ts";
import type { Target } from "../runner/target.ts";
import type { Program } from "./generator.ts";
import { Ledger } from "./ledger.ts";
import { defineShop, type Setting, shopHandlers } from "./shop.ts";

/** With `previous`, workers of that release start the order. */
export type Site = Target & { readonly previous?: { readonly api: typeof Api; readonly engine: Api.Engine } };

/** What an operator sees of a workflow at the end. */
export type View = Pick<Api.StoredJob, "id" | "name" | "state" | "cleanUp" | "lastError"> & {
  readonly blocked: boolean;
};

export interface History {
  readonly ledger: Ledger;
  /** Unfinished jobs, and those that retention has kept. */
  readonly jobs: readonly View[];
  /** The workflows whose clean-up a worker has reported as failed. */
  readonly alarms: readonly string[];
  readonly hasCompleted: boolean;
}

/** In units. The last outage that ends has ended by then. */
const EVENTS_UNITS = 125;
const PASS_UNITS = 20;
/** Enough for three items in sequence, and for a step to use the attempts of its job. */
const PASSES_MAX = 16;

export function play(program: Program, site: Site): Promise<History> {
  return playOn(site, program, (stage) => new Player(program, stage, site).run());
}

class Player {
  readonly #stage: Stage;
  readonly #setting: Setting;
  readonly #ledger: Ledger;
  readonly #queue: Api.Queue;
  readonly #alarms: string[] = [];
  #previous: Site["previous"];
  #running: { workers: Api.Worker[]; process: SimulatedProcess };
  #hasCompleted = false;

  constructor(program: Program, stage: Stage, { previous, unitMs }: Site) {
    const { api, prefix } = stage;
    const { connection } = stage.newProcess();
    const startedAt = stage.now();
    this.#stage = stage;
    this.#previous = previous;
    this.#setting = { api, prefix, unitMs, program };
    this.#ledger = new Ledger(() => (stage.now() - startedAt) / unitMs);
    this.#queue = stage.closing(new api.Queue(defineShop(this.#setting).orders, { connection, logger: SILENT }));
    this.#running = this.#start();
  }

  async run(): Promise<History> {
    const { program, unitMs } = this.#setting;
    const { stop, outage, crashes, deployAt } = program;
    // The previous release has other rules, so nothing goes wrong before it has been replaced.
    const offset = this.#previous === undefined ? 0 : deployAt;
    const deadline = stop?.by === "deadline" && { deadline: `${(offset + stop.at) * unitMs}ms` };
    const { id } = await this.#queue.add("order", {}, { ...deadline });
    if (this.#previous !== undefined) await this.#at(deployAt, () => this.#deploy());
    await Promise.all([
      outage && this.#at(outage.from, () => (this.#ledger.down = outage.service)),
      outage && outage.units < Infinity && this.#at(outage.from + outage.units, () => (this.#ledger.down = undefined)),
      stop && this.#at(stop.at, () => this.#stop(id)),
      ...crashes.map(({ at, afterCalls }) => this.#at(at, () => this.#crash(afterCalls))),
      this.#at(EVENTS_UNITS, () => this.#running.process.heal()),
    ]);
    for (let pass = 0; pass < PASSES_MAX && (await this.#recover()); pass++) await this.#at(PASS_UNITS);
    // Retention trims the dead jobs when another one dies.
    await this.#stage.sleep(1100);
    for (let count = 0; count < 2; count++) await this.#queue.addAndWait("spoilt", {}).catch(() => {});
    return { ledger: this.#ledger, jobs: await this.#views(), alarms: this.#alarms, hasCompleted: this.#hasCompleted };
  }

  async #at(units: number, act?: () => unknown): Promise<void> {
    if (units > 0) await this.#stage.sleep(units * this.#setting.unitMs);
    await act?.();
  }

  async #stop(id: string): Promise<void> {
    const state = await this.#queue.getState(id);
    if (state === undefined || state === "completed" || state === "dead") return;
    if (this.#setting.program.stop?.by === "cancel") await this.#queue.cancel(id, "customer");
    this.#ledger.record("stopped");
  }

  /** Returns whether a job is unfinished. */
  async #recover(): Promise<boolean> {
    const unfinished = (await this.#views()).filter(({ state }) => state !== "dead" && state !== "completed");
    if (this.#ledger.down !== undefined) return unfinished.length > 0;
    await this.#queue.promoteJobs({ retrying: true });
    for (const { id } of unfinished.filter(({ blocked }) => blocked)) {
      const { blocked } = (await this.#queue.getJob(id)) ?? {};
      // A step has reacted to a child's failure, so only the operator can say that the call is to be repeated.
      const fromStep = blocked?.part === "handler" && blocked.stopped === "expired" ? blocked.expected : undefined;
      await this.#queue.retry(id, fromStep === undefined ? {} : { fromStep });
    }
    return unfinished.length > 0;
  }

  async #views(): Promise<View[]> {
    const states = ["awaiting_children", "scheduled", "pending", "active", "dead"] as const;
    const jobs = (await Promise.all(states.map((state) => this.#queue.getJobs(state)))).flat();
    return jobs.flatMap(({ id, name, state, cleanUp, lastError, blocked }) =>
      name === "spoilt" ? [] : { id, name, state, cleanUp, lastError, blocked: blocked !== undefined },
    );
  }

  #start(): { workers: Api.Worker[]; process: SimulatedProcess } {
    const { api, unitMs } = { ...this.#setting, ...this.#previous };
    const process = this.#stage.newProcess(this.#previous);
    const outside = () => {
      if (process.isCrashed) throw new Error("The process is gone");
      return this.#ledger;
    };
    const options = {
      connection: process.connection,
      logger: SILENT,
      concurrency: 8,
      lease: 40 * unitMs,
      heartbeatInterval: 10 * unitMs,
      crashLimit: 100,
    };
    const workers = shopHandlers({ ...this.#setting, api }, { outside, sleep: this.#stage.sleep }).map(
      ([definition, handlers]) => this.#stage.closing(new api.Worker(definition, handlers, options)),
    );
    workers[0]!.on("completed", ({ name }) => (this.#hasCompleted ||= name === "order"));
    workers[0]!.on("failed", ({ id }, error) => api.isEchoMQError(error, "clean_up_failed") && this.#alarms.push(id));
    return { workers, process };
  }

  async #deploy(): Promise<void> {
    await Promise.all(this.#running.workers.map((worker) => worker.close()));
    this.#previous = undefined;
    this.#ledger.record("deployed");
    this.#running = this.#start();
  }

  #crash(afterCalls: number): void {
    const { workers, process } = this.#running;
    process.crashAfter(afterCalls, () => {
      this.#ledger.record("crashed", "", String(this.#ledger.entries.length));
      // This only stops timers, because no command reaches the server any more.
      for (const worker of workers) void worker.close({ timeout: 0 }).catch(() => {});
      this.#running = this.#start();
    });
  }
}
