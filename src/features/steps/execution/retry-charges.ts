/**
 * Charges the retries of a run's steps to the rate limits of its queue and lane.
 *
 * All retries of a job cost the same, so one refusal holds for them all. Only the refused step stores it. Otherwise,
 * every waiting step would ask and be stored again whenever the limit lets a few of them run.
 */

import type { Deadline } from "../contract/step-request.ts";
import type { StepHost } from "../host/step-host.ts";
import type { StepJournal } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import type { FunctionCall, StepCall } from "../state/step-call.ts";
import type { WaitingSteps } from "./waiting-steps.ts";

/** What {@link RetryCharges} needs from its run. */
export interface ChargeOwner {
  readonly host: StepHost;
  readonly waiting: WaitingSteps;
  /** Whether the retries of steps count against the rate limits of the queue and lane. */
  readonly chargesRetries: () => boolean;
  /** Whether a step may still start. */
  readonly mayStart: (call: StepCall) => boolean;
  /** The step has not ended, and nothing is working on it. */
  readonly onIdle: (call: StepCall) => void;
  /** The step waits. A deadline starts at the next snapshot. */
  readonly onWaiting: (call: StepCall, deadline: Deadline | undefined) => void;
}

/** The charges of one run. */
export class RetryCharges {
  readonly #owner: ChargeOwner;
  /** The server time until which the latest refusal holds. */
  #refusal = { until: 0 };
  #last: Promise<unknown> = Promise.resolve();

  constructor(owner: ChargeOwner, journal: StepJournal) {
    this.#owner = owner;
    for (const { state, throttled, dueAt = 0 } of journal.entries.values()) {
      if (state === "waiting" && throttled === true) this.#refusal.until = Math.max(this.#refusal.until, dueAt);
    }
  }

  /** Whether a step's next attempt is charged. One that comes back from a limiter continues its attempt. */
  appliesTo({ kind, failed = 0, limiter }: StepEntry): boolean {
    return kind === "run" && failed > 0 && limiter === undefined && this.#owner.chargesRetries();
  }

  /** Returns the end of a refusal that outlasts a step's backoff, if there is one. */
  heldUntil(entry: StepEntry): number | undefined {
    const { until } = this.#refusal;
    return entry.dueAt !== undefined && entry.dueAt < until && this.appliesTo(entry) ? until : undefined;
  }

  /** The end of the latest refusal, if the step's next call is a retry, and otherwise 0. */
  refusedUntil({ kind, failed = 0 }: StepEntry): number {
    return kind === "run" && failed > 0 ? this.#refusal.until : 0;
  }

  /** Returns whether the step may run now. Otherwise it is handed back to the run, which uses no attempt. */
  async charge(call: FunctionCall): Promise<boolean> {
    const { mayStart, onIdle, onWaiting } = this.#owner;
    const before = this.#refusal;
    const asking = this.#last.then(() => (this.#refusal === before && mayStart(call) ? this.#ask() : undefined));
    this.#last = asking;
    const answer = await asking;
    if (!mayStart(call)) onIdle(call);
    else if (answer === "charged") return true;
    else {
      const dueAt = this.#refusal.until;
      call.isTimedFromRun = true;
      call.entry = { ...call.entry, dueAt, throttled: true };
      onWaiting(call, answer === "refused" ? { atMs: dueAt } : undefined);
    }
    return false;
  }

  async #ask(): Promise<"charged" | "refused"> {
    const ms = await this.#owner.host.chargeRetry();
    if (ms === 0) return "charged";
    this.#refusal = { until: Math.ceil(this.#owner.waiting.now + ms) };
    return "refused";
  }
}
