/**
 * Runs a program and returns its history. After the last step it lifts every pause and fault, waits until the queues
 * are idle, lists the jobs, removes them and looks for what is left.
 */

import { openHeldLanes } from "../runner/open-held-lanes.ts";
import { playOn, type Stage } from "../runner/stage.ts";
import type { Target } from "../runner/target.ts";
import { Caller } from "./caller.ts";
import { damagedSighting, onlyIfDamaged, untilDamaged } from "./folder/damaged-jobs.ts";
import type { JobData } from "./handler.ts";
import type { Event, History, Report, Sighting } from "./history.ts";
import { type CallStep, jobsOf, type Program, QUEUES, type QueueName, type Step } from "./program.ts";
import { Session, UNFINISHED } from "./session.ts";
import { WorkerFleet } from "./worker-fleet.ts";

const POLL_UNITS = 10;

/** After this many polls without progress, delayed jobs are promoted: some delays are as long as a minute. */
const PROMOTE_AFTER_POLLS = 6;

/** The longest `keepOutput` that programs set. */
const KEEP_OUTPUT_MS_MAX = 3_600_000;

/** Keys that belong to one job, deduplication ID, lane or scheduler. */
const OWNED_KEY =
  /^(?:job:|de:|g:|cron|repeat|g(?:active|limit|weight|ordered|held|inherited|exempt|cap)$|(?:ttl|deadlines|awaiting|expiry|ring|flow:outbox)$)/;

export async function play(program: Program, target: Target): Promise<History> {
  const { session, fromSandboxes } = await playOn(target, program, async (stage: Stage<Report>) => {
    const session = new Session(program, stage);
    const played = { session, fleet: new WorkerFleet(session), fromSandboxes: [] as Event[] };
    try {
      await new Player(session, played.fleet).toEnd();
    } finally {
      played.fromSandboxes = await played.fleet.close();
      await session.close();
    }
    return played;
  });
  const events = [...session.events, ...fromSandboxes].sort((one, other) => one.at - other.at);
  return {
    events,
    isVirtual: session.hasExactTiming,
    isDisrupted: session.isDisrupted,
  };
}

class Player {
  readonly #session: Session;
  readonly #fleet: WorkerFleet;
  readonly #caller: Caller;
  /** The queues that the program uses. */
  readonly #queues: QueueName[];
  readonly #queueOfLabel: Map<string, QueueName>;

  constructor(session: Session, fleet: WorkerFleet) {
    this.#session = session;
    this.#fleet = fleet;
    this.#caller = new Caller(session, fleet);
    const jobs = session.program.steps.flatMap(jobsOf);
    this.#queueOfLabel = new Map(jobs.map(({ label, queue }) => [label, queue]));
    this.#queues = QUEUES.filter((queue) => jobs.some((job) => job.queue === queue));
  }

