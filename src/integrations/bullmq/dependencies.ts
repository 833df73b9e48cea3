/**
 * Counts and lists a parent's children. Results and errors are read only for the children that are returned.
 *
 * A cursor below `SCAN_BASE` is a position among the children in the order in which they were added. Positions shift
 * while children finish, so a cursor over a large set uses `HSCAN`, as on the Redis backend, with `SCAN_BASE` added.
 */

import type { Reply } from "../../core/engine/engine.ts";
import { readIndexed, UNINDEXED_MAX } from "../../features/flow/child-pages.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { resolveRef } from "./job-reads.ts";
import { fullIdOf, isShortened } from "./long-ids.ts";
import { childKeyOf, qualifiedNameOf } from "./names.ts";
import { type QueueStore, recordOf } from "./queue-store.ts";

export type ChildStatus = "processed" | "unprocessed" | "ignored" | "failed";

export interface Child {
  readonly id: string;
  /** BullMQ's `prefix:queue:id`. */
  readonly key: string;
  readonly store: QueueStore;
  /** The result as JSON, or the error of an ignored child. */
  readonly value: string;
}

export interface ChildPage {
  readonly children: Child[];
  /** 0 after the last page. */
  readonly cursor: number;
}

/** The hash that holds each kind of finished child. */
const OUTCOME_KEYS = { processed: "processed", ignored: "unsuccessful", failed: "failed" } as const;

/** The names that a wide parent's index has for each status. */
const INDEX_STATES = { processed: "done", unprocessed: "open", ignored: "ignored", failed: "failed" } as const;

/** The placeholder child of a parent that is still being added. */
export const UNSEALED = "JOB00000000000";

const SCAN_BASE = 2 ** 32;

/** The most IDs that are read at once to find a page, and the most values in one command. */
const READ_MAX = 500;

const isRegistered = (id: Bytes, entry: Bytes | null | undefined): entry is Bytes =>
  typeof entry === "string" && id !== UNSEALED && !entry.startsWith("-");

type Hash = Record<string, Bytes>;

/** Some IDs of children, and the number of all children with their status. */
interface IdPage {
  readonly ids: Bytes[];
  readonly total: number;
  /** Their entries in `children`, if those were read too. */
  readonly entries?: Hash;
}

const sliceOf = (ids: Bytes[], from: number, count: number): IdPage => ({
  ids: ids.slice(from, from + count),
  total: ids.length,
});

export class Dependencies {
  readonly #store: QueueStore;
  readonly #parent: Bytes;

  /** `parent` is an EchoMQ ID. */
  constructor(store: QueueStore, parent: Bytes) {
    this.#store = store;
    this.#parent = parent;
  }

  /** A job that does not exist has no children. */
  static async of(store: QueueStore, ref: Bytes): Promise<Dependencies> {
    return new Dependencies(store, (await resolveRef(store, ref)) ?? UNSEALED);
  }

  async count(status: ChildStatus): Promise<number> {
    if (status !== "unprocessed") return await this.#read<number>("HLEN", OUTCOME_KEYS[status]);
    const [blocking, failed, unsealed] = await Promise.all([
      this.#read<Bytes | null>("GET", "dependencies"),
      this.count("failed"),
      this.#read<number>("HEXISTS", "children", UNSEALED),
    ]);
    return Math.max(0, Number(blocking) - failed - unsealed);
  }

  /** Returns the children of a status in the order in which they were added. */
  async list(status: ChildStatus): Promise<Child[]> {
    if (status === "unprocessed") return await this.#load(status, await this.#ids(status));
    const values = await this.#hash(OUTCOME_KEYS[status]);
    return await this.#load(status, Object.keys(values).sort(), { values });
  }

