/**
 * The handler of every job. It runs the code in the job's data with real steps, and reports all that it sees.
 * Sandboxes load this file on its own, so it imports only types.
 */

import type * as Api from "../../../src/index.ts";
import type { OwnFreeze } from "../guarantees/freezes.ts";
import type { Origin, Outcome, Report } from "./history.ts";
import type { Code, Node, NodeOf, Odd, Script, Version, Versioning } from "./program.ts";

export interface JobData {
  readonly code: Code;
  readonly generation: number;
  readonly origin?: Origin;
  readonly returns?: Odd | undefined;
}

export interface Host {
  readonly api: typeof Api;
  readonly worker: string;
  readonly version: Version;
  readonly versioning: Versioning | undefined;
  readonly unitMs: number;
  readonly childQueue: string;
  readonly childOptions: Api.JobOptions;
  /** The queue that gets the jobs of `step.add`. Its job `inbox` gets the messages of `step.send`. */
  readonly sinkQueue: string;
  readonly limiter?: Api.Limiter;
  readonly report: (report: Report) => void;
  /** Adds one to a counter that all workers share, and returns it. */
  readonly count: (name: string) => number;
  readonly after: (ms: number, action: () => void) => { cancel(): void };
  /** Blocks the event loop. Only programs with freezes have this and the next. */
  readonly freeze?: ((ms: number) => Promise<void>) | undefined;
  readonly watchTimeout?: (of: string, signal: AbortSignal) => void;
  /** Ends the worker's process. */
  readonly crash?: () => void;
  /** Whether this run must fail before its first step. */
  readonly takeBlip?: () => boolean;
}

/**
 * Endless repeats without a pause would stop virtual time. Beyond this many, the job hangs instead, and is reported.
 * A loop of 210 calls needs 211 runs in each round.
 */
const REPEATS_MAX = 1000;

/** With one freeze of other code, that makes the three for which a timeout is extended. */
const OWN_FREEZES_MAX = 2;

/** A worker caches a journal with a `large` value. */
const ODD_VALUES = { empty: "", nothing: undefined, bigint: 1n, large: "x".repeat(33_000) };

/** A hanging function reaches this timeout, and no other does. */
const STEP_TIMEOUT_UNITS = 12;

/** With freezes, every function has this timeout, of which it needs less than half. */
const FREEZING_TIMEOUT_UNITS = 20;

export function createHandler(host: Host): (job: Api.WorkerJob<JobData>, context: Api.Context) => Promise<unknown> {
  return (job, context) => new Run(host, job, context).toEnd();
}

class Run {
  readonly #host: Host;
  readonly #job: Api.WorkerJob<JobData>;
  readonly #context: Api.Context;
  readonly #run: string;
  /** The version of the code that it follows. Guarded code follows the one on which the job started. */
  #follows: Version;
  #startedOn = 0;
  /** What was thrown to suspend the job in `children.run`, or because the run failed. Code must let it pass. */
  readonly #interruptions = new Set<unknown>();

  constructor(host: Host, job: Api.WorkerJob<JobData>, context: Api.Context) {
    this.#host = host;
    this.#job = job;
    this.#follows = host.version;
    this.#context = context;
    this.#run = `${host.worker}/${host.count(`run ${host.worker}`)}`;
  }

