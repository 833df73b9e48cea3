/**
 * Waits for wake-up signals, like `BLPOP`.
 *
 * Listeners are served in the order they were armed, one item each. As in Valkey, this follows the pushing operation,
 * so it still sees its own items. Between operations, a non-empty list has no armed listener.
 */

import type { WakeHandle, WakeListener } from "../../core/engine/engine.ts";
import type { Ports } from "../../core/engine/ports.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import type { Keyspace } from "./store/keyspace.ts";
import { ListValue } from "./store/list-value.ts";

interface Place {
  readonly key: Bytes;
  readonly listener: WakeListener;
  /** Signals popped but not yet delivered. */
  onTheirWay: number;
  closed: boolean;
  /** Called once `closed` is set and no delivery is pending. */
  readonly whenQuiet: (() => void)[];
}

export class WakeLists {
  readonly #keyspace: Keyspace;
  readonly #ports: Ports;
  /** Pops a list's head by running a command. */
  readonly #pop: (key: Bytes) => void;
  /** Waiters by list, oldest first. Empty sets are removed. */
  readonly #armed: Map<Bytes, Set<Place>> = new Map();
  /** Lists with waiters that the current operation pushed to. */
  readonly #pushed: Set<Bytes> = new Set();
  #closed = false;

  constructor(keyspace: Keyspace, ports: Ports, pop: (key: Bytes) => void) {
    this.#keyspace = keyspace;
    this.#ports = ports;
    this.#pop = pop;
  }

  get hasPushed(): boolean {
    return this.#pushed.size > 0;
  }

  listen(key: Bytes, listener: WakeListener): WakeHandle {
    const place: Place = { key, listener, onTheirWay: 0, closed: false, whenQuiet: [] };
    return {
      arm: () => this.#arm(place),
      disarm: () => this.#disarm(place),
      close: () => this.#leave(place),
    };
  }

  /** Marks a list to check when the operation ends. */
  onPush(key: Bytes): void {
    if (this.#armed.size > 0 && this.#armed.has(key)) this.#pushed.add(key);
  }

  /** Delivers items to waiters after an operation. */
  serve(): void {
    if (this.#pushed.size === 0) return;
    for (const key of this.#pushed) this.#serveList(key);
    this.#pushed.clear();
  }

  /** Rechecks all lists, because a rollback may have restored items. */
  recheck(): void {
    for (const key of this.#armed.keys()) this.#pushed.add(key);
  }

  close(): void {
    this.#closed = true;
    this.#armed.clear();
    this.#pushed.clear();
  }

  #arm(place: Place): void {
    if (this.#closed || place.closed) return;
    const others = this.#armed.get(place.key);
    if (others === undefined) this.#armed.set(place.key, new Set([place]));
    else others.add(place);
    this.#serveList(place.key);
  }

  #disarm(place: Place): void {
    const others = this.#armed.get(place.key);
    if (others?.delete(place) && others.size === 0) this.#armed.delete(place.key);
  }

  #leave(place: Place): Promise<void> {
    place.closed = true;
    this.#disarm(place);
    if (place.onTheirWay === 0) return Promise.resolve();
    return new Promise((resolve) => {
      place.whenQuiet.push(resolve);
    });
  }

  #serveList(key: Bytes): void {
    const list = this.#keyspace.find(key);
    const places = this.#armed.get(key);
    // Keep waiting if the key has another type. Valkey would reject both the wait and any push.
    if (!(list instanceof ListValue) || places === undefined) return;
    for (const place of places) {
      if (list.length === 0) break;
      this.#pop(key);
      this.#disarm(place);
      this.#deliver(place);
    }
  }

  #deliver(place: Place): void {
    place.onTheirWay++;
    this.#ports.soon(() => {
      place.onTheirWay--;
      if (!this.#closed) place.listener.onToken();
      if (!place.closed || place.onTheirWay > 0) return;
      for (const quiet of place.whenQuiet) quiet();
    });
  }
}
