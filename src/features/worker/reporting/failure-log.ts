/**
 * Logs the failed attempts that no listener receives, without flooding the log during an outage.
 *
 * The first failure of each kind is logged at once. Later ones are counted, and summed up once a minute. A kind that
 * does not occur for a whole minute is forgotten, so its next failure is logged at once again.
 */

import type { Clock, Logger, Timer } from "../../../core/engine/ports.ts";
import { errorText } from "../../../core/support/error-text.ts";
import { loggedError } from "../../../core/support/logged-error.ts";
import { printable } from "../../../protocol/printable.ts";
import { quote } from "../../../protocol/quote.ts";
import { errorLine } from "../../job/error-line.ts";
import type { AttemptFailure } from "../../retry/attempt-failure.ts";

const SUMMARY_EVERY_MS = 60_000;

/** The most failures that get a line of their own between two summaries. */
const LINES_MAX = 10;

/** The most kinds that are remembered, and that a summary names. Failures of other kinds only count in its total. */
const KINDS_MAX = 100;
const SUMMARY_KINDS_MAX = 3;

/** The failures of one job name, step and error, apart from the numbers and IDs in them. */
interface Kind {
  /** Describes the first of them. */
  readonly example: string;
  /** How many have had no line since the last summary. */
  unlogged: number;
  /** Whether one has occurred since then. */
  isRecent: boolean;
}

/** The log of one worker's failed attempts. */
export class FailureLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #subject: string;
  readonly #kinds = new Map<string, Kind>();
  #lines = 0;
  #unlogged = 0;
  #timer: Timer | undefined;
  #isStopped = false;

  /** @param subject the prefix of every line, such as `worker of queue "mail"`. */
  constructor(clock: Clock, logger: Logger, subject: string) {
    this.#clock = clock;
    this.#logger = logger;
    this.#subject = subject;
  }

  note({ id, name }: { readonly id: string; readonly name: string }, failure: AttemptFailure): void {
    const { step, isUndo, attempt, willRetry } = failure;
    const place = step === undefined ? "" : ` in ${isUndo ? "the undo of " : ""}step ${quote(step)}`;
    const error = printable(errorLine(errorText(loggedError(failure.error))));
    const key = `${name} ${withoutNumbers(`${place} ${error}`)}`;
    const known = this.#kinds.get(key);
    const kind = known ?? { example: `${quote(name)}${place}: ${error}`, unlogged: 0, isRecent: true };
    kind.isRecent = true;
    if (this.#kinds.size < KINDS_MAX) this.#kinds.set(key, kind);
    this.#scheduleSummary();
    if (known !== undefined || this.#lines >= LINES_MAX) {
      kind.unlogged += 1;
      this.#unlogged += 1;
      return;
    }
    this.#lines += 1;
    const next = willRetry ? "will be retried" : "will not be retried";
    this.#logger.warn(
      `${this.#subject}: job ${id} (${quote(name)}) failed${place}, attempt ${attempt}, and ${next}: ${error}`,
    );
  }

  /** Logs the summary, if one is pending. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#sumUp();
  }

  #scheduleSummary(): void {
    if (this.#isStopped) return;
    this.#timer ??= this.#clock.after(SUMMARY_EVERY_MS, () => this.#sumUp(), { background: true });
  }

  #sumUp(): void {
    const commonest = [...this.#kinds.values()]
      .filter(({ unlogged }) => unlogged > 0)
      .sort((one, other) => other.unlogged - one.unlogged)
      .slice(0, SUMMARY_KINDS_MAX)
      .map(({ example, unlogged }) => `; ${unlogged} like ${example}`);
    const total = this.#unlogged === 1 ? "1 more attempt" : `${this.#unlogged} more attempts`;
    if (this.#unlogged > 0)
      this.#logger.warn(`${this.#subject}: ${total} failed in the last minute${commonest.join("")}`);
    for (const [key, kind] of this.#kinds) {
      if (!kind.isRecent) this.#kinds.delete(key);
      kind.unlogged = 0;
      kind.isRecent = false;
    }
    this.#lines = 0;
    this.#unlogged = 0;
    this.#timer = undefined;
    if (this.#kinds.size > 0) this.#scheduleSummary();
  }
}

/** Masks each word that has a digit, because IDs, addresses and counters differ from job to job. */
function withoutNumbers(text: string): string {
  return text.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? "#" : word));
}
