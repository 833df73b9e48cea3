/**
 * Plays the programs. Whatever an operator retries without `force`, the provider never gets old data after newer data,
 * two versions under one ID, or a call within its `Retry-After`, and it ends with each contact's last version.
 */

import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../../support/simulated-process.ts";
import type { Check } from "../../runner/checker.ts";
import { runnerOf } from "../../runner/runner.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";
import { type Action, generate, MODES, type Program } from "./program.ts";
import { type Edit, Provider } from "./provider.ts";

const LEASE_UNITS = 60;

/** Enough quick jobs for a worker to prefetch. */
const BACKLOG = 40;

export const { checkSeeds, programsOf, findFaults } = runnerOf({
  generate: (seed, { unitMs }: Target) => generate(seed, unitMs),
  play: (program, target, check) => playOn(target, program, (stage) => new Player(program, stage, check).play()),
  situations: (_, situations) => situations,
  shrinking: {
    smaller: (program) => program.actions.map((_, at) => ({ ...program, actions: program.actions.toSpliced(at, 1) })),
    triesMax: (_, { isVirtual }) => (isVirtual ? 200 : 0),
  },
});

class Player {
  readonly #program: Program;
  readonly #stage: Stage;
  readonly #check: Check;
  readonly #provider: Provider;
  readonly #queue: Api.Queue;
  readonly #situations = new Set<string>();
  /** By job ID, the last edit that it has taken. */
  readonly #edits = new Map<string, Edit>();
  /** By contact, the last version that an add has stored. */
  readonly #newest = new Map<number, number>();
  readonly #cancelled = new Set<string>();
  #running: { process: SimulatedProcess; worker: Api.Worker };
  #version = 0;

