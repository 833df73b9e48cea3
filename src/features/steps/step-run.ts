/**
 * Runs the steps of one attempt: replays stored outcomes, starts new steps, and suspends the job when all of them wait.
 *
 * One loop makes every decision. It delivers outcomes one per turn of the event loop and in their stored order, so a
 * race has the same winner on replay. New steps start only when no stored outcome is left to deliver.
 *
 * A run that stops early leaves the handler's promises pending, so its `catch` and `finally` blocks do not run.
 */

import { captureContext } from "../../core/engine/context-ports.ts";
import type { Ports } from "../../core/engine/ports.ts";
import { MS_MAX } from "../../core/support/defaults.ts";
import { isServerTrouble } from "../../core/support/server-trouble.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import type { FlowJob } from "../flow/flow-literal.ts";
import { ParkedError } from "../retry/control-error.ts";
import { type Change, counterOf, type StepEntry } from "./journal.ts";
import { RunningStep } from "./running-step.ts";
import { judgeAttempt } from "./step-attempt.ts";
import { hasLost, OutcomeQueue, type StepCall } from "./step-call.ts";
import { cancelledError, finalStepError, invalidStep, stepFailed, storedError, withFailure } from "./step-errors.ts";
import type { OpenedJournal, StepHost } from "./step-host.ts";
import { StepLedger } from "./step-ledger.ts";
import { StepPromise } from "./step-promise.ts";
import type { Deadline, RunRequest, StepRequest } from "./step-request.ts";
import { type BeginStep, traceEnded, traceWork } from "./step-trace.ts";
import { type EndedWait, WaitingSteps } from "./waiting-steps.ts";

/** How long a run waits for a handler that an earlier run found busy outside its steps, before it suspends anyway. */
const LINGER_MS_MAX = 60_000;

/** Dependencies of {@link StepRun}. */
export interface StepRunSource {
  readonly id: string;
  readonly host: StepHost;
  readonly ports: Ports;
  readonly beginStep: BeginStep | undefined;
  /** The run is over without the handler, as if that had thrown `error`. A `ParkedError` means the job was released. */
  readonly onExit: (error: unknown) => void;
}

/** The steps of one attempt. */
export class StepRun {
  readonly #source: StepRunSource;
  readonly #names = new Set<string>();
  /** A call moves from `called` to `outcomes`, through the others unless its outcome is stored. */
  #called: StepCall[] = [];
  #unstarted: StepCall[] = [];
  readonly #running = new Set<RunningStep>();
  readonly #waiting: WaitingSteps;
  readonly #outcomes = new OutcomeQueue();
  /** Waiting steps whose deadline starts at the next snapshot. */
  readonly #deadlines = new Map<StepCall, Deadline | undefined>();
  /** Sleeps and waits that have lost a race. They do nothing unless the handler awaits them again. */
  readonly #lost = new Set<StepCall>();
  /** Outcomes that have their place in the order, but are not stored yet. */
  #storing = 0;
  /** Functions, writes and other work in progress. */
  #tasks = 0;
  /** Set by the loop before anything uses them. */
  #opened!: OpenedJournal;
  #ledger!: StepLedger;
  #lastDelivered = 0;
  /** Calls that have not settled. The end of the handler counts as one. */
  #unsettled = 0;
  #mustYield = true;
  #lingerUntil: number | undefined;
  /** The reason of a cancellation that no step has thrown yet. */
  #cancel: string | undefined;
  #isCleaningUp = false;
  #restart: { readonly data: unknown } | undefined;
  /** Why the loop must end. Without an error, the handler has ended. */
  #stop: { readonly error?: unknown } | undefined;
  /** How many steps the handler had called when the job was suspended. */
  #suspendedAt: number | undefined;
  #wake: (() => void) | undefined;
  readonly #loop: Promise<void>;

  constructor(source: StepRunSource) {
    this.#source = source;
    this.#waiting = new WaitingSteps(source.ports.clock);
    this.#loop = this.#runLoop();
  }

