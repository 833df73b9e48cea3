/**
 * A job's cancellation as one run sees it.
 *
 * It is pending until the replay reaches the place where the job was. The steps there then throw it, and later ones are
 * clean-up. A stored cancellation is pending again in each replay, until its first step is delivered.
 */

import { type Bytes, bytesOf, textOf } from "../../../protocol/bytes.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import type { Journal } from "../journal/journal.ts";
import type { CancelPlace } from "../journal/step-commands.ts";
import type { ReplayPosition } from "../replay/replay-position.ts";
import { isFirstWait, type StepCall } from "../replay/step-call.ts";
import { cancelledError } from "../step-errors.ts";

/** How many unknown steps a replay skips in search of a stored one. A loop could otherwise go on forever. */
export const SKIPS_MAX = 100;

/**
 * What a dry run has found out about a step that the journal lacks:
 *
 * - A {@link Passage}: it precedes a stored step.
 * - `behind`: the handler returned without reaching a stored step, so it throws the cancellation.
 * - `unclear`: the handler never got that far. It throws the cancellation too.
 */
export type Finding = Passage | "behind" | "unclear";

/** How a replay gets past a step. One that does not run, or that fails, returns the placeholder with this number. */
export interface Passage {
  readonly mayRun: boolean;
  readonly placeholder: number;
}

/** The cancellation of one run. */
export class Cancellation {
  /** `undefined` while the job is not cancelled. */
  reason: string | undefined;
  /** When it happened. `undefined` until that has been read. */
  place: CancelPlace | undefined;
  /** The `order` of the first step that throws it. */
  order: number | undefined;
  /** By the name of their step. */
  findings: ReadonlyMap<string, Finding> = new Map();
  /** The waits for children before the job's first step that this run has skipped. */
  readonly firstWaits: StepCall[] = [];
  /** Whether the replay must look for its place. Otherwise the job is wherever the handler is now. */
  #isSeeking = false;

  get isPending(): boolean {
    return this.reason !== undefined && this.order === undefined;
  }

  get error(): EchoMQError {
    return cancelledError(this.reason ?? "the job is ending");
  }

  /** Notes a request to cancel. Only the first counts. */
  note(reason: string, isReplaying: boolean): void {
    if (this.reason !== undefined) return;
    this.reason = reason;
    this.#isSeeking = isReplaying;
  }

  /** Reads what an earlier run has stored. */
  load({ fields, entries }: Journal): void {
    const stored = fields.get("cancelled");
    if (stored !== undefined) this.reason = textOf(stored);
    if (this.reason === undefined) return;
    this.#isSeeking = entries.size > 0;
    this.findings = new Map(JSON.parse(textOf(fields.get("w:found") ?? "[]")) as [string, Finding][]);
  }

  passageOf({ name }: StepCall): Passage | undefined {
    const finding = this.findings.get(name);
    return typeof finding === "object" ? finding : undefined;
  }

  /** The value of the journal field `w:found` with further findings. */
  withFindings(findings: readonly [StepCall, Finding][]): Bytes {
    return bytesOf(JSON.stringify([...this.findings, ...findings.map(([{ name }, finding]) => [name, finding])]));
  }

  /** Decides about a step that is not in the journal, while the cancellation is pending. */
  judgeNew(call: StepCall, position: ReplayPosition): "skip" | "search" | "throw" {
    if (!this.#isSeeking || this.findings.has(call.name)) return "throw";
    if (!position.hasAhead() || this.findings.size + this.firstWaits.length >= SKIPS_MAX) return "throw";
    return isFirstWait(call) ? "skip" : "search";
  }
}