  async toEnd(): Promise<unknown> {
    const { report, worker, version, takeBlip } = this.#host;
    const { code, generation, origin, returns } = this.#job.data;
    const [run, step] = [this.#run, this.#context.step];
    const { id: job, attempt, stalled } = this.#job;
    report({ type: "run", run, job, worker, version, generation, origin, attempt, stalled });
    this.#host.watchTimeout?.(run, this.#context.signal);
    if (this.#host.count(`runs of ${this.#job.id}`) > REPEATS_MAX) await new Promise(() => {});
    try {
      if (takeBlip?.()) throw errorOf("blip", "The database is away");
      // Release 0.3.0 lacks it.
      step.onSuspend?.(() => report({ type: "suspend", run }));
      const declared = this.#host.versioning?.declares[version - 1];
      const isImplied = declared === 1 && this.#host.versioning?.isDefined;
      if (declared && !isImplied) await this.#declare(declared);
      const values = await this.#sequence(code, step);
      const value = returns === undefined ? values : ODD_VALUES[returns];
      report({ type: "end", run, outcome: valueOutcome(value) });
      return value;
    } catch (error) {
      const isSuspension = this.#interruptions.has(error) && codeOf(error) === undefined;
      report(isSuspension ? { type: "suspend", run } : { type: "end", run, outcome: errorOutcome(error) });
      throw error;
    }
  }

  async #declare(declared: number): Promise<void> {
    const startedOn = await this.#context.step.version(declared);
    this.#startedOn = startedOn;
    if (this.#host.versioning?.isGuarded && startedOn < declared) this.#follows = 1;
    this.#host.report({ type: "version", run: this.#run, declared, startedOn, follows: this.#follows });
  }

  async #sequence(code: Code, step: Api.Step): Promise<unknown[]> {
    const values: unknown[] = [];
    for (const node of this.#followed(code)) {
      if (this.#follows === 3 && !this.#passesRepairedGuard(node, step)) continue;
      if (node.pauseMs) await this.#pause(node.pauseMs, undefined);
      values.push((await this.#node(node, step)) ?? null);
      if (node.kind === "wait" && node.replyMs !== undefined) await this.#reply(node, values.at(-1), step);
    }
    return values;
  }

  /** A message's data is the number of its call. */
  async #reply({ name, replyMs }: NodeOf<"wait">, received: unknown, step: Api.Step): Promise<void> {
    if (received === null) return;
    const { report, count, worker } = this.#host;
    const message = received as Api.StepMessage;
    const call = Number(message.data);
    if (replyMs) await step.sleep(`before-reply-${name}`, replyMs);
    const value = `reply ${count(`reply of ${worker}`)} of ${this.#run} to ${call}`;
    report({ type: "replying", call, value });
    await step.reply(`reply-${name}`, message, value);
    report({ type: "replied", call });
  }

  #followed(code: Code): Code {
    return code.filter(({ version = this.#follows }) => version === this.#follows || this.#follows === 3);
  }

  /** The three repairs of the guide. The new name of a renamed step has `-new` in it. */
  #passesRepairedGuard({ name, edit, version }: Node, step: Api.Step): boolean {
    if (version === undefined) return true;
    const asked = name.replace("-new", "");
    const isStored = step.has(asked);
    const isTaken = edit === "added" ? this.#startedOn >= 2 || isStored : isStored === (version === 1);
    this.#host.report({ type: "guard", run: this.#run, step: name, asked, isStored, isTaken });
    return isTaken;
  }

  #has(script: Script): boolean {
    return (script.only ?? this.#host.version) === this.#host.version;
  }

  #node(node: Node, step: Api.Step): Promise<unknown> {
    if (node.kind === "try") return this.#try(node, step);
    if (node.kind === "note") return this.#note(node.name, step);
    if (node.kind === "throw") return Promise.reject(this.#ownError(node));
    if (node.kind === "restart" && this.#job.data.generation > 0) return Promise.resolve();
    const { report } = this.#host;
    const { signal } = this.#context;
    const where = { run: this.#run, step: node.name };
    report({ type: "ask", ...where });
    return this.#start(node, step).then(
      (value) => {
        report({ type: "got", ...where, outcome: valueOutcome(value), abort: abortOf(signal) });
        return value;
      },
      (error: unknown) => {
        if (node.kind === "children" && codeOf(error) !== "cancelled") this.#interruptions.add(error);
        if (!this.#interruptions.has(error)) report({ type: "got", ...where, outcome: errorOutcome(error) });
        throw error;
      },
    );
  }

  #start(node: Node, step: Api.Step): Promise<unknown> {
    const { name } = node;
    switch (node.kind) {
      case "run": {
        if (node.emits !== undefined) return this.#emit(name, node, step);
        const work = (context: Api.StepContext) => this.#execute(name, node, context, node.returns);
        return step.run(name, work, { ...this.#optionsOf(node), ...this.#undoOf(node) });
      }
      case "sleep":
        return step.sleep(name, node.ms);
      case "wait": {
        const added = node.alsoFor !== undefined && this.#host.version === 2 ? [node.alsoFor] : [];
        return step.wait(name, { for: [...node.for, ...added], ...(node.timeout && { timeout: node.timeout }) });
      }
      case "call": {
        const options = { ...this.#undoOf(node), ...(node.deadline && { deadline: node.deadline }) };
        return step.call(name, this.#childOf(node), options);
      }
      case "children": {
        const keys = Array.from({ length: node.count }, (_, at) => `${name}-${at}`);
        const jobs = Object.fromEntries(keys.map((key) => [key, this.#childOf(node, { lane: key })]));
        return this.#context.children.run(jobs).then((results) => keys.map((key) => results[key]));
      }
      case "Promise.all":
        return Promise.all(node.branches.map((branch) => this.#sequence(branch, step)));
      case "Promise.race":
        return Promise.race(
          node.branches.map((branch, at) => this.#contestant(this.#followed(branch), step, `b${at}`)),
        );
      case "step.race": {
        const branches = node.branches.map(
          (branch, at) => [`b${at}`, (own: Api.Step) => this.#sequence(branch, own)] as const,
        );
        return step.race(name, Object.fromEntries(branches));
      }
      case "shield":
        return step.shield((own) => this.#sequence(node.body, own));
      case "rollback":
        return step.rollback(name);
      case "restart":
        return step.restart({ ...this.#job.data, generation: 1 });
      case "stall":
        return this.#pause(Number.POSITIVE_INFINITY, this.#context.signal);
      default:
        throw new Error(`A ${node.kind} cannot be started`);
    }
  }

  /** A single sleep or wait enters the race without an async function around it. */
  #contestant(branch: Code, step: Api.Step, winner: string): Promise<unknown> {
    const [first] = branch;
    if (branch.length === 1 && (first?.kind === "wait" || first?.kind === "sleep")) {
      return this.#node(first, step).then((value) => ({ winner, value: [value ?? null] }));
    }
    return this.#sequence(branch, step).then((value) => ({ winner, value }));
  }

  async #try(node: NodeOf<"try">, step: Api.Step): Promise<unknown> {
    let isInterrupted = false;
    const enter = (code: Code) =>
      this.#sequence(code, step).catch((error: unknown) => {
        isInterrupted = this.#interruptions.has(error);
        throw error;
      });
    try {
      return await enter(node.body);
    } catch (error) {
      if (isInterrupted || node.catch === undefined) throw error;
      const values = await enter(node.catch);
      if (node.ends === "swallow") return values;
      throw node.ends === "own error" ? this.#ownError(node) : error;
    } finally {
      if (!isInterrupted) await this.#sequence(node.finally ?? [], step);
    }
  }

  #ownError({ name }: Node): Error {
    const { api, versioning } = this.#host;
    return versioning?.rejects
      ? Object.assign(new api.UnrecoverableError(name), { code: "own" })
      : errorOf("own", name);
  }

  async #note(name: string, { isReplaying }: Api.Step): Promise<void> {
    this.#host.report({ type: "note", run: this.#run, step: name, isReplaying });
    const line = `${name} ${this.#job.data.generation}`;
    try {
      await this.#job.log(line);
      await this.#job.updateProgress({ line });
    } catch (error) {
      if (codeOf(error) === "lease_lost") this.#interruptions.add(error);
      throw error;
    }
  }

  /** The job or message says which step it comes from. A deduplicated add has a new ID in each run. */
  async #emit(name: string, { emits }: Script, step: Api.Step): Promise<string> {
    const { sinkQueue: queueName, report } = this.#host;
    const source = `${name} of ${this.#job.id} in generation ${this.#job.data.generation}`;
    const opts = emits === "deduplicated add" ? { deduplication: { id: `${source} ${this.#run}` } } : {};
    const result = await (emits?.startsWith("send") === true
      ? step.send(name, queueName, "inbox", "effect", source, emits === "send" ? {} : { ifDead: "keep" })
      : step.add(name, { queueName, name: "effect", data: source, opts }));
    report({ type: "emitted", source, result });
    return result;
  }

  #childOf(node: NodeOf<"call" | "children">, options: Api.JobOptions = {}): Api.FlowJob {
    const origin = { job: this.#job.id, generation: this.#job.data.generation, step: node.name };
    const data: JobData = {
      code: node.body,
      generation: 0,
      origin,
      returns: "returns" in node ? node.returns : undefined,
    };
    return { queueName: this.#host.childQueue, name: "child", data, opts: { ...this.#host.childOptions, ...options } };
  }

  #optionsOf({ attempts = 1, how }: Script): Api.StepRunOptions {
    const { unitMs, freeze } = this.#host;
    if (freeze !== undefined) return { attempts, backoff: unitMs, timeout: FREEZING_TIMEOUT_UNITS * unitMs };
    return { attempts, backoff: unitMs, timeout: how === "hang" ? STEP_TIMEOUT_UNITS * unitMs : 0 };
  }

  #undoOf(node: NodeOf<"run" | "call">): { undo?: Api.Undo; undoAttempts?: number } {
    const { name, undo } = node;
    if (undo === undefined || !this.#has(undo)) return {};
    const ofStep = node.kind === "run" ? (node.attempts ?? 1) : this.#host.childOptions.attempts;
    // Without a limit, the undo would block the job instead of failing.
    const undoAttempts = undo.attempts ?? ofStep;
    return {
      undo: (context: Api.UndoContext) => {
        const execute = () => this.#execute(name, undo, context);
        if (undo.emits === undefined) return execute();
        return this.#emit(`undo-${name}`, undo, this.#context.step).then(execute);
      },
      ...(undoAttempts && { undoAttempts }),
    };
  }

  #execute(step: string, script: Script, context: Api.StepContext | Api.UndoContext, odd?: Odd): Promise<unknown> {
    const { limiter } = this.#host;
    const work = () => this.#work(step, script, context, odd);
    return script.usesLimiter && limiter !== undefined ? limiter.run(this.#context, work) : work();
  }

  async #work(step: string, script: Script, context: Api.StepContext | Api.UndoContext, odd?: Odd): Promise<unknown> {
    const { report, count, crash, api } = this.#host;
    const { key, signal } = context;
    const undoes = "stepKey" in context ? { key: context.stepKey, result: context.result ?? null } : undefined;
    const name = undoes === undefined ? step : `undo-${step}`;
    const repeats = count(`${this.#job.id} ${name}`);
    if (repeats > REPEATS_MAX) await new Promise(() => {});
    const goesWrong = repeats <= (script.fails ?? 0);
    const execution = `${name}#${count(name)}`;
    report({ type: "begin", run: this.#run, step, execution, key, undoes });
    this.#host.watchTimeout?.(execution, signal);
    try {
      if (script.freeze?.when === "first") await this.#freeze(script.freeze);
      if (goesWrong && script.how === "hang") await this.#pause(Number.POSITIVE_INFINITY, signal);
      if (script.ms) await this.#pause(script.ms, script.isDeaf ? undefined : signal);
      if (script.freeze?.when === "last") await this.#freeze(script.freeze);
      if (goesWrong && script.how === "crash") crash?.();
      if (goesWrong && script.how === "give up") throw new api.UnrecoverableError(execution);
      if (goesWrong) throw errorOf("declined", `${execution}\nAsk the bank`);
      const value = odd === undefined ? execution : ODD_VALUES[odd];
      report({ type: "finish", execution, outcome: valueOutcome(value), abort: abortOf(signal) });
      return value;
    } catch (error) {
      report({ type: "finish", execution, outcome: { error: "threw", cause: textOf(error) }, abort: abortOf(signal) });
      throw error;
    }
  }

  async #freeze({ forMs }: OwnFreeze): Promise<void> {
    if (this.#host.count("own freezes") <= OWN_FREEZES_MAX) await this.#host.freeze!(forMs);
  }

  #pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const timer = Number.isFinite(ms) ? this.#host.after(ms, resolve) : undefined;
      signal?.addEventListener("abort", () => {
        timer?.cancel();
        reject(signal.reason as Error);
      });
    });
  }
}

/** Its name does not end in "Error", because nothing may depend on that. */
function errorOf(code: string, message: string): Error {
  return Object.assign(new Error(message), { name: "Trouble", code });
}

/** Reports pass through JSON in sandboxes, which has neither `undefined` nor `bigint`. */
function valueOutcome(value: unknown): Outcome {
  return { value: typeof value === "bigint" ? "bigint" : JSON.parse(JSON.stringify(value ?? null)) };
}

function errorOutcome(error: unknown): Outcome {
  const { code = "unknown", cause } = error as { code?: string; cause?: unknown };
  return code === "cancelled"
    ? { error: code }
    : { error: code, cause: textOf(code === "step_failed" ? cause : error) };
}

function codeOf(error: unknown): string | undefined {
  return (error as { code?: string } | undefined)?.code;
}

function textOf(error: unknown): string {
  const { name, code, message } = (error ?? {}) as Partial<Record<string, string>>;
  return `${name} ${code} ${message}`;
}

function abortOf(signal: AbortSignal): string | undefined {
  return signal.aborted ? (codeOf(signal.reason) ?? "unknown") : undefined;
}
