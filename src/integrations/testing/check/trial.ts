/** One run of a scenario in a new world, with the faults of one plan. */

import { durationMs } from "../../../core/support/duration.ts";
import { invalidOption } from "../../../core/support/option-check.ts";
import type { WorkerProbe } from "../../../features/worker/reporting/worker-probe.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { endsWithin } from "../host-ports.ts";
import { TestWorld, type TestWorldOptions } from "../test-world.ts";
import { createWorldEngine, PATIENCE_MS_DEFAULT, PREPARED_PARTS } from "../world-parts.ts";
import { Activity } from "./activity.ts";
import { withAmbient } from "./ambient-ports.ts";
import { FunctionCalls } from "./function-calls.ts";
import { Injector, type TrialParts } from "./injector.ts";
import { JobWatch } from "./job-watch.ts";
import { RECOVERY_MS_MAX, Recovery } from "./recovery.ts";
import { ServiceCalls } from "./service-calls.ts";
import { Story } from "./story.ts";
import { WorkerProcess } from "./worker-process.ts";

/** The second argument of a {@link FaultScenario}. */
export interface FaultTools {
  /** Wraps a fake object or function, so that faults strike at each of its calls, and not only at whole steps. */
  readonly service: <Fake extends object>(name: string, fake: Fake) => Fake;
  /** Adds an assertion that must hold after every run, even after a cancellation. Call it before adding jobs. */
  readonly atEnd: (assertion: () => unknown) => void;
}

/** A test for `checkFaults`. It runs many times, so it must create or reset its fakes. */
export type FaultScenario = (world: TestWorld, tools: FaultTools) => unknown;

export interface TrialOptions {
  readonly world: TestWorldOptions;
  /** The names of the faults, in order. */
  readonly plan: readonly string[];
  /** The first run, which had no faults. */
  readonly baseline?: Trial;
  readonly hasEmptyHandlers?: boolean;
}

/** A scenario is looked at ten times per `patience`. It gets two more, so that a stuck handler is reported first. */
const IDLE_LOOKS_MAX = 12;

const STUCK =
  "The scenario waits for something that does not happen. If a job waits for time, call world.advance or " +
  "world.drain({ scheduled: true }). If real work takes this long, raise the option patience.";

export class Trial {
  readonly parts: TrialParts;
  readonly injector: Injector;
  readonly functions: FunctionCalls;
  readonly services: ServiceCalls;
  readonly watch: JobWatch;
  failure: { readonly error: unknown } | undefined;
  hasRunAtEnd = false;
  /** Which job was waiting, and for what, when an assertion failed after `drain` had returned. */
  permitWait: string | undefined;
  readonly #options: TrialOptions;
  readonly #world: TestWorld;
  readonly #assertions: (() => unknown)[] = [];
  #unfinishedCount = 0;
  #endedAt = 0;
  /** Whether the scenario's latest `drain` has returned, and was one that leaves scheduled jobs waiting. */
  #hasDrainedDueJobs = false;

