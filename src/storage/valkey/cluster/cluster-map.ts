/**
 * Maps hash slots to cluster nodes.
 *
 * Unlike the library's map, it applies redirects immediately, so a moved slot costs one error, and it leaves retries to
 * the dispatcher.
 */

import { errorPrefix } from "../../../core/engine/rejection.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { Route } from "../call/dispatch.ts";
import type { PendingCall } from "../call/pending-call.ts";
import type { Session } from "../client-types.ts";
import { addressText, parseAddress } from "./address.ts";
import { ANY_SLOT, callSlot } from "./call-slot.ts";
import type { SlotRange } from "./slot-ranges.ts";

/** Callbacks for map changes. */
export interface ClusterMapEvents {
  /** The whole map may be stale. */
  onStale(): void;
  /** A connection to this node is needed. */
  onNamed(address: string): void;
}

/** Slots, the nodes that own them, and the sessions of these nodes. */
export class ClusterMap implements Route {
  readonly #owners = new Map<number, string>();
  readonly #sessions = new Map<string, Session>();
  /** For each session that has left a call unanswered, the time of its last reply before that. */
  readonly #silences = new WeakMap<Session, number | undefined>();
  #hasChanged = false;
  /** Set by the site that owns the nodes. */
  events: ClusterMapEvents = { onStale() {}, onNamed() {} };

  /** Whether the map has been loaded. */
  get isKnown(): boolean {
    return this.#owners.size > 0;
  }

  /** Every node that owns a slot. */
  get addresses(): Set<string> {
    return new Set(this.#owners.values());
  }

  /** The addresses of the connected nodes. */
  get upAddresses(): string[] {
    return [...this.#sessions.keys()];
  }

  ownerOf(slot: number): string | undefined {
    return this.#owners.get(slot);
  }

  sessionOf(address: string | undefined): Session | undefined {
    return address === undefined ? undefined : this.#sessions.get(address);
  }

  setSession(address: string, session: Session | undefined): void {
    if (session === undefined) this.#sessions.delete(address);
    else this.#sessions.set(address, session);
  }

  /** Replaces the map with the slot ranges that a node reported. */
  replace(ranges: readonly SlotRange[]): void {
    const before = new Map(this.#owners);
    this.#owners.clear();
    for (const { first, last, address } of ranges) {
      for (let slot = first; slot <= last; slot++) {
        this.#owners.set(slot, address);
        if (before.get(slot) !== address) this.#hasChanged = true;
      }
    }
  }

  /** Whether any slot has changed owner since the previous call. */
  takeChange(): boolean {
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  sessionFor(call: PendingCall): Session | undefined {
    if (call.askAddress !== undefined) return this.#sessions.get(call.askAddress);
    call.slot ??= callSlot(call);
    if (call.slot === ANY_SLOT) return this.#sessions.values().next().value;
    return this.sessionOf(this.#owners.get(call.slot));
  }

  /** Calls without a key use the first session, so a node that has gone silent moves to the end. */
  noteTimeout(session: Session): void {
    const address = this.#addressOf(session);
    if (address === undefined) return;
    this.#sessions.delete(address);
    this.#sessions.set(address, session);
    this.noteSilence(session);
  }

  noteSilence(session: Session): void {
    this.#silences.set(session, session.repliedAt);
    this.events.onStale();
  }

  /** Whether the node has left a call unanswered, and has answered none since. */
  isSilent(address: string): boolean {
    const session = this.#sessions.get(address);
    return session !== undefined && this.#silences.has(session) && this.#silences.get(session) === session.repliedAt;
  }

  follow(call: PendingCall, text: Bytes): "moved" | "ask" | "wait" {
    const word = errorPrefix(text);
    if (word === "MOVED") {
      call.askAddress = undefined;
      return this.noteMoved(text, call.session) ? "moved" : "wait";
    }
    if (word === "ASK") {
      const address = this.#named(text, call.session);
      if (address === undefined) return "wait";
      this.events.onNamed(address);
      if (!this.#sessions.has(address)) return "wait";
      call.askAddress = address;
      return "ask";
    }
    // Migrating slots recover on their own. Other errors may mean a new owner.
    if (word !== "TRYAGAIN") this.events.onStale();
    return "wait";
  }

  /** Applies `MOVED slot host:port`. Returns false if it has no address. */
  noteMoved(text: Bytes, from: Session | undefined): boolean {
    const slot = Number(text.split(" ")[1]);
    const address = this.#named(text, from);
    if (address === undefined || !Number.isInteger(slot)) return false;
    this.#hasChanged ||= this.#owners.get(slot) !== address;
    this.#owners.set(slot, address);
    this.events.onNamed(address);
    this.events.onStale();
    return true;
  }

  #addressOf(session: Session | undefined): string | undefined {
    return [...this.#sessions].find(([, each]) => each === session)?.[0];
  }

  #named(text: Bytes, from: Session | undefined): string | undefined {
    const queried = this.#addressOf(from) ?? "";
    const address = parseAddress(text.split(" ")[2] ?? "", queried.slice(0, queried.lastIndexOf(":")));
    return address === undefined ? undefined : addressText(address);
  }
}
