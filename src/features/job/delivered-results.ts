/**
 * Shortens the expiry of stored outcomes that every waiting caller has received.
 *
 * That takes two facts: the number of callers, from the completion's message, and how many of them are here, from the
 * replies. Messages and replies use different connections, so either can arrive after the other has delivered the
 * outcome. At most {@link RESULT_WAITS_MAX} waits are remembered for a late message.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { RESULT_KEPT_MS_DEFAULT, RESULT_WAITS_MAX } from "../../core/support/defaults.ts";
import { resultKey } from "../../transition/store/keys.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import type { ResultMessage } from "../command/result-outcome.ts";

/** A message that is later than this may belong to a new job with the same ID. */
const LATE_MS_MAX = 10_000;

/** What one wait knows about the callers of its job. */
export interface KnownCallers {
  readonly id: string;
  /** How many of the job's `waiters` are known to be this wait's. */
  joins: number;
  /** The latest deadline that this wait has stored, in local time. */
  markedUntil: number;
  /** The message that announced the job's completion. */
  completion: ResultMessage | undefined;
}

/** The delivered outcomes of one queue. */
export class DeliveredResults {
  readonly #engine: Engine;
  readonly #keys: QueueKeys;
  /** Waits without a message, oldest first. */
  readonly #unannounced = new Map<string, { readonly wait: KnownCallers; readonly deliveredAt: number }>();

  constructor(engine: Engine, keys: QueueKeys) {
    this.#engine = engine;
    this.#keys = keys;
  }

  /** Records that a wait has delivered its outcome. Call it again if its `joins` increases. */
  note(wait: KnownCallers): void {
    const now = this.#engine.ports.clock.now();
    // Never below the default, because Python clients poll without being counted.
    const leftMs = Math.max(wait.completion?.keepMs ?? 0, RESULT_KEPT_MS_DEFAULT);
    if (wait.joins === 0 || wait.markedUntil <= now + leftMs) return;
    const waiters = wait.completion?.waiters;
    if (waiters === undefined) this.#remember(wait, now);
    else if (waiters <= wait.joins) {
      // If this fails, the outcome expires with the wait's deadline.
      this.#engine.command(["PEXPIRE", resultKey(this.#keys.row(wait.id)), String(leftMs)]).catch(() => undefined);
    }
  }

  receive(message: ResultMessage): void {
    const known = this.#unannounced.get(message.id);
    if (known === undefined) return;
    this.#unannounced.delete(message.id);
    if (message.waiters === undefined || this.#engine.ports.clock.now() - known.deliveredAt > LATE_MS_MAX) return;
    known.wait.completion = message;
    this.note(known.wait);
  }

  /** Forgets all waits, because no more messages arrive. */
  clear(): void {
    this.#unannounced.clear();
  }

  #remember(wait: KnownCallers, deliveredAt: number): void {
    this.#unannounced.set(wait.id, { wait, deliveredAt });
    if (this.#unannounced.size <= RESULT_WAITS_MAX) return;
    const [oldest = ""] = this.#unannounced.keys();
    this.#unannounced.delete(oldest);
  }
}
