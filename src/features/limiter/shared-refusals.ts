/**
 * The refusals that the other calls of a handler or step share.
 *
 * Take a loop that catches each call's error. Its first call is refused, so the job will wait and start again. If the
 * second call got a permit meanwhile, the restart would make it twice, so it throws the same error instead.
 */

import type { Bytes } from "../../protocol/bytes.ts";

/** A caller that still asks for a line after this long is taken to be retrying, and reaches the limiter again. */
const SHARE_MS = 1000;

interface Refusal {
  readonly line: Bytes;
  readonly error: Error;
  readonly at: number;
}

export class SharedRefusals {
  readonly #byLine = new Map<Bytes, Refusal>();
  /** The refusal for which the worker will make the caller wait. */
  #binding: Refusal | undefined;

  /** Whether the caller will run again, even if it has swallowed the refusal. */
  get mustWait(): boolean {
    return this.#binding !== undefined;
  }

  /** All calls share a binding refusal. Any other concerns only the parallel calls for its line. */
  add(refusal: Refusal, isBinding: boolean): void {
    this.#byLine.set(refusal.line, refusal);
    if (isBinding) this.#binding ??= refusal;
  }

  /** Returns the error for a call that began at `askedAt`, if it shares a refusal. */
  share(lines: readonly Bytes[], askedAt: number, now: number): Error | undefined {
    let error: Error | undefined;
    for (const line of lines) {
      // Each line's sharing period starts when the caller first asks for that line.
      const refusal = this.#byLine.get(line) ?? (this.#binding && { ...this.#binding, line, at: now });
      // The clock may have been set back.
      if (refusal === undefined || now < refusal.at - SHARE_MS) continue;
      this.#byLine.set(line, refusal);
      if (askedAt <= refusal.at + (this.mustWait ? SHARE_MS : 0)) error ??= refusal.error;
    }
    return error;
  }

  /** Returns whether a permit of this line ends the caller's need to wait. */
  noteGrant(line: Bytes): boolean {
    if (line !== this.#binding?.line) return false;
    this.#binding = undefined;
    this.#byLine.clear();
    return true;
  }
}