  async toEnd(): Promise<void> {
    const { program, stage } = this.#session;
    for (const step of program.setup) await this.#caller.perform(step);
    await stage.onSetUp?.();
    stage.onStart?.(this.#session);
    const [calls, waits]: [Promise<unknown>[], Promise<unknown>[]] = [[], []];
    await stage.inTurn(program.steps, (step) => {
      // These calls return only when jobs finish, which may take a later step.
      const isWait = step.do === "addAndWait" || (step.do === "call" && step.worker !== undefined);
      (isWait ? waits : calls).push(this.#caller.perform(step));
    });
    await Promise.all(calls);
    // Calls on a frozen worker are still to come.
    while (this.#session.loops?.isAnyBehind) await this.#session.stage.sleep(POLL_UNITS * program.unitMs);
    await stage.onLastStep?.();
    await this.#liftRestrictions();
    const isIdle = (await this.#untilIdle()) || ((await this.#retryInterruptedSpawns()) && (await this.#untilIdle()));
    // Callers poll for a result at least every 10 s.
    if (isIdle) await this.#within(12_000, Promise.all(waits));
    if (isIdle) await this.#patiently(() => this.#untilSwept());
    this.#session.report({ type: "final", jobs: await this.#patiently(() => this.#finalJobs()) });
    if (isIdle) await this.#patiently(() => this.#watchOutput());
    if (isIdle) await this.#patiently(() => this.#fleet.reportRates());
    if (isIdle) this.#session.report({ type: "leftovers", names: await this.#patiently(() => this.#leftovers()) });
  }

  async #liftRestrictions(): Promise<void> {
    const { program, caller } = this.#session;
    caller.heal();
    for (const { worker, queue } of this.#fleet.heal()) await this.#call({ queue, worker, method: "resume" });
    this.#fleet.replaceMissing();
    for (const step of [...program.setup, ...program.steps]) {
      if (step.do === "schedule") {
        await this.#call({ queue: step.template.queue, method: "removeJobScheduler", args: [step.template.label] });
      } else if (step.do === "call" && step.method === "pause" && step.worker === undefined) {
        await this.#call({ ...step, method: "resume" });
      }
    }
  }

  async #untilIdle(): Promise<boolean> {
    const { program, target, stage, events } = this.#session;
    const starts = () => events.filter(({ type }) => type === "start").length;
    const progress = () => starts() + this.#fleet.sandboxEvents().length + this.#fleet.damagedAttempts;
    let [seen, seenAt, polls] = [-1, 0, 0];
    const giveUpAt = stage.now() + 10 * target.patienceMs;
    while (stage.now() < giveUpAt) {
      if (progress() !== seen) [seen, seenAt, polls] = [progress(), stage.now(), 0];
      else if (stage.now() - seenAt > target.patienceMs) return false;
      await this.#session.stage.sleep(POLL_UNITS * program.unitMs);
      // A crash that was already under way may have taken the last worker.
      this.#fleet.replaceMissing();
      if ((await this.#looksIdle()) && (await this.#looksIdle()) && progress() === seen) return true;
      await this.#openHeldLanes();
      if (++polls !== PROMOTE_AFTER_POLLS) continue;
      await this.#freeBlockedWorkflows();
      for (const queue of this.#queues) await this.#call({ queue, method: "promoteJobs", args: [{}] });
    }
    return false;
  }

  /** Lets the lanes go on behind their dead jobs. `held-lanes/` checks those holds. */
  async #openHeldLanes(): Promise<void> {
    for (const queue of this.#queues) await openHeldLanes(this.#session.observers[queue]).catch(() => {});
  }

  /** Cancels those that time out or whose data is damaged, because no try would help, and tries the others now. */
  async #freeBlockedWorkflows(): Promise<void> {
    for (const queue of this.#queues) {
      // A search also shows a job whose data is lost, for which `getJob` throws.
      const found = await this.#session.observers[queue]
        .searchJobs({ blocked: true }, { limit: 1000 })
        .catch(() => undefined);
      for (const { id, blocked } of found?.jobs ?? []) {
        // An error that comes before the handler is only in the block's message.
        const error = blocked?.reason === "error" ? blocked.message : blocked?.error;
        if (/timeout|timed out|damaged/i.test(error ?? ""))
          await this.#call({ queue, method: "cancel", args: [id, "blocked", { force: true }] });
      }
    }
    for (const queue of this.#queues) await this.#call({ queue, method: "promoteJobs", args: [{ blocked: true }] });
  }

  /** A death outside a handler is reported by a later sweep, and is listed in `ttl` until then. */
  async #untilSwept(): Promise<void> {
    const { program, stage, target } = this.#session;
    const giveUpAt = stage.now() + target.patienceMs;
    for (const queue of this.#queues) {
      const isListed = async () => (await stage.engine.command(["EXISTS", `emq:{${stage.prefix}${queue}}:ttl`])) === 1;
      while ((await isListed()) && stage.now() < giveUpAt) await this.#session.stage.sleep(POLL_UNITS * program.unitMs);
    }
  }

  /** As the flows guide says, a job that died in a nested `children.add` stores the rest when it is retried. */
  async #retryInterruptedSpawns(): Promise<boolean> {
    const nesting = this.#session.program.steps
      .flatMap(jobsOf)
      .filter(({ spawns = [] }) => spawns.some(({ children }) => children !== undefined));
    const cutOff = (await this.#patiently(() => this.#finalJobs())).filter(
      ({ label, deathReason }) =>
        /^(?:crashed|deadline)$/.test(deathReason ?? "") && nesting.some((job) => job.label === label),
    );
    for (const { queue, id } of cutOff) await this.#call({ queue, method: "retry", args: [id] });
    return cutOff.length > 0;
  }

  async #looksIdle(): Promise<boolean> {
    if (this.#session.loops?.isAnyBehind) return false;
    try {
      for (const queue of this.#queues) if ((await this.#session.list(queue, UNFINISHED)).length > 0) return false;
      // A search can miss a job that moves, or that is in no list at all.
      const states = [...this.#knownJobs()].map(([id, queue]) => this.#session.observers[queue].getState(id));
      return (await Promise.all(states)).every((state) => !UNFINISHED.includes(state));
    } catch {
      return false;
    }
  }

  #knownJobs(): Map<string, QueueName> {
    const named = this.#session.events.filter((event) => event.type === "start" || event.type === "stored");
    return new Map(named.map(({ id, label }) => [id, this.#queueOfLabel.get(label) ?? "a"]));
  }

  async #finalJobs(): Promise<Sighting[]> {
    const known = this.#knownJobs();
    for (const queue of this.#queues) {
      const jobs = await this.#session.list(queue, `${UNFINISHED} dead completed`, { isWhole: true });
      for (const { id } of jobs) known.set(id, queue);
    }
    const sightings = [...known].map(async ([id, queue]) => {
      const job = await this.#session.observers[queue].getJob(id).catch(onlyIfDamaged);
      if (job === undefined) return [];
      if (job === "damaged") return [await damagedSighting(this.#session, queue, id)];
      const { state, failures, deathReason } = job;
      const foundBy: string[] = [];
      for (const tag of job.tags ?? []) {
        const { jobs } = await this.#session.observers[queue].searchJobs({ tag }, { limit: 1000 });
        if (jobs.some((each) => each.id === id)) foundBy.push(tag);
      }
      // Retention may have deleted it during the search.
      if (foundBy.length < (job.tags?.length ?? 0) && !(await this.#session.observers[queue].getJob(id))) return [];
      const { label } = job.data as JobData;
      const damage = job.history.some(({ error }) => error?.code === "folder_damaged") && { damage: "error" as const };
      return [{ id, queue, state, failures, deathReason, label, ...damage, ...(job.tags && { foundBy }) }];
    });
    return await Promise.all((await Promise.all(sightings)).flat().map((job) => this.#withFieldsIfStuck(job)));
  }

  async #withFieldsIfStuck(job: Sighting): Promise<Sighting> {
    if (!UNFINISHED.includes(job.state)) return job;
    const { engine, prefix } = this.#session.stage;
    const hash = (await engine.command(["HGETALL", `emq:{${prefix}${job.queue}}:job:${job.id}`])) as string[];
    const fields = hash.flatMap((name, at) => (at % 2 || name === "payload" ? [] : `${name}=${hash[at + 1]}`));
    return { ...job, stored: fields.map((field) => field.slice(0, 200)).join(" ") };
  }

  async #watchOutput(): Promise<void> {
    if (!this.#session.program.steps.some((step) => JSON.stringify(step).includes('"writes":true'))) return;
    for (const [id, queue] of this.#knownJobs()) {
      let chunks: { data: string; part: string }[] = [];
      let isCompleted = false;
      for await (const event of untilDamaged(this.#session.observers[queue].watch<string>(id), this.#session, id)) {
        isCompleted = event.type === "completed";
        if (event.type === "output") chunks.push(event);
        if (event.type === "reset")
          chunks = chunks.filter(({ part }) => event.part !== undefined && part !== event.part);
        // A late retry can revive a job.
        if (event.type === "state" && UNFINISHED.includes(event.state)) break;
      }
      this.#session.report({ type: "output", id, chunks: chunks.map(({ data }) => data), isCompleted });
    }
  }

  /** Output that the end of its job has missed has no expiry, or the century of a retry. */
  async #outlastsKeepOutput(key: string): Promise<boolean> {
    if (!/:job:\w+:(?:output|watch)$/.test(key)) return false;
    const ms = Number(await this.#session.stage.engine.command(["PTTL", key]));
    return ms === -1 || ms > KEEP_OUTPUT_MS_MAX;
  }

  async #leftovers(): Promise<string[]> {
    const { program, observers, stage, target } = this.#session;
    for (const step of program.setup) await undoSetting(step, this.#session);
    for (const queue of this.#queues) {
      for (const state of ["dead", "completed"] as const)
        await observers[queue].clean({ state, olderThan: 0, force: true });
    }
    let names: string[] = [];
    // Workers deliver the last outcomes, and delete what has expired, within a few heartbeats. A lane that had only
    // delayed jobs is checked once a minute.
    for (const giveUpAt = stage.now() + target.patienceMs; stage.now() < giveUpAt;) {
      names = [];
      for (const queue of this.#queues) {
        const keys = await target.build.testing.dumpQueue(stage.engine, observers[queue].name);
        names.push(...keys.filter((key) => !key.isExpiring && OWNED_KEY.test(key.suffix)).map(({ key }) => key));
        for (const { key } of keys) if (await this.#outlastsKeepOutput(key)) names.push(key);
        names.push(...(await observers[queue].lanes()).lanes.map(({ lane }) => `lane ${lane}`));
      }
      if (names.length === 0) break;
      await this.#session.stage.sleep(POLL_UNITS * program.unitMs);
    }
    return names;
  }

  /** Repeats the call until it succeeds, because the server may still be recovering. */
  async #call(step: Omit<CallStep, "do">): Promise<void> {
    const { program } = this.#session;
    for (let tries = 0; tries < 50; tries++) {
      if ((await this.#caller.perform({ ...step, do: "call", features: [] })) || step.worker !== undefined) return;
      await this.#session.stage.sleep(POLL_UNITS * program.unitMs);
    }
  }

  /** After a failover, a connection can still be replaced while the player looks at the queues. */
  async #patiently<Result>(check: () => Promise<Result>): Promise<Result> {
    for (let tries = 1; ; tries++) {
      try {
        return await check();
      } catch (error) {
        if (tries === 10 || (error as { retryable?: boolean }).retryable !== true) throw error;
      }
    }
  }

  #within(ms: number, work: Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#session.stage.after(ms, resolve);
      void work.finally(() => {
        timer.cancel();
        resolve();
      });
    });
  }
}

/** Explicit settings stay until the user removes them. */
async function undoSetting(step: Step, { observers }: Session): Promise<void> {
  if (step.do !== "call") return;
  const queue = observers[step.queue];
  if (step.method === "setLimits") await queue.setLimits({ concurrency: null, rate: null, names: { special: null } });
  const [change] = step.args ?? [];
  // Earlier releases reject these options.
  if (step.method === "setLimits" && ["lanes", "maxWaiting", "fairness"].some((name) => name in Object(change))) {
    await queue.setLimits({ lanes: null, maxWaiting: null, fairness: null });
  }
  if (step.lane === undefined) return;
  const lane = queue.lane(step.lane);
  // `false` would be an explicit exemption from the lane default, but earlier releases reject `null`.
  const unorder = async (value: false | null) => await lane.ordered(value);
  await unorder(null).catch(() => unorder(false));
  await Promise.all([lane.limit(null), lane.weight(null), lane.rate(null)]);
}
