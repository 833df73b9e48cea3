/**
 * Waits for stream entries, like `XREAD` with `BLOCK`.
 *
 * Unlike a wake-up signal, an entry notifies every waiter, and each reads it separately. As in Valkey, notification
 * follows the operation that added the entry.
 */

import type { EntryHandle, EntryListener } from "../../core/engine/engine.ts";
import type { Ports } from "../../core/engine/ports.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import type { Keyspace } from "./store/keyspace.ts";
import { compareIds, LOWEST_ID, parseId, type StreamId } from "./store/stream-id.ts";
import { StreamValue } from "./store/stream-value.ts";

interface Place {
  readonly key: Bytes;
  readonly listener: EntryListener;
  /** Waits for an entry above this ID. */
  after: StreamId;
  /** Whether a notification is scheduled. */
  isOnTheWay: boolean;
  isClosed: boolean;
}

export class EntryWaits {
  readonly #keyspace: Keyspace;
  readonly #ports: Ports;
  /** Waiters by stream. Empty sets are removed. */
  readonly #armed: Map<Bytes, Set<Place>> = new Map();
  /** Streams with waiters that the current operation appended to. */
  readonly #grown: Set<Bytes> = new Set();
  #isClosed = false;

  constructor(keyspace: Keyspace, ports: Ports) {
    this.#keyspace = keyspace;
    this.#ports = ports;
  }

  listen(key: Bytes, listener: EntryListener): EntryHandle {
    const place: Place = { key, listener, after: LOWEST_ID, isOnTheWay: false, isClosed: false };
    return {
      arm: (after) => this.#arm(place, parseId(after, 0) ?? LOWEST_ID),
      disarm: () => this.#disarm(place),
      close: () => {
        place.isClosed = true;
        this.#disarm(place);
        return Promise.resolve();
      },
    };
  }

  /** Marks a stream to check when the operation ends. */
  onAppend(key: Bytes): void {
    if (this.#armed.has(key)) this.#grown.add(key);
  }

  /** Notifies waiters after an operation. */
  serve(): void {
    if (this.#grown.size === 0) return;
    for (const key of this.#grown) for (const place of this.#armed.get(key) ?? []) this.#check(place);
    this.#grown.clear();
  }

  get hasGrown(): boolean {
    return this.#grown.size > 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#armed.clear();
    this.#grown.clear();
  }

  #arm(place: Place, after: StreamId): void {
    if (this.#isClosed || place.isClosed) return;
    place.after = after;
    const others = this.#armed.get(place.key);
    if (others === undefined) this.#armed.set(place.key, new Set([place]));
    else others.add(place);
    this.#check(place);
  }

  #disarm(place: Place): void {
    const others = this.#armed.get(place.key);
    if (others?.delete(place) && others.size === 0) this.#armed.delete(place.key);
  }

  #check(place: Place): void {
    const stream = this.#keyspace.find(place.key);
    // As in Valkey, keep waiting if the key has another type.
    if (!(stream instanceof StreamValue)) return;
    const last = stream.entries.last;
    if (last === undefined || compareIds(last.id, place.after) <= 0) return;
    this.#disarm(place);
    if (place.isOnTheWay) return;
    place.isOnTheWay = true;
    this.#ports.soon(() => {
      place.isOnTheWay = false;
      if (!this.#isClosed && !place.isClosed) place.listener.onEntry();
    });
  }
}