  constructor(program: Program, stage: Stage, check: Check) {
    this.#program = program;
    this.#stage = stage;
    this.#check = check;
    this.#provider = new Provider(stage, check);
    this.#queue = stage.closing(
      new stage.api.Queue(`${stage.prefix}crm`, { connection: stage.engine, logger: SILENT }),
    );
    this.#running = this.#startWorker();
  }

  async play(): Promise<string[]> {
    if (this.#program.lanes === "ordered") await this.#queue.setLimits({ lanes: { ordered: true } });
    await this.#stage.inTurn(this.#program.actions, (action) => this.#perform(action));
    await this.#finish();
    for (const [id, { contact, version }] of this.#edits) {
      if (version !== this.#newest.get(contact) || this.#cancelled.has(id)) continue;
      const stored = this.#provider.stored.get(contact);
      this.#check("theNewestDataArrives", stored === version, `the provider has ${stored} and not ${version}`);
    }
    const { findings } = await this.#queue.doctor();
    this.#check("nothingIsLeftBehind", findings.length === 0, JSON.stringify(findings));
    return [...this.#situations];
  }

  async #perform(action: Action): Promise<void> {
    const { does, contact, pick } = action;
    if (does === "add") await this.#add(action);
    else if (does === "retry all") await this.#retryAll();
    else if (does === "backlog")
      await this.#queue.addBulk(Array.from({ length: BACKLOG }, (_, data) => ({ name: "filler", data })));
    else if (does === "crash") this.#crash(pick);
    else if (does === "retry") await this.#retry((await this.#jobsIn("dead")).at(-1 - (pick % 2)));
    else {
      const own = [...this.#edits].flatMap(([id, edit]) => (edit.contact === contact ? id : []));
      const ids = does === "halt" ? own : own.slice(-1 - (pick % 2)).slice(0, 1);
      for (const id of ids) this.#cancelled.add(id);
      this.#provider.opensAt.delete(contact);
      if (does === "halt") await this.#queue.cancelJobs({ tag: `contact:${contact}` });
      else for (const id of ids) await this.#queue.cancel(id);
    }
  }

  async #add({ contact, trouble, troubledCalls }: Action): Promise<void> {
    const { mode, lanes, attempts, backoffMs } = this.#program;
    const edit: Edit = { contact, trouble, troubledCalls, version: ++this.#version };
    const { id, outcome, existing } = await this.#queue.add("push", edit, {
      ...MODES[mode](`contact:${contact}`, this.#stage.target.unitMs),
      ...(lanes !== "none" && { lane: "acme" }),
      tags: [`contact:${contact}`],
      attempts,
      backoff: { type: "fixed", delay: backoffMs },
    });
    if (outcome === "deduplicated") return;
    this.#edits.set(id, edit);
    this.#newest.set(contact, edit.version);
    if (outcome !== "replaced" || existing?.id === id) return;
    const isWaiting = (this.#provider.opensAt.get(contact) ?? 0) > this.#stage.now();
    this.#situations.add(isWaiting ? "a new job inherits a wait" : "a new job replaces a started one");
  }

  async #retry(id: string | undefined): Promise<void> {
    if (id === undefined) return;
    try {
      const outcome = await this.#queue.retry(id);
      if (outcome === "ok" && this.#isOld(id)) this.#situations.add("a holder runs before its newer data");
    } catch (error) {
      if (!this.#stage.api.isEchoMQError(error, "would_lose_work") || error.details["reason"] !== "superseded")
        throw error;
      this.#noteSuperseded(id, "a single retry is refused");
    }
  }

  async #retryAll(): Promise<void> {
    const dead = await this.#jobsIn("dead");
    const skips: Api.RetrySkip[] = [];
    const retried = await this.#queue.retryJobs({}, { onSkip: (skip) => skips.push(skip) });
    const text = `${retried} retried and ${skips.length} skipped of ${dead.length}`;
    this.#check("skipsAreReported", retried + skips.length >= dead.length, text);
    for (const { id, reason } of skips) if (reason === "superseded") this.#noteSuperseded(id, "a bulk retry skips");
  }

  #noteSuperseded(id: string, situation: string): void {
    this.#check("onlyOldDataIsSkipped", this.#isOld(id), `${situation}, but job ${id} has the newest data`);
    this.#situations.add(situation);
  }

  #isOld(id: string): boolean {
    const { contact, version } = this.#edits.get(id)!;
    return version !== this.#newest.get(contact);
  }

  #startWorker() {
    const { api, target, newProcess, closing, sleep } = this.#stage;
    const { hasSteps, workMs, attempts, backoffMs } = this.#program;
    const process = newProcess();
    const handler: Api.Handler = async ({ id, name, data }, { step }) => {
      if (name === "filler") return;
      const push = async () => {
        if (!process.isCrashed) this.#provider.push(data as Edit, id, this.#cancelled.has(id));
        if (workMs > 0) await sleep(workMs);
      };
      await (hasSteps ? step.run("push", push, { attempts, backoff: backoffMs }) : push());
    };
    const { unitMs } = target;
    const timing = { lease: LEASE_UNITS * unitMs, heartbeatInterval: 10 * unitMs };
    const options = { connection: process.connection, logger: SILENT, concurrency: 3, ...timing };
    return { process, worker: closing(new api.Worker(this.#queue.name, handler, options)) };
  }

  /** The crash can take the acknowledgement of a provider's wait with it. */
  #crash(afterCalls: number): void {
    const { process, worker } = this.#running;
    process.crashAfter(afterCalls, () => {
      this.#provider.opensAt.clear();
      void worker.close({ timeout: 0 }).catch(() => {});
      this.#running = this.#startWorker();
    });
  }

  /** Repairs the provider, and retries until no job is left. A lane stays held only by a job that a retry skips. */
  async #finish(): Promise<void> {
    const { sleep, now, target } = this.#stage;
    this.#provider.isHealed = true;
    this.#running.process.heal();
    const deadline = now() + target.patienceMs;
    const unfinished = () => this.#jobsIn("pending", "scheduled", "active");
    for (let isOver = false; !isOver && this.#check("everyJobFinishes", now() < deadline);) {
      const wasIdle = (await unfinished()).length === 0;
      await this.#retryAll();
      isOver = wasIdle && (await unfinished()).length === 0;
      await sleep(4 * target.unitMs);
    }
  }

  async #jobsIn(...states: string[]): Promise<string[]> {
    const ids = [...this.#edits.keys()];
    const found = await Promise.all(ids.map((id) => this.#queue.getState(id)));
    return ids.filter((_, at) => states.includes(found[at]!));
  }
}
