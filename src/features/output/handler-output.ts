/**
 * Implements `context.output`: finds the part that a chunk belongs to, and keeps a replay silent.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import { RunningStep } from "../steps/defining.ts";
import type { StepRun } from "../steps/hosting.ts";
import { counterOf, FIELD, hasStale, isStale, type StepJournal } from "../steps/reading.ts";
import { handlerPart, stepPart } from "./output-entry.ts";
import type { FinishedWork, OutputHost } from "./output-host.ts";

/** What {@link HandlerOutput} needs from a handler's context. */
export interface OutputAccess {
  readonly host: OutputHost;
  readonly isFirstRun: boolean;
  /** Returns the attempt's steps. In a later run, they must have started if the job can have any. */
  readonly run: () => StepRun | undefined;
}

/** The output of one attempt, in the thread of its handler. */
export class HandlerOutput {
  readonly #access: OutputAccess;
  /** The parts that have been written to in this run. */
  readonly #begun = new Set<string>();

  constructor(access: OutputAccess) {
    this.#access = access;
    if (access.isFirstRun) {
      // There is nothing to discard yet. The call shows a sandbox's worker that the handler has taken `output`.
      this.#begin(handlerPart(0));
      return;
    }
    const run = access.run();
    const resume = (): void => {
      const journal = run?.journal;
      const isReplaying = run?.isReplaying === true;
      if (isReplaying) this.#begun.clear();
      const isUnread = run !== undefined && journal === undefined;
      // The writes that follow report a failure.
      access.host.resume(isUnread ? undefined : { ...finishedWork(journal), isReplaying }).catch(() => {});
      if (run !== undefined && journal !== undefined && hasStale(journal)) this.#followStale(run, journal);
    };
    if (run === undefined || run.journal !== undefined) resume();
    else {
      // Only the journal tells which code has run before.
      access.host.hold().catch(() => {});
      void run.opening.then(resume);
    }
  }

  /** Resolves once the chunk is stored, or at once in a replay. Its rejection is never an unhandled one. */
  write(data: unknown): Promise<void> {
    // Model streams have deltas without text.
    if (data === undefined) return Promise.resolve();
    const writing = this.#write(data);
    // A handler need not await its output, and the worker logs a chunk that it cannot store.
    writing.catch(() => {});
    return writing;
  }

  /** Discards what a step has written before this attempt, even if this one writes nothing. */
  noteAttempt(journalName: string): void {
    const part = stepPart(journalName);
    if (this.#begun.has(part)) this.#begin(part);
  }

  /** Discards the output of the steps that a manual retry drops. Only its first new outcome tells which they are. */
  #followStale(run: StepRun, journal: StepJournal): void {
    const stale = [...journal.entries].filter(([, entry]) => isStale(journal, entry));
    const discardDropped = (): void => {
      for (const [name, { order }] of stale.splice(0)) {
        if (order === undefined || journal.entries.get(name)?.order === order) continue;
        for (const part of [stepPart(name), handlerPart(order)]) if (!this.#begun.has(part)) this.#begin(part);
      }
    };
    void run.parts.then(({ state }) => {
      state.position.onNewOutcome = discardDropped;
    });
  }

  #write(data: unknown): Promise<void> {
    const run = this.#access.run();
    const failed = run && RunningStep.failedCaller(run);
    if (failed !== undefined) {
      const message = `This attempt of step ${JSON.stringify(failed.name)} has failed, so no output was written`;
      return Promise.reject(failed.stopReason ?? new EchoMQError("invalid_step", message));
    }
    if (run?.isReplaying === true) return Promise.resolve();
    const step = run && RunningStep.enclosing(run);
    const part = step === undefined ? handlerPart(run?.lastOrder ?? 0) : stepPart(step.journalName);
    if (!this.#begun.has(part)) this.#begin(part);
    const writing = this.#access.host.write(part, data);
    return run === undefined || step !== undefined ? writing : run.beforeOutcomes(writing);
  }

  #begin(part: string): void {
    this.#begun.add(part);
    this.#access.host.discard(part).catch(() => {});
  }
}

/** The code after the last outcome runs again, unless it had gone on to wait for a step, or the job is dying. */
function finishedWork(journal: StepJournal | undefined): Omit<FinishedWork, "isReplaying"> {
  const parts: string[] = [];
  const orders = new Set([0]);
  const isDying = journal?.fields.has(FIELD.dying) === true;
  let [lastOrder, isPast] = [0, isDying];
  for (const [name, { kind, order, lost }] of journal?.entries ?? []) {
    if (order !== undefined) parts.push(stepPart(name));
    orders.add(order ?? 0);
    lastOrder = Math.max(lastOrder, order ?? 0);
    isPast ||= order === undefined && kind !== "undo" && lost !== true;
  }
  for (let order = 0; order < lastOrder + Number(isPast); order++) {
    // The code after an outcome that a manual retry has removed is not replayed.
    if (isDying || orders.has(order)) parts.push(handlerPart(order));
  }
  return { parts, isStartingOver: journal?.entries.size === 0 && counterOf(journal, FIELD.epoch) > 0 };
}