  /** Registers a step and returns its outcome. Throws `invalid_step`. */
  call(name: string, request: StepRequest): Promise<unknown> {
    this.#assertNotNested(name);
    if (this.#names.has(name)) throw invalidStep(name, "was called twice. Give each step its own name.");
    const index = this.#names.size;
    this.#names.add(name);
    const entry: StepEntry = { kind: request.kind, state: "waiting", index, after: this.#lastDelivered, startedAt: 0 };
    let settle!: Pick<StepCall, "resolve" | "reject">;
    const outcome = StepPromise.of(
      (resolve, reject) => {
        settle = { resolve, reject };
      },
      () => this.#revive(call),
    );
    const call: StepCall = { name, request, entry, isStored: false, inContext: captureContext(), outcome, ...settle };
    this.#called.push(call);
    this.#noteProgress();
    return outcome;
  }

  /** Requests a restart. The promise never settles. */
  restart(data: unknown): Promise<never> {
    this.#assertNotNested("restart");
    this.#restart ??= { data };
    this.#noteProgress();
    return new Promise(() => {});
  }

  /** Notes that a message may have arrived. */
  notify(): void {
    this.#waiting.setStale(true);
    this.#wake?.();
  }

  /** Makes the pending steps throw if the job was cancelled, and ends the run for any other reason. */
  abort(reason: EchoMQError): void {
    if (reason.code !== "cancelled") this.#halt(reason);
    else if (!this.#isCleaningUp) {
      this.#cancel ??= String(reason.details["reason"]);
      this.#abortRunning(reason);
      this.#wake?.();
    }
  }

  /**
   * Ends the run after its handler has. After an error, waits for running steps, whose results the next run can use.
   * Resolves to false if the run has already ended in another way. Never rejects.
   */
  async end(ending: { readonly error?: unknown }): Promise<boolean> {
    this.#stop ??= {};
    this.#noteProgress();
    this.#abortRunning(new EchoMQError("cancelled", "The handler ended without waiting for this step"));
    await this.#loop;
    if ("error" in this.#stop) return false;
    if (!("error" in ending)) return true;
    while (this.#tasks > 0) await this.#idle(Number.POSITIVE_INFINITY);
    const failure = finalStepError(ending.error);
    if (failure?.code === "step_failed") {
      await this.#source.host.save([["escaped", bytesOf(String(failure.details["step"]))]]).catch(() => {});
    }
    return true;
  }

  async #runLoop(): Promise<void> {
    try {
      await this.#open();
      while (this.#stop === undefined) await this.#advance();
    } catch (error) {
      this.#halt(error);
    }
    const stop = this.#stop ?? {};
    if (!("error" in stop)) return;
    // A handler that timed out between steps keeps its slot until it stops, so that a retry does not overlap it.
    const isBusy = () => this.#unsettled === 0 && isEchoMQError(stop.error, "job_timeout");
    while (this.#running.size > 0 || isBusy()) await this.#idle(Number.POSITIVE_INFINITY);
    this.#source.onExit(stop.error);
  }

  async #open(): Promise<void> {
    this.#opened = await this.#source.host.open();
    const { journal, now, cancel } = this.#opened;
    this.#ledger = new StepLedger(journal);
    this.#isCleaningUp = journal.fields.has("cancelled");
    this.#cancel = this.#isCleaningUp ? undefined : (this.#cancel ?? cancel);
    if (now === undefined) return;
    this.#waiting.update({
      now,
      version: counterOf(journal, "version"),
      messages: journal.messages,
      children: new Map(),
    });
    this.#waiting.seen = counterOf(journal, "sent");
    this.#waiting.setStale(false);
  }

  /** Does the most urgent thing, or waits until there is one. */
  async #advance(): Promise<void> {
    if (this.#mustYield) {
      await new Promise<void>((resolve) => this.#source.ports.later(resolve));
      this.#mustYield = false;
      return;
    }
    if (this.#called.length > 0) return this.#admit();
    const finished = this.#outcomes.take();
    if (finished !== undefined) return await this.#deliver(finished);
    if (this.#restart !== undefined) return await this.#startOver(this.#restart.data);
    if (this.#cancel !== undefined) return await this.#cancelPending(this.#cancel);
    if (this.#unstarted.length > 0) return this.#startSteps();
    if (this.#deadlines.size > 0) return await this.#poll();
    this.#setLosersAside();
    if (this.#waiting.calls.size === 0) return await this.#idle(Number.POSITIVE_INFINITY);
    const ended = this.#waiting.takeEnded(this.#storing > 0);
    if (ended.length > 0) return await this.#endWaits(ended);
    const { pollInMs } = this.#waiting;
    if (pollInMs === 0) return await this.#poll();
    return await (this.#tasks > 0 || this.#mustLinger() ? this.#idle(pollInMs) : this.#suspend());
  }

  #admit(): void {
    for (const call of this.#called.splice(0)) {
      try {
        this.#ledger.admit(call, this.#waiting.now);
        if (call.entry.state === "waiting") this.#unstarted.push(call);
        else this.#outcomes.add(call);
      } catch (error) {
        call.reject(error);
        this.#unsettled -= 1;
        this.#mustYield = true;
      }
    }
  }

  async #deliver({ name, entry, resolve, reject }: StepCall): Promise<void> {
    const { state, result, message, order = 0 } = entry;
    const data = result === undefined ? undefined : await this.#source.host.decode(result, entry.child?.queueName);
    if (this.#stop !== undefined) return;
    this.#unsettled -= 1;
    this.#lastDelivered = Math.max(this.#lastDelivered, order);
    this.#mustYield = true;
    if (state === "failed") reject(stepFailed(name, entry));
    else if (state === "cancelled") reject(cancelledError(textOf(this.#opened.journal.fields.get("cancelled") ?? "")));
    else resolve(message === undefined ? data : { name: message, data });
  }

  #startSteps(): void {
    for (const call of this.#unstarted.splice(0)) {
      const { request, entry } = call;
      if (request.kind === "call") this.#spawn(this.#addChild(call, request.job));
      else if (request.kind === "run" && entry.dueAt === undefined) this.#spawn(this.#attempt(call, request));
      else if (request.kind === "run" || call.isStored) this.#waiting.calls.add(call);
      else {
        if (request.kind === "wait") call.entry = { ...entry, for: request.names };
        this.#startWaiting(call, request.deadline);
      }
    }
  }

  #startWaiting(call: StepCall, deadline: Deadline | undefined): void {
    this.#deadlines.set(call, deadline);
    this.#waiting.calls.add(call);
  }

  /** Keeps the losers of races from taking messages and from resuming the job. The stored mark is only for readers. */
  #setLosersAside(): void {
    for (const call of this.#waiting.calls) {
      const lost = hasLost(call) || undefined;
      if (lost !== call.entry.lost) this.#spawn(this.#record(call, { ...call.entry, lost }));
      if (lost === undefined) continue;
      this.#waiting.calls.delete(call);
      this.#lost.add(call);
    }
  }

  #revive(call: StepCall): void {
    if (!this.#lost.delete(call)) return;
    this.#unstarted.push(call);
    this.#noteActivity();
  }

  async #attempt(call: StepCall, request: RunRequest): Promise<void> {
    const { id, host, ports, beginStep } = this.#source;
    const { attempts, timeoutMs, stopGraceMs } = this.#opened;
    const { name, entry } = call;
    const attempt = (entry.failed ?? 0) + 1;
    const key = `${id}:${entry.epoch ?? 0}:${name}`;
    const settings = { clock: ports.clock, timeoutMs: request.timeoutMs ?? timeoutMs, stopGraceMs };
    const step = new RunningStep({ owner: this, name, key, attempt, ...settings });
    const startedAt = this.#waiting.now;
    this.#running.add(step);
    // Before the function starts, because it may block a sandbox.
    this.#extendTimeout();
    const work = traceWork(beginStep, { name, kind: "run", attempt }, request.work);
    const ending = await call.inContext(() => step.run(work));
    this.#running.delete(step);
    this.#extendTimeout();
    // An attempt that failed because its job is stopping does not count.
    if ("error" in ending && step.stopReason !== undefined && step.stopReason.code !== "job_timeout") {
      this.#unstarted.push(call);
      // The handler has ended. The entry keeps the step's key through a retry from one of its siblings.
      if (!call.isStored && this.#stop !== undefined && !("error" in this.#stop)) await this.#record(call, entry);
      return;
    }
    const ended = { entry, request, ending, startedAt, finishedAt: this.#waiting.now };
    const next = await judgeAttempt(ended, { host, attempts, random: () => ports.random() });
    if (next.deadline === undefined) return await this.#record(call, next.entry);
    call.entry = next.entry;
    this.#startWaiting(call, next.deadline);
  }

  async #addChild(call: StepCall, job: FlowJob): Promise<void> {
    try {
      call.entry = { ...call.entry, child: await this.#source.host.addChild(call.name, call.entry, job) };
    } catch (error) {
      if (isServerTrouble(error) || isEchoMQError(error, "lease_lost") || this.#stop !== undefined) throw error;
      const failure = { startedAt: call.entry.startedAt, finishedAt: this.#waiting.now, error: storedError(error) };
      return await this.#record(call, { ...withFailure(call.entry, failure), state: "failed" });
    }
    this.#waiting.calls.add(call);
    this.#waiting.setStale(true);
  }

  /** Stores a step's new state, and queues it for delivery if that is an outcome. */
  async #record(call: StepCall, entry: StepEntry, ...others: Change[]): Promise<void> {
    const outcomes = Number(entry.state !== "waiting");
    this.#storing += outcomes;
    await this.#source.host.save([this.#ledger.update(call, entry, this.#waiting.now), ...others]);
    this.#storing -= outcomes;
    this.#extendTimeout();
    if (entry.state === "waiting") return;
    if (entry.kind !== "run") call.inContext(() => traceEnded(this.#source.beginStep, call.name, entry));
    this.#outcomes.add(call);
  }

  /** Takes a new snapshot, and starts the deadlines that were waiting for the server's time. */
  async #poll(): Promise<void> {
    const deadlines = [...this.#deadlines];
    this.#waiting.setStale(false);
    const signals = await this.#source.host.poll(this.#waiting.seen, this.#waiting.childIds);
    this.#waiting.update(signals);
    if (signals.cancel !== undefined) this.abort(cancelledError(signals.cancel));
    for (const [call, deadline] of deadlines) {
      this.#deadlines.delete(call);
      const dueAt = deadline && ("atMs" in deadline ? deadline.atMs : Math.min(signals.now + deadline.inMs, MS_MAX));
      this.#spawn(this.#record(call, { ...call.entry, dueAt }));
    }
  }

  /** Records the waits that have ended. A message is delivered before the next one is assigned. */
  async #endWaits(ended: readonly EndedWait[]): Promise<void> {
    for (const { call, entry, message } of ended) {
      if (entry.state === "waiting") {
        call.entry = { ...entry, dueAt: undefined };
        this.#unstarted.push(call);
      } else if (message === undefined) this.#spawn(this.#record(call, entry));
      else await this.#record(call, entry, [`m:${message.number}`, ""]);
    }
  }

  /** Makes every pending step throw, once the running ones have ended. The steps after that are clean-up steps. */
  async #cancelPending(reason: string): Promise<void> {
    const pending = [...this.#unstarted, ...this.#waiting.calls, ...this.#lost];
    // The handler would not notice a cancellation that only the loser of a race throws.
    if (this.#tasks > 0 || pending.every(hasLost)) return await this.#idle(Number.POSITIVE_INFINITY);
    const { host } = this.#source;
    await Promise.all(
      pending.flatMap(({ entry }) => (entry.child === undefined ? [] : host.cancelChild(entry.child, reason))),
    );
    this.#unstarted = [];
    this.#waiting.calls.clear();
    this.#lost.clear();
    this.#deadlines.clear();
    this.#cancel = undefined;
    this.#isCleaningUp = true;
    const mark: Change = ["cancelled", bytesOf(cancelledError(reason).details["reason"] as string)];
    this.#opened.journal.fields.set(...mark);
    const writes = pending.map((call, at) =>
      this.#record(call, { ...call.entry, state: "cancelled" }, ...(at === pending.length - 1 ? [mark] : [])),
    );
    await Promise.all(writes);
  }

  async #startOver(data: unknown): Promise<void> {
    this.#abortRunning(new EchoMQError("cancelled", "The job is restarting"));
    if (this.#tasks > 0) return await this.#idle(Number.POSITIVE_INFINITY);
    const isReleased = await this.#source.host.restart(data);
    this.#stop = { error: isReleased ? new ParkedError() : cancelledError(this.#cancel ?? "") };
  }

  async #suspend(): Promise<void> {
    const calls = this.#names.size;
    if (!(await this.#source.host.suspend(this.#waiting.suspension))) return this.#waiting.setStale(true);
    this.#stop = { error: new ParkedError() };
    this.#suspendedAt = calls;
    if (this.#mustYield) this.#noteActivity();
  }

  /** Whether an earlier run found that the handler goes on by itself from here. */
  #mustLinger(): boolean {
    if (this.#names.size > counterOf(this.#opened.journal, "busy")) return false;
    const now = this.#source.ports.clock.now();
    this.#lingerUntil ??= now + LINGER_MS_MAX;
    return now < this.#lingerUntil;
  }

  /** The handler called a step or ended. */
  #noteProgress(): void {
    this.#unsettled += 1;
    this.#noteActivity();
  }

  /**
   * The handler went on. If its job is suspended, it was not waiting for its steps after all, as when it awaits a wait
   * later than it starts it, and nothing else would resume the job in time.
   */
  #noteActivity(): void {
    this.#mustYield = true;
    this.#lingerUntil = undefined;
    this.#wake?.();
    if (this.#suspendedAt !== undefined) this.#source.host.resume(this.#suspendedAt).catch(() => {});
    this.#suspendedAt = undefined;
  }

  #assertNotNested(name: string): void {
    const outer = RunningStep.enclosing(this);
    if (outer !== undefined)
      throw invalidStep(name, `was called inside step ${JSON.stringify(outer)}. Steps cannot be nested.`);
  }

  #spawn(task: Promise<void>): void {
    this.#tasks += 1;
    void task
      .catch((error: unknown) => this.#halt(error))
      .finally(() => {
        this.#tasks -= 1;
        this.#wake?.();
      });
  }

  #halt(error: unknown): void {
    this.#stop ??= { error };
    this.#abortRunning(isEchoMQError(error) ? error : new EchoMQError("closing", "The job is being requeued"));
    this.#wake?.();
  }

  #abortRunning(reason: EchoMQError): void {
    for (const step of this.#running) step.stop(reason);
  }

  #extendTimeout(): void {
    let ms = 0;
    for (const step of this.#running) {
      ms = Math.max(ms, step.remainingMs);
      if (ms === Number.POSITIVE_INFINITY) break;
    }
    this.#source.host.extendTimeout(ms);
  }

  /** Waits until something happens, for at most `ms`. */
  #idle(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = ms === Number.POSITIVE_INFINITY ? undefined : this.#source.ports.clock.after(ms, resolve);
      this.#wake = () => {
        timer?.cancel();
        resolve();
      };
    });
  }
}
