/**
 * Keeps the calls of one session in order when the server may lack a script.
 *
 * A call that gets `NOSCRIPT` must be sent again, and any call pipelined behind it could run first. So the gate closes,
 * and later calls wait in the dispatcher, until every call in flight has its reply:
 *
 * - after the first call of each script, which costs one round trip per script and connection;
 * - after a `NOSCRIPT`, when the script cache was flushed. The calls in flight then fail too, and are resent in order;
 * - before a load, so that after another flush it cannot let a call run while earlier ones fail.
 */

import type { PendingCall } from "./pending-call.ts";

/** Decides when a session may send. */
export class ScriptGate {
  /** The digests of the scripts that have run since the last load. */
  readonly #present = new Set<string>();
  /** The digests of the scripts that the server has reported missing, until they are loaded. */
  readonly #missing = new Set<string>();
  /** Replies arrive in order, so nothing is in flight once this call has ended. */
  #lastSent: PendingCall | undefined;
  #isClosed = false;

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether the script of `call` must be loaded before it. */
  needsLoad({ head }: PendingCall): boolean {
    return head.sha !== undefined && this.#missing.has(head.sha);
  }

  /** Returns whether `call` may be sent now. If not, the gate stays closed until {@link ScriptGate.reopen}. */
  admit(call: PendingCall): boolean {
    if (this.#lastSent?.place === "sent" && this.needsLoad(call)) this.#isClosed = true;
    return !this.#isClosed;
  }

  /** Records a call, and the load before it if it needed one. */
  noteSent(call: PendingCall): void {
    this.#lastSent = call;
    const { sha } = call.head;
    if (sha === undefined) return;
    // A flush just before this load would leave only this script, so the others must be tried again.
    if (this.#missing.delete(sha)) this.#present.clear();
    if (!this.#present.has(sha)) this.#isClosed = true;
  }

  /** The server had what it needs to run `call`. */
  notePresent({ head }: PendingCall): void {
    if (head.sha !== undefined) this.#present.add(head.sha);
  }

  /** A call must be resent because the server lacks its command, or the script with the digest `sha`. */
  noteMissing(sha?: string): void {
    if (sha !== undefined) this.#missing.add(sha);
    this.#isClosed = true;
  }

  /** Opens the gate if no call is in flight. Returns whether it was closed until now. */
  reopen(): boolean {
    if (this.#lastSent?.place === "sent") return false;
    const wasClosed = this.#isClosed;
    this.#lastSent = undefined;
    this.#isClosed = false;
    return wasClosed;
  }
}
