/**
 * Drives a run's open steps while it has no outcome to deliver: starts them, ends their waits, moves a cancellation on,
 * and releases the job when nothing is left to do but wait.
 *
 * Each call does one thing and returns to the run's loop, because the handler may have gone on meanwhile.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { ParkedError } from "../../retry/control-error.ts";
import type { Cancellation } from "../clean-up/cancellation.ts";
import { CLEAN_UP_MS_DEFAULT } from "../clean-up/run-phases.ts";
import type { WaitingSteps } from "../execution/waiting-steps.ts";
import { counterOf, HANDED_OVER } from "../journal/journal.ts";
import type { Suspension } from "../journal/step-commands.ts";
import { unblock } from "../versions/blocking.ts";
import { isBehind, mayCatchUp } from "../versions/mismatch.ts";
import { LOWEST_VERSION } from "../versions/workflow-version.ts";
import type { RunParts } from "./run-parts.ts";
import { isFirstWait, type StepCall } from "./step-call.ts";

/** How long a run waits for a handler that an earlier run found busy outside its steps, before it suspends anyway. */
const LINGER_MS_MAX = 60_000;

/** How long, in all, a replay holds outcomes back for a handler that is busy outside its steps. */
const CATCH_UP_MS_MAX = 5000;

/** How long a cancelled job stays active after the server has declined to suspend it. */
const DECLINED_MS = 100;

const NEVER = Number.POSITIVE_INFINITY;

/** What a {@link StepDriver} needs from its run. */
export interface DriverOwner {
  readonly clock: Clock;
  /** How many steps the handler has called. */
  readonly countCalls: () => number;
  /** Waits until something happens, for at most `ms`. */
  readonly idle: (ms: number) => Promise<void>;
  /** Waits for the next turn of the event loop, and returns whether nothing has happened meanwhile. */
  readonly staysStill: () => Promise<boolean>;
  /** Aborts the handler's signal. */
  readonly onCancel: (reason: EchoMQError) => void;
  /** A versioned handler does not match its stored steps. */
  readonly onMismatch: () => void;
  /** The step throws an error that is not stored. */
  readonly onThrown: (call: StepCall, error: unknown) => void;
  /** The worker no longer holds the job. For a suspension, `calls` is the number of steps by then. */
  readonly onReleased: (calls: number | undefined) => void;
}

/** The driver of one run. */
export class StepDriver {
  readonly #parts: RunParts;
  readonly #owner: DriverOwner;
  readonly #waiting: WaitingSteps;
  readonly #cancel: Cancellation;
  #lingerUntil: number | undefined;
  #catchUpLeftMs: number;

  constructor(parts: RunParts, owner: DriverOwner) {
    this.#parts = parts;
    this.#owner = owner;
    this.#waiting = parts.waiting;
    this.#cancel = parts.state.cancel;
    // A branch that these replays leave behind would lose its clean-up, so it gets longer.
    const { fields } = parts.ledger.journal;
    const isNewCancel = this.#cancel.isPending && !fields.has("cancelled") && !fields.has("w:found");
    const maxMs = isNewCancel || fields.has("dying") ? CLEAN_UP_MS_DEFAULT / 2 : CATCH_UP_MS_MAX;
    this.#catchUpLeftMs = Math.min(maxMs, (parts.opened.timeoutMs || NEVER) / 2);
  }

