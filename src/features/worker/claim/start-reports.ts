/**
 * Reports to the server that reserved jobs have started, after which a crash counts against them.
 *
 * Quick prefetched jobs are never reported, because their settlement follows at once. Holds at most one entry for each
 * concurrency slot.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Attempt } from "../attempt.ts";

/** Maximum start reports per TURN. With settlements and claims, this stays below the protocol limit of 1000. */
const STARTS_PER_TURN_MAX = 500;

const NONE: readonly Attempt[] = [];

/** A worker's unreported job starts. */
export class StartReports {
  readonly #unsent: Attempt[] = [];

  get isEmpty(): boolean {
    return this.#unsent.length === 0;
  }

  add(attempt: Attempt): void {
    attempt.isPrefetched = false;
    this.#unsent.push(attempt);
  }

  /** Adds every prefetched job that is running. */
  addRunning(held: Iterable<Attempt>): void {
    for (const attempt of held) if (attempt.isPrefetched && attempt.phase === "running") this.add(attempt);
  }

  /** Appends the `s` run to the arguments of a TURN and returns the attempts in it. */
  take(args: Bytes[]): readonly Attempt[] {
    if (this.isEmpty) return NONE;
    const attempts = this.#unsent.splice(0, STARTS_PER_TURN_MAX);
    args.push("s", String(attempts.length));
    for (const { claimed } of attempts) args.push(claimed.id, String(claimed.token));
    return attempts;
  }
}