  /** {@link Dependencies.list} for every status, with one read of each key. */
  async lists(): Promise<Record<ChildStatus, Child[]>> {
    const [entries = {}, processed = {}, ignored = {}, failed = {}] = await Promise.all(
      ["children", OUTCOME_KEYS.processed, OUTCOME_KEYS.ignored, OUTCOME_KEYS.failed].map((key) => this.#hash(key)),
    );
    const finished = (status: ChildStatus, values: Hash) =>
      this.#load(status, Object.keys(values).sort(), { entries, values });
    const open = Object.keys(entries).filter((id) => !(id in processed || id in ignored || id in failed));
    const hasOpen = open.length > 0 && (await this.count("unprocessed")) > 0;
    return {
      processed: await finished("processed", processed),
      unprocessed: hasOpen ? await this.#load("unprocessed", open.sort(), { entries }) : [],
      ignored: await finished("ignored", ignored),
      failed: await finished("failed", failed),
    };
  }

  /** Returns the children of every status, without their values. */
  async all(): Promise<Child[]> {
    const entries = Object.entries(await this.#hash("children"));
    return entries
      .filter(([id, entry]) => isRegistered(id, entry))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([id, entry]) => this.#childOf(id, entry, ""));
  }

  async page(status: ChildStatus, cursor: number, count: number): Promise<ChildPage> {
    if (cursor >= SCAN_BASE || (cursor === 0 && (await this.#isScanned(status))))
      return await this.#scan(status, Math.max(0, cursor - SCAN_BASE), count);
    const { ids, total } =
      (await this.#indexed(status, cursor, count)) ?? sliceOf(await this.#ids(status), cursor, count);
    return { children: await this.#load(status, ids), cursor: cursor + count < total ? cursor + count : 0 };
  }

  /** `end` is inclusive, or negative for the last child. Without an index, a large set is scanned up to `end`. */
  async range(status: ChildStatus, start: number, end: number): Promise<Child[]> {
    const indexed = await this.#indexed(status, start, end < 0 ? Number.POSITIVE_INFINITY : end + 1 - start);
    if (indexed !== undefined) return await this.#load(status, indexed.ids, indexed);
    if (end < 0 || !(await this.#isScanned(status)))
      return await this.#load(status, (await this.#ids(status)).slice(start, end < 0 ? undefined : end + 1));
    return (await this.#scan(status, 0, end + 1)).children.slice(start, end + 1);
  }

  /** A scan for unprocessed children passes the others, so it is used only while they are common. */
  async #isScanned(status: ChildStatus): Promise<boolean> {
    const [size, listed] = await Promise.all([
      this.count(status),
      status === "unprocessed" ? this.#read<number>("HLEN", "children") : 0,
    ]);
    return size > READ_MAX && size * 10 >= listed;
  }

  #read<Result extends Reply>(command: string, suffix: string, ...args: (Bytes | number)[]): Promise<Result> {
    return this.#store.command<Result>(command, `job:${this.#parent}:${suffix}`, ...args);
  }

  async #hash(suffix: string): Promise<Hash> {
    return recordOf(await this.#read<Bytes[]>("HGETALL", suffix));
  }

  /** Reads a range of IDs from the index of a wide parent; `undefined` if it has none or the range is invalid. */
  async #indexed(status: ChildStatus, from: number, limit: number): Promise<IdPage | undefined> {
    if (!Number.isSafeInteger(from) || from < 0 || !(limit >= 1) || Math.floor(limit) !== limit) return undefined;
    const [listed, unsealed] = await Promise.all([
      this.#read<number>("HLEN", "children"),
      // The placeholder sorts first.
      status === "unprocessed" ? this.#read<number>("HEXISTS", "children", UNSEALED) : 0,
    ]);
    if (listed <= UNINDEXED_MAX) return undefined;
    const parent = { id: this.#parent, queueName: this.#store.name };
    const range = { state: INDEX_STATES[status], offset: from + unsealed, limit };
    const page = await readIndexed(this.#store.session.engine, parent, range);
    return (
      page && { ids: [...page.entries.keys()], total: page.count - unsealed, entries: Object.fromEntries(page.entries) }
    );
  }

  async #ids(status: ChildStatus): Promise<Bytes[]> {
    if (status !== "unprocessed") return (await this.#read<Bytes[]>("HKEYS", OUTCOME_KEYS[status])).sort();
    const count = await this.count(status);
    if (count === 0) return [];
    const indexed = count <= READ_MAX ? await this.#indexed(status, 0, READ_MAX) : undefined;
    if (indexed !== undefined && indexed.ids.length >= indexed.total) return indexed.ids;
    const [ids, ...finished] = await Promise.all(
      ["children", ...Object.values(OUTCOME_KEYS)].map((suffix) => this.#read<Bytes[]>("HKEYS", suffix)),
    );
    const ended = new Set(finished.flat());
    const open = (ids ?? []).filter((id) => !ended.has(id)).sort();
    const entries = await this.#values("children", open);
    return open.filter((id, at) => isRegistered(id, entries[at]));
  }

  async #scan(status: ChildStatus, from: number, count: number): Promise<ChildPage> {
    const found: Record<string, Bytes> = {};
    const suffix = status === "unprocessed" ? "children" : OUTCOME_KEYS[status];
    let cursor = String(from);
    let ids: Bytes[] = [];
    let scanned = 0;
    do {
      // Asking for only the rest would take many round trips where most children have finished.
      const scannedPerFound = (scanned + 1) / (ids.length + 1);
      const size = Math.min(Math.max(1, Math.ceil((count - ids.length) * scannedPerFound)), READ_MAX);
      const [[next, pairs], outcomeKeys] = await Promise.all([
        this.#read<[Bytes, Bytes[]]>("HSCAN", suffix, cursor, "COUNT", size),
        status === "unprocessed" ? this.#usedOutcomeKeys() : [],
      ]);
      const page = recordOf(pairs);
      const fresh = Object.keys(page).filter((id) => !(id in found));
      scanned += fresh.length;
      Object.assign(found, page);
      ids = ids.concat(status === "unprocessed" ? await this.#withoutFinished(fresh, page, outcomeKeys) : fresh);
      cursor = next;
    } while (cursor !== "0" && ids.length < count);
    const children = await this.#load(status, ids, status === "unprocessed" ? { entries: found } : { values: found });
    return { children, cursor: cursor === "0" ? 0 : SCAN_BASE + Number(cursor) };
  }

  async #usedOutcomeKeys(): Promise<string[]> {
    const suffixes = Object.values(OUTCOME_KEYS);
    const sizes = await Promise.all(suffixes.map((suffix) => this.#read<number>("HLEN", suffix)));
    return suffixes.filter((_, at) => sizes[at] !== 0);
  }

  async #withoutFinished(ids: readonly Bytes[], entries: Hash, outcomeKeys: readonly string[]): Promise<Bytes[]> {
    const registered = ids.filter((id) => isRegistered(id, entries[id]));
    const outcomes = await Promise.all(
      registered.map((id) => Promise.all(outcomeKeys.map((suffix) => this.#read<number>("HEXISTS", suffix, id)))),
    );
    return registered.filter((_, at) => !outcomes[at]?.includes(1));
  }

  async #values(suffix: string, ids: readonly Bytes[]): Promise<(Bytes | null)[]> {
    const reads: Promise<(Bytes | null)[]>[] = [];
    for (let at = 0; at < ids.length; at += READ_MAX)
      reads.push(this.#read("HMGET", suffix, ...ids.slice(at, at + READ_MAX)));
    return (await Promise.all(reads)).flat();
  }

  /** `known` has what was read already. */
  async #load(
    status: ChildStatus,
    ids: readonly Bytes[],
    known: { entries?: Hash; values?: Hash } = {},
  ): Promise<Child[]> {
    const readsValues = known.values === undefined && (status === "processed" || status === "ignored");
    const [entries, values] = await Promise.all([
      known.entries === undefined ? this.#values("children", ids) : ids.map((id) => known.entries?.[id]),
      readsValues ? this.#values(OUTCOME_KEYS[status], ids) : ids.map((id) => known.values?.[id]),
    ]);
    const children = ids.flatMap((id, at) => {
      const entry = entries[at];
      return isRegistered(id, entry) ? [this.#childOf(id, entry, values[at] ?? "")] : [];
    });
    return children.some(({ key }) => isShortened(key)) ? await Promise.all(children.map(withFullKey)) : children;
  }

  #childOf(id: Bytes, entry: Bytes, value: Bytes): Child {
    const [, queue = "", substituteId] = entry.split("\0");
    return {
      id: substituteId || id,
      key: childKeyOf(entry, id, this.#store.name),
      store: this.#store.other(textOf(queue)),
      // An EchoMQ worker stores the child's ID when the handler returns nothing.
      value: value === id ? "null" : textOf(value),
    };
  }
}

async function withFullKey(child: Child): Promise<Child> {
  const prefix = `${qualifiedNameOf(child.store.name)}:`;
  return { ...child, key: prefix + (await fullIdOf(child.store, child.key.slice(prefix.length))) };
}