  /** Does the most urgent thing, or waits until there is one. `hasLosers`: a race has been decided. */
  async advance(hasLosers: boolean): Promise<void> {
    const { state, open, tasks, sideCalls } = this.#parts;
    const isCancelDue = this.#cancel.isPending && state.phase === "forward";
    if (isBehind(state) && state.phase !== "undoing") return await this.#awaitExpected();
    const unblocking = state.phase === "forward" && state.root.steps > 0 ? unblock(this.#parts) : undefined;
    if (unblocking !== undefined) return await unblocking;
    // Before the review, which would start the functions again that a restart has aborted.
    if (open.releasing !== undefined) return await this.#release(open.releasing);
    if (open.review(hasLosers || this.#cancel.reason !== undefined || state.phase !== "forward")) return;
    if (open.deadlines.size > 0) return await this.#poll();
    if (tasks.count === 0 && open.hasHandedOver) return await this.#handOver();
    const guessing = tasks.count === 0 && !sideCalls.isBusy ? state.guesses?.getPast(this) : undefined;
    if (guessing !== undefined) return await guessing;
    open.setLosersAside();
    const work = this.#waiting.calls.size > 0 && tasks.adding === 0 && this.#endWaits(isCancelDue);
    if (work !== false) return await work;
    if (!(isCancelDue && this.#throwCancel())) await this.#rest();
  }

  /** Notes that the handler has gone on. */
  noteActivity(): void {
    this.#lingerUntil = undefined;
  }

  /** Whether the run still has time to wait for a branch that awaits something other than a step. */
  get mayHold(): boolean {
    return this.#catchUpLeftMs > 0;
  }

  /** Whether a turn of the event loop passes in which neither the handler nor a task goes on. */
  async staysStill(): Promise<boolean> {
    return (await this.#owner.staysStill()) && this.#parts.tasks.count === 0;
  }

  /** Starts nothing while a versioned handler may still call an expected step, and then reports the mismatch. */
  async #awaitExpected(): Promise<void> {
    const { state, open, tasks, sideCalls } = this.#parts;
    const { phase, version, root } = state;
    // A job of version 0 did not store every wait for children. The stored steps that follow one show that it ended.
    const ended = version.isNumbered || phase === "stopped" ? undefined : open.unstored.find(mayBeUnrecorded);
    if (ended !== undefined) return open.pass(ended, undefined);
    const isAtStep = phase === "ending" || (phase === "forward" && root.steps > 0);
    if (!isAtStep || tasks.count > 0 || sideCalls.isBusy) return await this.#owner.idle(NEVER);
    if (!(await this.staysStill())) return;
    if (this.mayHold && mayCatchUp(this.#parts)) return await this.letCatchUp();
    if (phase === "forward" && this.#mustLinger()) return await this.#owner.idle(LINGER_MS_MAX);
    this.#owner.onMismatch();
  }

  /**
   * Suspends the job as due at once, because rate limits would treat a requeued job as new. The next step gets no
   * entry, so that new code may still change it.
   */
  async #handOver(): Promise<void> {
    if (this.#waiting.isStale) return await this.#poll();
    const { tasks, ledger, state } = this.#parts;
    await tasks.save([ledger.mark(HANDED_OVER, String(state.position.lastOrder))]);
    await this.#suspend({ ...this.#waiting.suspension, dueAt: Math.floor(this.#waiting.now), permits: [] }, undefined);
  }

  /** Takes a new snapshot, and starts the deadlines that were waiting for the server's time. */
  async #poll(): Promise<void> {
    const { host, open, state } = this.#parts;
    const deadlines = [...open.deadlines];
    const wasCancelled = this.#cancel.reason !== undefined;
    this.#waiting.isStale = false;
    const signals = await host.poll(this.#waiting.pollRequest);
    this.#waiting.update(signals);
    if (signals.ownChildren?.state === "open" && (await this.#wouldDeadlock())) this.#waiting.endOwnChildren();
    if (signals.cancel !== undefined) this.#cancel.note(signals.cancel, state.position.isReplaying);
    // A cancellation without a stored time precedes everything.
    if (wasCancelled || signals.cancel !== undefined) this.#cancel.place ??= signals.cancelPlace ?? { at: 0, sent: 0 };
    open.startDeadlines(deadlines, signals.now);
  }

  /** A retry or a crash can leave the children of a later `children.run` pending until the handler gets there. */
  async #wouldDeadlock(): Promise<boolean> {
    if (this.#parts.tasks.adding > 0) return false;
    for (const { request, isStopping } of this.#waiting.calls) {
      if (request.kind === "children" && isStopping !== true) return (await request.wouldDeadlock?.()) === true;
    }
    return false;
  }

  /** Ends the waits that are over, or does what is needed to find out. Returns false if there is nothing to do. */
  #endWaits(isCancelDue: boolean): Promise<void> | false {
    const { tasks, open, state } = this.#parts;
    const waiting = this.#waiting;
    const hasTasks = tasks.count > 0 || this.#parts.sideCalls.isBusy;
    const calls = [...waiting.calls];
    const [first] = calls;
    if (calls.some((call) => this.deliveryOf(call) === "hold")) return this.letCatchUp();
    // The server would also wait for the child of a call that the replay has yet to reach.
    const mayPark = !hasTasks && !isCancelDue && calls.every(waitsOnlyForChildren) && !state.position.hasCallAhead;
    // The server's own timeout would leave no outcome, which a versioned replay needs to get past the wait.
    const needsOutcome =
      state.version.isNumbered && calls.some(({ request }) => "deadline" in request && request.deadline !== undefined);
    if (first !== undefined && mayPark && !needsOutcome) {
      waiting.calls.delete(first);
      return this.#release(first);
    }
    for (const call of calls) {
      const { request, entry, isStopping } = call;
      const deadline = request.kind === "children" && entry.dueAt === undefined ? request.deadline : undefined;
      if (deadline !== undefined && isStopping !== true) open.deadlines.set(call, deadline);
    }
    if (waiting.isStale || open.deadlines.size > 0 || (isCancelDue && this.#cancel.place === undefined)) {
      return this.#poll();
    }
    const cancel = isCancelDue ? this.#cancel.place : undefined;
    const ended = waiting.takeEnded({ isStoring: tasks.storing > 0, hasTasks, cancel });
    return ended.length > 0 && open.end(ended);
  }

  /** Moves a pending cancellation on. It is thrown once no shield is open and all work has stopped. */
  #throwCancel(): boolean {
    const { tasks, open, ledger, state, sideCalls } = this.#parts;
    if (tasks.count === 0 && open.stopWaits()) return true;
    if (this.#parts.state.root.shields > 0) return false;
    const isStill = tasks.count + this.#waiting.calls.size === 0;
    if (isStill && open.hasHeld) {
      // A replay skips the report, so its branch would get further than it did now.
      if (sideCalls.holdsOutcome()) return false;
      this.#cancel.order = ledger.nextOrder;
      return true;
    }
    // A handler that is busy outside its steps, or a function that uses the handler's signal, can only be aborted.
    const isOnTheWay = state.position.isReplaying || (state.guesses?.hasFindings === true && state.guesses.hasAhead());
    const isOutside = isStill && !isOnTheWay && !sideCalls.holdsOutcome();
    if (tasks.isAborting || isOutside) this.#owner.onCancel(this.#cancel.error);
    return false;
  }

  /** Waits for the next change: as a suspended job if nothing is running. */
  async #rest(): Promise<void> {
    if (this.#waiting.calls.size === 0 || this.#parts.tasks.adding > 0) return await this.#owner.idle(NEVER);
    const { pollInMs } = this.#waiting;
    if (pollInMs === 0 || this.#waiting.isStale) return await this.#poll();
    if (this.#parts.tasks.count > 0 || this.#parts.sideCalls.isBusy || this.#mustLinger())
      return await this.#owner.idle(pollInMs);
    await this.#suspend(this.#waiting.suspension, this.#owner.countCalls());
  }

  async #suspend(suspension: Suspension, calls: number | undefined): Promise<void> {
    const accepted = this.#acceptCancel();
    if (accepted !== undefined) return await accepted;
    if (await this.#parts.host.suspend(suspension)) return this.#owner.onReleased(calls);
    if (this.#cancel.isPending) await this.#owner.idle(DECLINED_MS);
    this.#waiting.isStale = true;
  }

  /** Lets the server release a job whose cancellation has to wait. Returns the write, if one is needed. */
  #acceptCancel(): Promise<void> | undefined {
    const { ledger, tasks } = this.#parts;
    const { fields } = ledger.journal;
    if (this.#cancel.reason === undefined || fields.has("cancelled") || fields.has("cancel_seen")) return undefined;
    return tasks.save([ledger.mark("cancel_seen", "1")]);
  }

  /** Restarts the job, or lets it wait for its children on the server. */
  async #release(call: StepCall): Promise<void> {
    const { tasks, open, host, ledger, state } = this.#parts;
    const { request } = call;
    if (request.kind === "restart") tasks.abortRunning(() => new EchoMQError("cancelled", "The job is restarting"));
    if (tasks.count > 0) return await this.#owner.idle(NEVER);
    open.releasing = undefined;
    if (open.fateOf(call) !== "go") return open.add(call);
    if (request.kind === "restart") {
      const { declared = 0 } = state.version;
      // Older code must not start over on this code's data. The field outlasts the restart.
      if (declared > 0) await tasks.save([ledger.mark(LOWEST_VERSION, String(declared))]);
      if (await host.restart(request.data)) return this.#owner.onReleased(undefined);
      await this.#poll();
      return open.add(call);
    }
    await this.#acceptCancel();
    // The entry tells a replay that the code before this wait has run.
    const followsStep = ledger.journal.entries.size > 0 && !state.position.isBeforeStoredSteps;
    if (!call.isStored && (followsStep || state.version.isNumbered)) await tasks.record(call, call.entry);
    try {
      if (request.kind === "children") await request.park();
      open.endChildren(call, { ...call.entry, state: "completed" });
    } catch (error) {
      this.#owner.onThrown(call, error);
      if (error instanceof ParkedError) this.#owner.onReleased(undefined);
    }
  }

  /** Whether an earlier run found that the handler goes on by itself from here. */
  #mustLinger(): boolean {
    const { ledger, state } = this.#parts;
    if (state.phase === "undoing" || this.#owner.countCalls() > counterOf(ledger.journal, "busy")) return false;
    const now = this.#owner.clock.now();
    this.#lingerUntil ??= now + LINGER_MS_MAX;
    return now < this.#lingerUntil;
  }

  /**
   * Decides whether the handler gets a step's outcome now. One that overtakes its reaction to an earlier outcome could
   * flip a race, so it is held for a while. If a versioned run then still lacks a step, that is a mismatch.
   */
  deliveryOf({ entry }: StepCall): "deliver" | "hold" | "block" {
    const { state } = this.#parts;
    const { position, phase, version } = state;
    const mayBlock = (phase === "forward" || phase === "stopped") && isBehind(state);
    if (mayBlock && position.wouldMislead(entry)) return "block";
    // After a retry or a swap of two steps, the next step can need an outcome that is older than the latest one.
    if (version.isStrict && (entry.order ?? NEVER) < position.lastOrder) return "deliver";
    if (!position.wouldOvertake(entry)) return "deliver";
    if (this.mayHold) return "hold";
    return mayBlock ? "block" : "deliver";
  }

  async letCatchUp(): Promise<void> {
    const { clock } = this.#owner;
    const startedAt = clock.now();
    await this.#owner.idle(this.#catchUpLeftMs);
    this.#catchUpLeftMs -= Math.max(1, clock.now() - startedAt);
  }
}

/** Whether the server can wait for this step's children without the journal. */
function waitsOnlyForChildren({ entry, isStopping }: StepCall): boolean {
  return entry.kind === "children" && entry.dueAt === undefined && isStopping !== true;
}

function mayBeUnrecorded(call: StepCall): boolean {
  return isFirstWait(call) || (call.request.kind === "children" && call.request.add === undefined);
}
