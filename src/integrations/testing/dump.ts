/**
 * Dumps a queue as sorted plain data that is comparable across engines. It uses only basic commands and shares no code
 * with the transitions. The dump is not atomic, so the queue must be idle.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { escapeGlob } from "../../protocol/escape-glob.ts";
import { baseKey } from "../../protocol/key.ts";

/** The `COUNT` hint for each scan call. */
const SCAN_COUNT = 1000;

/** Maximum concurrent reads, so that a large queue does not overload the connection. */
const KEYS_AT_ONCE = 200;

/** A key's value: a string, ordered members or pairs. Scores are numbers and everything else is bytes. */
export type Content =
  | { readonly type: "string"; readonly value: Bytes }
  | { readonly type: "list" | "set"; readonly items: readonly Bytes[] }
  | { readonly type: "hash"; readonly fields: readonly (readonly [Bytes, Bytes])[] }
  | { readonly type: "zset"; readonly members: readonly (readonly [Bytes, number])[] }
  | { readonly type: "stream"; readonly entries: Reply };

/** One key of a queue. */
export type KeyDump = Content & {
  /** The full key name. */
  readonly key: Bytes;
  /** The part after `emq:{q}:`. */
  readonly suffix: Bytes;
  /** Whether the key expires. The time is omitted because it differs between engines. */
  readonly isExpiring: boolean;
};

/** Dumps a queue's keys in byte order. `queue` is the name as passed to `Queue`. */
export async function dumpQueue(engine: Engine, queue: string): Promise<KeyDump[]> {
  const base = baseKey(bytesOf(queue));
  const keys = await scanKeys(engine, base);
  const dumps: KeyDump[] = [];
  for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
    const some = keys.slice(at, at + KEYS_AT_ONCE);
    const read = await Promise.all(some.map((key) => dumpKey(engine, key, base)));
    for (const dump of read) if (dump !== undefined) dumps.push(dump);
  }
  return dumps;
}

/** Returns the distinct keys with the prefix `base`, in byte order. */
async function scanKeys(engine: Engine, base: Bytes): Promise<Bytes[]> {
  const pattern = `${escapeGlob(base)}*`;
  const keys = new Set<Bytes>();
  let cursor = "0";
  do {
    const reply = await engine.command(["SCAN", cursor, "MATCH", pattern, "COUNT", String(SCAN_COUNT)]);
    const [next, hits] = reply as [Bytes | number, readonly Bytes[]];
    for (const key of hits) if (key.startsWith(base)) keys.add(key);
    cursor = String(next);
  } while (cursor !== "0");
  return [...keys].sort();
}

/** Dumps one key. Returns `undefined` if it expired after the scan. */
async function dumpKey(engine: Engine, key: Bytes, base: Bytes): Promise<KeyDump | undefined> {
  const type = String(await engine.command(["TYPE", key]));
  const content = await readContent(engine, key, type);
  if (content === undefined) return undefined;
  const isExpiring = Number(await engine.command(["PTTL", key])) >= 0;
  return { key, suffix: key.slice(base.length), isExpiring, ...content };
}

async function readContent(engine: Engine, key: Bytes, type: string): Promise<Content | undefined> {
  switch (type) {
    case "none":
      return undefined;
    case "string":
      return { type, value: String(await engine.command(["GET", key])) };
    case "list":
      return { type, items: bytesList(await engine.command(["LRANGE", key, "0", "-1"])) };
    case "set":
      return { type, items: bytesList(await engine.command(["SMEMBERS", key])).sort() };
    case "hash":
      return { type, fields: pairs(bytesList(await engine.command(["HGETALL", key]))).sort(byFirst) };
    case "zset":
      return { type, members: scored(bytesList(await engine.command(["ZRANGE", key, "0", "-1", "WITHSCORES"]))) };
    case "stream":
      return { type, entries: await engine.command(["XRANGE", key, "-", "+"]) };
    default:
      throw new Error(`${key} is of type ${type}, which queues do not use`);
  }
}

/** Flattens a reply into byte strings, since clients may return nested pairs. */
function bytesList(reply: Reply): Bytes[] {
  if (!Array.isArray(reply)) throw new Error("Expected an array reply from the engine");
  return (reply as readonly Reply[]).flatMap((item) =>
    Array.isArray(item) ? bytesList(item as Reply) : [String(item)],
  );
}

function pairs(flat: readonly Bytes[]): [Bytes, Bytes][] {
  const result: [Bytes, Bytes][] = [];
  for (let at = 0; at < flat.length; at += 2) result.push([flat[at] ?? "", flat[at + 1] ?? ""]);
  return result;
}

/** Members in the server's own order, by score and then by bytes. */
function scored(flat: readonly Bytes[]): [Bytes, number][] {
  return pairs(flat).map(([member, score]) => [member, Number(score)]);
}

function byFirst(a: readonly [Bytes, Bytes], b: readonly [Bytes, Bytes]): number {
  return a[0] < b[0] ? -1 : 1;
}
