/**
 * The undos that a run's handler has declared. Each runs as a step of its own, so it is retried and stored like one.
 */

import { internalName, type Journal, mayNeedUndo, needsUndo, type StepEntry } from "./journal.ts";
import type { StepContext } from "./step.ts";
import type { StepCall } from "./step-call.ts";
import { invalidStep } from "./step-errors.ts";
import { type RunRequest, undoOf } from "./step-request.ts";
import type { Scope } from "./step-scope.ts";
import { keyOf } from "./step-tasks.ts";
import type { StepValues } from "./step-values.ts";

/** Dependencies of {@link Undos}. */
export interface UndosSource {
  readonly id: string;
  readonly journal: Journal;
  readonly values: StepValues;
  /** Calls a step. `lostTo` is stored with it. */
  readonly call: (name: string, request: RunRequest, lostTo: string | undefined) => Promise<unknown>;
}

/** The undos of one run. */
export class Undos {
  readonly #source: UndosSource;
  readonly #declared = new Map<string, StepCall>();
  readonly #started = new Map<StepCall, Promise<unknown>>();

  constructor(source: UndosSource) {
    this.#source = source;
  }

  declare(call: StepCall): void {
    if (undoOf(call.request) !== undefined) this.#declared.set(call.name, call);
  }

  /** The steps with an undo in some scopes. */
  within(scopes: readonly Scope[]): StepCall[] {
    return [...this.#declared.values()].filter((call) => scopes.some((scope) => call.scope.isWithin(scope)));
  }

  /**
   * Undoes those of the steps that may have had an effect, latest first, and returns the errors.
   *
   * @param lostTo the race or call that they are undone for, unless the job is dying.
   */
  async run(calls: Iterable<StepCall>, lostTo?: string): Promise<unknown[]> {
    const due = [...calls].filter(({ entry }) => needsUndo(entry));
    const errors: unknown[] = [];
    for (const call of due.sort(({ entry: a }, { entry: b }) => startOf(b) - startOf(a) || b.index - a.index)) {
      const started = this.#started.get(call) ?? call.inContext(() => this.#start(call, lostTo));
      this.#started.set(call, started);
      await started.catch((error: unknown) => errors.push(error));
    }
    return errors;
  }

  /** Undoes every step. An undo that the journal needs and the handler has not declared counts as an error. */
  async runAll(): Promise<unknown[]> {
    const errors = await this.run(this.#declared.values());
    const { entries } = this.#source.journal;
    for (const [name, entry] of entries) {
      if (!mayNeedUndo(entry) || this.#declared.has(name)) continue;
      if (entries.get(internalName("undo", name))?.state === "completed") continue;
      errors.push(invalidStep(name, "was not undone, because the handler no longer declares its undo"));
    }
    return errors;
  }

  #start(call: StepCall, lostTo: string | undefined): Promise<unknown> {
    const { id, values } = this.#source;
    const { request } = call;
    const work = async (context: StepContext): Promise<void> => {
      const { key, attempt, signal } = context;
      const result = await values.decode(call.entry);
      await undoOf(request)?.({ result, stepKey: keyOf(id, call), key, attempt, signal });
    };
    const retries = request.kind === "run" ? request : {};
    return this.#source.call(
      internalName("undo", call.name),
      { ...retries, kind: "undo", work, undo: undefined },
      lostTo,
    );
  }
}

function startOf({ startedAfter, after }: StepEntry): number {
  return startedAfter ?? after;
}
