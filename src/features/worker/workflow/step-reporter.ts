/** Turns what the steps of an attempt report into events, statistics, warnings and the note of what is running. */

import { mismatchText } from "../../../protocol/mismatch-text.ts";
import { quote } from "../../../protocol/quote.ts";
import { NAME_DEFAULT } from "../../../protocol/shared-values.ts";
import { validated } from "../../payload/schema.ts";
import type { AttemptFailure } from "../../retry/attempt-failure.ts";
import { type Activity, type DateWaitPort, RunningNote, type StepReports } from "../../steps/hosting.ts";
import { publicName, type StepCommands } from "../../steps/reading.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { WorkflowParts } from "./workflow-parts.ts";
import { workflowOf } from "./workflow-state.ts";

export class StepReporter implements StepReports {
  readonly #worker: WorkflowParts;
  readonly #attempt: Attempt;
  readonly #commands: StepCommands;

  constructor(worker: WorkflowParts, attempt: Attempt, commands: StepCommands) {
    this.#worker = worker;
    this.#attempt = attempt;
    this.#commands = commands;
  }

  noteUse(): void {
    workflowOf(this.#attempt).noteSteps();
    this.#worker.loop.expectSteps();
  }

  noteFunction(name: string, change: Parameters<StepReports["noteFunction"]>[1]): void {
    const { startedAt, hasReturned, end, remainingMs } = change;
    if (startedAt === undefined) this.#runningNote.end(name);
    else this.#runningNote.start(name, startedAt);
    if (hasReturned === true) this.#worker.stats.recordStep(this.#attempt.run, "completed");
    this.#worker.workflows.extendTimeout(this.#attempt, remainingMs);
    if (end === undefined) return;
    const { queue, workerId: worker, log, monitor } = this.#worker;
    const { id, claimed } = this.#attempt;
    const message = { queue, id, name: claimed.name || NAME_DEFAULT, worker, step: publicName(name) };
    monitor?.publishStepEnd({ ...message, ...end }, (error) =>
      log.warn("subscriber", "a subscriber of emq:step:end threw", { error }),
    );
  }

  notePermitWait(name: string, activity: Activity): void {
    this.#runningNote.change(name, activity);
  }

  noteFailure(failure: AttemptFailure): void {
    this.#worker.stats.recordStep(this.#attempt.run, "failed");
    this.#worker.reporter.stepFailed(this.#attempt, failure);
  }

  noteDateWait(atMs: number): void {
    const { engine, mistakes } = this.#worker;
    if (!mistakes.isSilenced("test_clock_behind")) (engine.ports as DateWaitPort).onDateWait?.(atMs);
  }

  checkMessage(name: string, data: unknown): void {
    const { workflows, codec } = this.#worker.settings;
    const schema = workflows?.(this.#attempt.claimed.name)?.schemaOf(name);
    // The schema gets a copy, because the handler must receive the same data in every replay.
    const check = async () => schema && (await validated(schema, codec.asDecoded(data)));
    check().catch((error: unknown) => {
      const problem = mismatchText(error);
      if (problem !== undefined) this.warn("invalid_message", `took an invalid message ${quote(name)}. ${problem}.`);
    });
  }

  warn(topic: string, problem: string): void {
    this.#worker.mistakes.warnOfJob(this.#attempt.claimed, topic, problem);
  }

  get #runningNote(): RunningNote {
    return workflowOf(this.#attempt).runningNote(
      () => new RunningNote(this.#commands, this.#attempt.claimed.token, this.#worker.clock),
    );
  }
}
