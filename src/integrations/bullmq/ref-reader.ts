/**
 * Finds the aliases of listed jobs, which are in their hashes. Some applications list a whole state before every add,
 * so the last whole list is kept. A job's alias never changes.
 */

import { isRejectedCommand } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { jobKey } from "../../transition/store/keys.ts";
import { readHash } from "./job-reads.ts";
import type { QueueStore } from "./queue-store.ts";

/** Where some jobs were in a sorted set a moment ago. */
interface Position {
  readonly key: Bytes;
  readonly rank: number;
  readonly asc: boolean;
  /** Whether they are all the jobs of their state. */
  readonly isWhole: boolean;
}

/**
 * Engines that reject `SORT_RO` with a pattern: older servers and clusters, and users with access to only some keys.
 */
const withoutSort = new WeakSet<Engine>();

/** The most jobs in one `SORT_RO`. */
const SORTED_MAX = 5000;

/** A read of one job costs about as much as this many jobs in a `SORT_RO`. */
const SINGLE_COST = 4;

/** The longest list that is kept. */
const KEPT_MAX = 100_000;

export class RefReader {
  readonly store: QueueStore;
  /** References by EchoMQ ID, for each BullMQ state. */
  readonly #kept = new Map<string, ReadonlyMap<Bytes, Bytes>>();

  constructor(store: QueueStore) {
    this.store = store;
  }

  /** Returns each job's alias, or else its ID. `position` only saves reads, so it may be outdated. */
  async read(state: string, ids: readonly Bytes[], position: Position): Promise<Bytes[]> {
    const { store } = this;
    const kept = this.#kept.get(state);
    const isMostlyKept = ids.filter((id) => !kept?.has(id)).length * SINGLE_COST <= ids.length;
    const sorted = isMostlyKept ? undefined : await readAliases(store, position, ids.length);
    const refs = new Map<Bytes, Bytes>();
    const singles = ids.flatMap((id) => {
      const ref = kept?.get(id) ?? sorted?.get(id);
      if (ref === undefined) return [store.session.reads.run(() => readHash(store, id, ["state", "alias"]))];
      refs.set(id, ref);
      return [];
    });
    for (const job of await Promise.all(singles)) if (job !== undefined) refs.set(job.id, job.alias ?? job.id);
    // A dashboard's page must not displace a long list.
    if (refs.size <= KEPT_MAX && (position.isWhole || refs.size >= (kept?.size ?? 0))) this.#kept.set(state, refs);
    return ids.flatMap((id) => refs.get(id) ?? []);
  }
}

async function readAliases(store: QueueStore, { key, rank, asc }: Position, count: number): Promise<Map<Bytes, Bytes>> {
  const { engine } = store.session;
  const aliases = new Map<Bytes, Bytes>();
  if (engine.kind === "embedded" || withoutSort.has(engine)) return aliases;
  const unsorted = ["BY", "nosort", asc ? "ASC" : "DESC", "GET", "#", "GET", jobKey(store.base, "*->alias")];
  try {
    for (let at = 0; at < count; at += SORTED_MAX) {
      const limit = ["LIMIT", rank + at, Math.min(SORTED_MAX, count - at)];
      const pairs = await store.command<(Bytes | null)[]>("SORT_RO", key, ...unsorted, ...limit);
      for (const [index, alias] of pairs.entries())
        if (index % 2 === 1 && alias) aliases.set(pairs[index - 1] ?? "", alias);
    }
  } catch (error) {
    if (!isRejectedCommand(error)) throw error;
    withoutSort.add(engine);
  }
  return aliases;
}
