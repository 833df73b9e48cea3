/**
 * Keeps the calls of one session in order when the server may lack a script.
 *
 * A call that gets `NOSCRIPT` must be sent again, and any call pipelined behind it could run first. So the gate closes,
 * and later calls wait in the dispatcher, until every call in flight has its reply:
 *
 * - after the first call of each script, which costs one round trip per script and connection;
 * - after a `NOSCRIPT`, when the script cache was flushed. The calls in flight then fail too, because no client reloads
 *   their digests (script-generation.ts), and are resent in order;
 * - before a load, so that after another flush it cannot let a call run while earlier ones fail.
 */

import type { Reply } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { PendingCall } from "./pending-call.ts";
import { ScriptGeneration } from "./script-generation.ts";

/** Decides when a session may send. */
export class ScriptGate {
  readonly generation = new ScriptGeneration();
  /** The error reply to the latest `SCRIPT LOAD`, if it failed. */
  loadRejection: Bytes | undefined;
  /** The digests of the scripts that have run since the last load. */
  readonly #present = new Set<string>();
  /** The digests of the scripts that the server has reported missing, until they are loaded. */
  readonly #missing = new Set<string>();
  /** Replies arrive in order, so nothing is in flight once this call has ended. */
  #lastSent: PendingCall | undefined;
  #isClosed = false;
  #isCountingFlushes = false;

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether the script of `call` must be loaded before it. */
  needsLoad(call: PendingCall): boolean {
    const sha = digestOf(call);
    return sha !== undefined && this.#missing.has(sha);
  }

  /** The same for a call that bypasses the gate. It cannot wait for a `NOSCRIPT`, so any doubt counts. */
  takeUrgentLoad(call: PendingCall): boolean {
    const sha = digestOf(call);
    return sha !== undefined && (this.#missing.delete(sha) || !this.#present.has(sha));
  }

  /** Returns whether `call` may be sent now. If not, the gate stays closed until {@link ScriptGate.reopen}. */
  admit(call: PendingCall): boolean {
    if (this.#lastSent?.place === "sent" && this.needsLoad(call)) this.#isClosed = true;
    return !this.#isClosed;
  }

  /** Records a call, and the load before it if it needed one. */
  noteSent(call: PendingCall): void {
    this.#lastSent = call;
    const sha = digestOf(call);
    if (sha === undefined) return;
    // A flush just before this load would leave only this script, so the others must be tried again.
    if (this.#missing.delete(sha)) this.#present.clear();
    if (!this.#present.has(sha)) this.#isClosed = true;
  }

  /** The server had what it needs to run `call`. */
  notePresent(call: PendingCall): void {
    const sha = digestOf(call);
    if (sha !== undefined) this.#present.add(sha);
  }

  /** A call must be resent because the server lacks its command, or the script with the digest `sha`. */
  noteMissing(sha?: string): void {
    if (sha !== undefined) this.#missing.add(sha);
    this.#isClosed = true;
  }

  /** Keeps the gate closed until {@link ScriptGate.endFlushCount}. Returns false if a count is already under way. */
  beginFlushCount(): boolean {
    if (this.#isCountingFlushes) return false;
    this.#isCountingFlushes = true;
    return true;
  }

  /** Takes the reply to `INFO commandstats`, or `null` if the server gave none. */
  endFlushCount(statistics: Reply): void {
    this.#isCountingFlushes = false;
    if (this.generation.update(statistics)) this.#present.clear();
  }

  /** Opens the gate if no call is in flight. Returns whether it was closed until now. */
  reopen(): boolean {
    if (this.#lastSent?.place === "sent" || this.#isCountingFlushes) return false;
    const wasClosed = this.#isClosed;
    this.#lastSent = undefined;
    this.#isClosed = false;
    return wasClosed;
  }
}

/** The digest of the original script that a call runs, which is the same in every generation. */
function digestOf({ head, script }: PendingCall): string | undefined {
  return head.sha === undefined ? undefined : script?.sha;
}
