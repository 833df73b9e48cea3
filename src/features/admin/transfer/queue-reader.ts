/**
 * Reads all of a queue's keys in bounded slices using read-only commands. Results do not depend on the server's
 * internal order. Presence keys (workers, event readers, wake-up signals) are skipped: they describe the source and are
 * recreated automatically. Job data comes first, then indexes and flow signals. Writing in this order never exposes an
 * index entry without its job or a signal without its parent.
 */

import type { Engine, Reply } from "../../../core/engine/engine.ts";
import { isUnknownCommand } from "../../../core/engine/rejection.ts";
import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { ACTION_PREFIX } from "../../../protocol/key-names.ts";
import { quote } from "../../../protocol/quote.ts";
import { bytesReply, listOf, numberReply } from "../../command/command-reply.ts";
import { readEach } from "../../command/job-place.ts";
import { keyPages, namePages } from "../../command/key-pages.ts";
import { flatBytes, keySlices, MEMBERS_OF_SLICE, VALUES_OF_SLICE } from "../../command/key-slices.ts";
import { readServerNow } from "../../command/server-clock.ts";
import { type KeyKind, keyKind } from "../../doctor/key-kind.ts";
import { fieldsOf, groupStates } from "../../stream/stream-group.ts";
import type { Item, KeyRecord, RecordType } from "./export-line.ts";

/** The two parts of a queue's keys, in the order in which they are read and written. */
export const QUEUE_PARTS = ["records", "places"] as const;

/** One of {@link QUEUE_PARTS}. */
export type QueuePart = (typeof QUEUE_PARTS)[number];

/** Keys read per batch. */
const KEYS_AT_ONCE = 100;

/** Keys that describe connected clients, and caches. */
const TRANSIENT: ReadonlySet<string> = new Set([
  "workers",
  "wake",
  "listeners",
  "gindex:depths",
  "gindex:names",
  "gindex:ages",
  "gindex:untagged",
]);

/** Transient keys are not exported and do not make a queue non-empty. */
export function isTransient(suffix: Bytes): boolean {
  return TRANSIENT.has(suffix) || suffix.startsWith(ACTION_PREFIX) || suffix.startsWith("past:stage:");
}

/**
 * The fields of `past:state` that belong to one store. Without the link, a copy cannot write into the history of its
 * original. After a move, the operator attaches it.
 */
const UNEXPORTED_NOTES: ReadonlySet<string> = new Set(["link", "leader", "until"]);

/** Reads the keys of one queue. */
export class QueueReader {
  readonly #engine: Engine;
  readonly #base: Bytes;

  constructor(engine: Engine, base: Bytes) {
    this.#engine = engine;
    this.#base = base;
  }

