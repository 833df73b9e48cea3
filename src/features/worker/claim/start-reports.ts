/**
 * Reports to the server that reserved jobs have started, after which a crash counts against them.
 *
 * Most prefetched jobs are never reported, because their settlement follows before the next heartbeat. Those that were
 * prefetched beside a listener always are, because the report emits their `active` event. Keeps at most one entry for
 * each attempt.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { TURN_LETTER_ANNOUNCE, TURN_LETTER_START } from "../../../transition/spec-names.generated.ts";
import type { Attempt } from "../attempt/attempt.ts";

/** Maximum rows in each of the two runs. With settlements and claims, this stays below the protocol limit of 1000. */
const ROWS_PER_RUN_MAX = 350;

const NONE: readonly Attempt[] = [];

/** Records that a job was claimed without a free slot. */
export function markPrefetched(attempt: Attempt): void {
  attempt.isPrefetched = true;
}

/** Records that a claim has emitted no `active` event, so that the job's start must be announced. */
export function markUnannounced(attempt: Attempt): void {
  attempt.isUnannounced = true;
}

/** Moves attempts into a run of a TURN, and returns them. */
function takeRun(args: Bytes[], letter: Bytes, unsent: Attempt[]): readonly Attempt[] {
  if (unsent.length === 0) return NONE;
  const attempts = unsent.splice(0, ROWS_PER_RUN_MAX);
  args.push(letter, String(attempts.length));
  for (const { claimed } of attempts) args.push(claimed.id, String(claimed.token));
  return attempts;
}

/** A worker's unreported job starts. */
export class StartReports {
  readonly #unsent: Attempt[] = [];
  readonly #announcements: Attempt[] = [];

  /** Whether no report needs a TURN at once. Announcements may wait like completions. */
  get isEmpty(): boolean {
    return this.#unsent.length === 0;
  }

  get hasAnnouncements(): boolean {
    return this.#announcements.length > 0;
  }

  add(attempt: Attempt): void {
    attempt.isPrefetched = false;
    this.#unsent.push(attempt);
  }

  /** Adds a start that listeners must learn of. */
  announce(attempt: Attempt): void {
    attempt.isPrefetched = false;
    attempt.isUnannounced = true;
    this.#announcements.push(attempt);
  }

  /** Adds every prefetched job that is running. */
  addRunning(leased: Iterable<Attempt>): void {
    for (const attempt of leased) if (attempt.isPrefetched && attempt.phase === "running") this.add(attempt);
  }

  /** Appends the `s` run to the arguments of a TURN and returns the attempts in it. */
  take(args: Bytes[]): readonly Attempt[] {
    return takeRun(args, TURN_LETTER_START, this.#unsent);
  }

  /** The same for the `e` run. It must precede the settlements, so that `active` is a job's first event. */
  takeAnnouncements(args: Bytes[]): readonly Attempt[] {
    const attempts = takeRun(args, TURN_LETTER_ANNOUNCE, this.#announcements);
    for (const attempt of attempts) attempt.isUnannounced = false;
    return attempts;
  }
}
