/**
 * Tells long runs that advance from those that may hang. A timer or a polling loop can repeat one value forever, so
 * only a change counts. Values are compared at heartbeats, which costs short jobs nothing.
 */

import { LONG_RUN_MS } from "../../command/turn-call.ts";
import type { Attempt } from "../attempt/attempt.ts";

/** Watches the long runs of one worker. */
export class ProgressWatch {
  readonly #changes = new WeakMap<Attempt, { readonly text: string | undefined; readonly at: number }>();

  /** Whether a call within {@link LONG_RUN_MS}, including this one, has seen new progress. */
  isAdvancing(attempt: Attempt, now: number): boolean {
    const text = jsonOf(attempt.progress);
    const last = this.#changes.get(attempt);
    if (text === last?.text) return last !== undefined && now - last.at < LONG_RUN_MS;
    this.#changes.set(attempt, { text, at: now });
    return true;
  }
}

/** An invalid value has failed the handler's call, and must not fail the heartbeat too. */
function jsonOf(value: unknown): string | undefined {
  try {
    return JSON.stringify(value);
  } catch {
    return undefined;
  }
}
