/** What limiters have reported about one attempt. */

import type { RefusalWait } from "../../permits/limiter-host.ts";

/** The waits and refusals of a handler's calls to limiters. */
export class PermitState {
  /** The limiter that last refused one of the handler's calls. */
  refusedBy: string | undefined;
  /** Set if that refusal makes the job wait even if the handler swallows it. */
  refusal: RefusalWait | undefined;
  #excusedMs = 0;

  noteRefusal(limiter: string, wait: RefusalWait | undefined): void {
    this.refusedBy = limiter;
    this.refusal = wait;
  }

  /** Records time spent waiting for a permit, which does not count toward the timeout. */
  excuse(ms: number): void {
    this.#excusedMs += ms;
  }

  /** Returns the time excused since the last call. */
  takeExcusedMs(): number {
    const ms = this.#excusedMs;
    this.#excusedMs = 0;
    return ms;
  }
}

/** Returns the attempt's permit state, and creates it on first use. */
export function permitOf(attempt: { permit: Readonly<PermitState> | undefined }): Readonly<PermitState> {
  attempt.permit ??= new PermitState();
  return attempt.permit;
}