  /**
   * Yields the keys of one part in slices. A key may repeat if the server rehashes during the scan.
   * @throws EchoMQError `queue_unsound` for a key that the protocol does not define.
   */
  async *read(part: QueuePart): AsyncGenerator<KeyRecord> {
    // A folder's values need not fit in the heap together, and reading it takes no round trips that a batch would save.
    const batch = this.#engine.kind === "embedded" && this.#engine.isInMemory === false ? 1 : KEYS_AT_ONCE;
    for await (const page of keyPages(this.#engine, this.#base)) {
      const rows: Bytes[] = [];
      const others: [Bytes, KeyKind][] = [];
      for (const key of page) {
        const suffix = key.slice(this.#base.length);
        const kind = this.#kindOf(suffix);
        if (isTransient(suffix) || partOf(kind) !== part) continue;
        if (kind.type === "job:<id>") rows.push(suffix);
        else others.push([suffix, kind]);
      }
      for (let at = 0; at < rows.length; at += batch) yield* await this.#readRows(rows.slice(at, at + batch));
      for (let at = 0; at < others.length; at += batch) yield* this.#readKeys(others.slice(at, at + batch));
    }
  }

  #kindOf(suffix: Bytes): KeyKind {
    const kind = keyKind(suffix);
    if (kind !== undefined) return kind;
    const key = textOf(this.#base + suffix);
    throw new EchoMQError(
      "queue_unsound",
      `The key ${quote(key)} is not an EchoMQ key and cannot be exported: move or delete it`,
      { details: { key } },
    );
  }

  async #readRows(suffixes: readonly Bytes[]): Promise<KeyRecord[]> {
    const rows = await Promise.all(suffixes.map((suffix) => this.#send("HGETALL", suffix)));
    return suffixes.flatMap((suffix, at): KeyRecord[] => {
      const items = flatBytes(rows[at] ?? []);
      return items.length === 0 ? [] : [{ suffix, type: "hash", items, isFirst: true, expiresAt: undefined }];
    });
  }

  /** Reads sizes and expiry times in one batch, then batches the reads of small keys. */
  async *#readKeys(keys: readonly (readonly [Bytes, KeyKind])[]): AsyncGenerator<KeyRecord> {
    const found = await readEach(keys, async ([suffix, { valkey }]) => {
      const [end, small] = await Promise.all([this.#expiryOf(suffix), this.#readSmall(suffix, valkey)]);
      return { suffix, valkey, end, small };
    });
    for (const { suffix, valkey, end, small } of found) {
      if (end === -2) continue;
      const expiresAt = end < 0 ? undefined : end;
      if (small !== undefined) {
        const items = suffix === "past:state" ? exportedNotes(small) : small;
        if (items.length > 0) yield { suffix, type: valkey as RecordType, items, isFirst: true, expiresAt };
        continue;
      }
      let isFirst = true;
      for await (const [type, items] of this.#slices(suffix, valkey)) {
        yield { suffix, type, items, isFirst, expiresAt };
        isFirst = false;
      }
    }
  }

  /** `PEXPIRETIME`, computed from the TTL on Redis 6.2. */
  async #expiryOf(suffix: Bytes): Promise<number> {
    try {
      return numberReply(await this.#send("PEXPIRETIME", suffix));
    } catch (error) {
      if (!(error instanceof Error && isUnknownCommand(error.message))) throw error;
      const [now, ttl] = await Promise.all([readServerNow(this.#engine), this.#send("PTTL", suffix).then(numberReply)]);
      return ttl < 0 ? ttl : now + ttl;
    }
  }

  /** Reads a key that fits in one slice. Returns `undefined` for larger keys and streams. */
  async #readSmall(suffix: Bytes, valkey: string): Promise<readonly Item[] | undefined> {
    if (valkey === "string") {
      const value = await this.#send("GET", suffix);
      return value === null ? [] : [bytesReply(value)];
    }
    if (valkey === "stream") return undefined;
    const { count, slice, all } = WHOLE[valkey] ?? unknownType(valkey);
    if (numberReply(await this.#send(count, suffix)) > slice) return undefined;
    const [name, ...rest] = all;
    return flatBytes(await this.#send(name, suffix, ...rest));
  }

  async *#slices(suffix: Bytes, valkey: string): AsyncGenerator<[RecordType, readonly Item[]]> {
    if (valkey === "stream") yield* this.#streamSlices(suffix);
    else if (valkey === "hash" || valkey === "list" || valkey === "zset")
      for await (const items of keySlices(this.#engine, this.#base + suffix, valkey)) yield [valkey, items];
    else for await (const page of namePages(this.#engine, this.#base + suffix, "set")) yield ["set", page];
  }

  async *#streamSlices(suffix: Bytes): AsyncGenerator<[RecordType, readonly Item[]]> {
    for (let start = "-"; ;) {
      const page = listOf(await this.#send("XRANGE", suffix, start, "+", "COUNT", String(VALUES_OF_SLICE)));
      const entries = page.map((entry) => flatBytes(entry));
      if (entries.length > 0) yield ["stream", entries];
      if (entries.length < VALUES_OF_SLICE) break;
      start = `(${entries.at(-1)?.[0] ?? ""}`;
    }
    // Save the last ID, which cannot be derived from the entries if the newest were deleted.
    const key = this.#base + suffix;
    const fieldOf = fieldsOf(await this.#engine.command(["XINFO", "STREAM", key]));
    const end = ["last-generated-id", "entries-added", "max-deleted-entry-id"].map((name) =>
      String(fieldOf(name) ?? ""),
    );
    yield ["stream-end", [end]];
    for (const { name, lastEntryId, readCount = "" } of await groupStates(this.#engine, key)) {
      yield ["stream-group", [[name, lastEntryId, String(readCount)]]];
      yield* this.#givenSlices(suffix, name);
    }
  }

  /** Reads a consumer group's unacknowledged entries. */
  async *#givenSlices(suffix: Bytes, group: Bytes): AsyncGenerator<[RecordType, readonly Item[]]> {
    for (let start = "-"; ;) {
      const [nowMs, reply] = await Promise.all([
        readServerNow(this.#engine),
        this.#send("XPENDING", suffix, group, start, "+", String(VALUES_OF_SLICE)),
      ]);
      const given = listOf(reply).map((entry) => {
        const [id = "", consumer = "", idleMs = "0", count = "1"] = flatBytes(entry);
        return [group, consumer, id, String(nowMs - Number(idleMs)), count];
      });
      if (given.length > 0) yield ["stream-given", given];
      if (given.length < VALUES_OF_SLICE) return;
      start = `(${given.at(-1)?.[2] ?? ""}`;
    }
  }

  /** Runs a command on a queue key. */
  async #send(name: string, suffix: Bytes, ...rest: readonly Bytes[]): Promise<Reply> {
    return await this.#engine.command([name, this.#base + suffix, ...rest]);
  }
}

/** Per type: the size command, the slice limit and the command that reads the whole value. */
const WHOLE: Readonly<
  Record<string, { readonly count: string; readonly slice: number; readonly all: readonly [string, ...string[]] }>
> = {
  hash: { count: "HLEN", slice: VALUES_OF_SLICE, all: ["HGETALL"] },
  list: { count: "LLEN", slice: VALUES_OF_SLICE, all: ["LRANGE", "0", "-1"] },
  set: { count: "SCARD", slice: MEMBERS_OF_SLICE, all: ["SMEMBERS"] },
  zset: { count: "ZCARD", slice: MEMBERS_OF_SLICE, all: ["ZRANGE", "0", "-1", "WITHSCORES"] },
};

/** Job indexes, lane rotation and cross-queue signals. */
function partOf({ type, valkey }: KeyKind): QueuePart {
  return valkey === "zset" || type === "ring" || type === "flow:outbox" ? "places" : "records";
}

function exportedNotes(pairs: readonly Item[]): Item[] {
  return pairs.filter((_, at) => !UNEXPORTED_NOTES.has(String(pairs[at - (at % 2)])));
}

function unknownType(valkey: string): never {
  throw new EchoMQError("internal", `Keys of the type ${valkey} cannot be exported`);
}