  constructor(options: TrialOptions) {
    const { plan, baseline } = options;
    const world = { ...options.world };
    const patienceMs = durationMs(world.patience ?? PATIENCE_MS_DEFAULT, "patience");
    const onCall = (): void => recovery.time.onCall();
    const fail = (error: unknown): void => {
      this.failure ??= { error };
      recovery.stop();
    };
    const extraPorts = () => ({ probe: this.#createProbe() });
    const engine = createWorldEngine(world, { extraPorts, onCall, afterAdding: () => undefined });
    engine.book.hasLongWaits = true;
    const { clock } = engine.ports;
    const activity = new Activity(engine, patienceMs, onCall);
    const recovery = new Recovery({ clock, activity, relays: engine.relays, patienceMs, onError: fail });
    this.parts = { plan, patienceMs, engine, activity, recovery, story: new Story(clock), fail };
    this.injector = new Injector(this.parts);
    this.functions = new FunctionCalls(this.parts, this.injector, world.seed ?? 1);
    this.services = new ServiceCalls(this.parts, this.injector, baseline?.services);
    this.watch = new JobWatch(this.parts, this.injector, baseline?.watch);
    this.#options = options;
    PREPARED_PARTS.set(world, { engine, time: recovery, clock: recovery.scenarioClock() });
    this.#world = new TestWorld(world);
    const drain = this.#world.drain.bind(this.#world);
    this.#world.drain = async (own) => {
      this.#hasDrainedDueJobs = false;
      const report = await drain(own);
      this.#hasDrainedDueJobs = own?.scheduled !== true;
      return report;
    };
  }

  /** Runs the scenario, and closes the world. An error goes to `failure`. */
  async run(scenario: FaultScenario): Promise<this> {
    const { engine, activity, recovery, fail } = this.parts;
    const ambient = { now: () => engine.ports.clock.now() };
    const ownFetch = globalThis.fetch;
    const body = withAmbient(ambient, async () => await scenario(this.#world, this.#createTools()));
    await withAmbient(ambient, () => this.#judge(body)).catch(async (error: unknown) => {
      const isFirstFailure = this.failure === undefined;
      fail(error);
      if (isFirstFailure && this.#hasDrainedDueJobs) this.permitWait = await this.#findPermitWait();
    });
    recovery.stop();
    await this.#world.close();
    for (const host of activity.hosts) host.kill();
    this.services.connections.close();
    // Closing rejects the waits of a stuck scenario. Its `finally` block must not overlap the next run.
    await endsWithin(body, this.parts.patienceMs / 10);
    if (this.services.wrappers.has(globalThis.fetch)) globalThis.fetch = ownFetch;
    return this;
  }

  /**
   * Whether the job was cancelled, or is dead and can be retried because an outage outlasted its attempts. A workflow
   * may be left half done, so without `atEnd` the scenario's own assertions apply.
   */
  get #hasOtherOutcome(): boolean {
    if (this.injector.has("cancel")) return true;
    const dead = this.watch.deadOfOutage;
    if (dead.length === 0 || this.functions.hasUndone) return false;
    return this.#assertions.length > 0 || !dead.some((id) => this.parts.activity.jobs.get(id)?.isWorkflow === true);
  }

  async #judge(body: Promise<unknown>): Promise<void> {
    const { engine, recovery } = this.parts;
    const { baseline } = this.#options;
    try {
      await this.#unlessStuck(body);
    } catch (error) {
      if (baseline === undefined || this.failure !== undefined) throw error;
      await recovery.rest();
      if (!this.#hasOtherOutcome) throw error;
      // The scenario has stopped early. If other jobs still need it, say for an approval, there is no end to judge.
      const isAtEnd = async () => (await this.#countUnfinished()) <= baseline.#unfinishedCount;
      if (!(await recovery.moveUntil(isAtEnd, { limitAt: baseline.#endedAt + recovery.spentMs }))) return;
    }
    await recovery.rest();
    this.#endedAt = engine.ports.clock.now();
    this.#unfinishedCount = await this.#countUnfinished();
    this.hasRunAtEnd = this.#assertions.length > 0;
    for (const assertion of this.#assertions) await assertion();
  }

  /** A scenario may wait for a signal that a fault has prevented. Its set-up may take any time. */
  async #unlessStuck(body: Promise<unknown>): Promise<void> {
    const { engine, activity, recovery } = this.parts;
    const progress = () => `${activity.changes} ${engine.ports.clock.now()}`;
    for (let seen = "", idleLooks = 0; !(await endsWithin(body, this.parts.patienceMs / 10)); seen = progress()) {
      const hasBegun = (await engine.book.added()).length > 0;
      idleLooks = hasBegun && progress() === seen && !recovery.isRunning ? idleLooks + 1 : 0;
      const isExpected = this.failure !== undefined || this.#hasOtherOutcome || this.#options.hasEmptyHandlers === true;
      if (idleLooks > (isExpected ? 1 : IDLE_LOOKS_MAX)) throw new Error(STUCK);
    }
    await body;
  }

  async #findPermitWait(): Promise<string | undefined> {
    const { activity } = this.parts;
    for (const job of activity.jobs.values()) {
      const text = `${job.label} was still waiting for a limiter's permit`;
      if (await this.injector.waitsForPermit(job)) return text;
      if (activity.isSleeping(job)) return `${text} or another timer`;
    }
    return undefined;
  }

  async #countUnfinished(): Promise<number> {
    const jobs = await this.parts.engine.book.added();
    return (await Promise.all(jobs.map((job) => this.injector.isFinished(job)))).filter((is) => !is).length;
  }

  #createTools(): FaultTools {
    return {
      service: (name, fake) => this.services.wrap(name, fake),
      atEnd: (assertion) => {
        if (typeof assertion !== "function") throw invalidOption("The argument of atEnd", "a function", assertion);
        if (this.injector.points.length > 0) this.#refuse("Call atEnd before adding jobs, or a cancellation skips it.");
        this.#assertions.push(assertion);
      },
    };
  }

  #createProbe(): WorkerProbe {
    const onStart = (host: WorkerProcess): WorkerProbe => {
      this.parts.activity.hosts.push(host);
      if (this.#options.hasEmptyHandlers === true) return { ...probe, around: () => undefined };
      return { ...probe, around: (call, action) => this.functions.run(host, call, action) };
    };
    const probe: WorkerProbe = {
      extraWaitMs: () => (this.parts.activity.caller === undefined ? 2 * RECOVERY_MS_MAX : 0),
      refuse: (consumer) => this.#refuse(`checkFaults cannot check ${consumer}. Run the handler with world.worker.`),
      supervise: (worker) => {
        this.watch.follow(worker);
        return new WorkerProcess({ engine: this.parts.engine, worker, onStart }).connection;
      },
    };
    return probe;
  }

  /** Fails the trial even if the scenario catches the error. */
  #refuse(message: string): never {
    const error = new EchoMQError("uncheckable", message);
    this.parts.fail(error);
    throw error;
  }
}
