/** Follows the queue's events for `QueueEvents`. */

import type { EntryHandle } from "../../core/engine/engine.ts";
import { CHANGES, entryIdOf, eventsOf, lastEventIdOf, readChanges, type StreamEntry } from "./change-log.ts";
import { LiveEvents } from "./live-events.ts";
import { fullIdOf, isShortened } from "./long-ids.ts";
import type { QueueStore } from "./queue-store.ts";
import { Wakeup } from "./wakeup.ts";

const ID_FIELDS = new Set(["jobId", "deduplicatedJobId", "deduplicationId"]);

export class EventReader {
  /** Resolves once no later event can be missed. */
  readonly ready: Promise<unknown>;
  readonly #store: QueueStore;
  readonly #wakeup: Wakeup;
  readonly #handle: EntryHandle;
  readonly #live: LiveEvents;
  /** Where `$` starts. It stays fixed, so that nothing is missed between two reads. */
  #start: string | undefined;
  #isClosed = false;

  constructor(store: QueueStore) {
    const { engine } = store.session;
    this.#store = store;
    this.#wakeup = new Wakeup(engine.ports.clock);
    const { signal } = this.#wakeup;
    this.#handle = engine.listenForEntries(store.base + CHANGES, { onEntry: signal, onLost: signal });
    this.#live = new LiveEvents(store, signal);
    this.ready = Promise.all([this.#findStart(), this.#live.ready]).catch(store.session.report);
  }

  /** Returns the events after the event `id`. Waits up to `timeoutMs` for one, or without limit for 0. */
  async read(id: string, timeoutMs: number): Promise<StreamEntry[]> {
    const after = id === "$" ? (this.#start ?? (await this.#findStart())) : id.replace(/^\d+$/, "$&-0");
    while (!this.#isClosed) {
      const live = this.#live.count;
      const entries = await readChanges(this.#store, after);
      // Live events have no entry of their own, so they leave the reader's position as it is.
      const position = entries.at(-1)?.[0] ?? after;
      for (const fields of this.#live.take(live).flatMap(eventsOf)) entries.push([position, fields]);
      if (this.#isClosed) break;
      if (entries.length > 0) return await this.#withFullIds(entries);
      if (!(await this.#wakeup.wait(timeoutMs || Number.MAX_SAFE_INTEGER, () => this.#handle.arm(entryIdOf(after)))))
        break;
    }
    return [];
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#wakeup.signal();
    this.#live.close();
    await this.#handle.close();
  }

  async #withFullIds(entries: StreamEntry[]): Promise<StreamEntry[]> {
    const lookups: Promise<unknown>[] = [];
    for (const [, fields] of entries) {
      for (let at = 1; at < fields.length; at += 2) {
        const id = fields[at] ?? "";
        if (ID_FIELDS.has(fields[at - 1] ?? "") && isShortened(id))
          lookups.push(fullIdOf(this.#store, id).then((full) => fields.splice(at, 1, full)));
      }
    }
    await Promise.all(lookups);
    return entries;
  }

  async #findStart(): Promise<string> {
    const [last] = await this.#store.command<StreamEntry[]>("XREVRANGE", CHANGES, "+", "-", "COUNT", 1);
    this.#start ??= lastEventIdOf(last?.[0] ?? "0-0");
    return this.#start;
  }
}
