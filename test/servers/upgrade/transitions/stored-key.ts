/** Reads one key as plain data that can be compared, and writes it back. */

import type { Reply } from "../../../../src/core/engine/engine.ts";
import type { Side } from "./side.ts";

export interface StoredKey {
  readonly type: string;
  /** A hash's fields, a sorted set's scores, a stream's entries by ID, or the items of any other type by position. */
  readonly entries: Readonly<Record<string, Reply>>;
  /** In Unix ms, or negative for never. It is 1 for any time if the side has no exact expiry. */
  readonly expiresAt: number;
}

const READS: Record<string, readonly string[]> = {
  string: ["GET"],
  list: ["LRANGE", "0", "-1"],
  set: ["SMEMBERS"],
  hash: ["HGETALL"],
  zset: ["ZRANGE", "0", "-1", "WITHSCORES"],
  stream: ["XRANGE", "-", "+"],
};

export async function readKey({ engine, hasExactExpiry }: Side, key: string): Promise<StoredKey> {
  const [type, at] = await Promise.all([engine.command(["TYPE", key]), engine.command(["PEXPIRETIME", key])]);
  const [read, ...args] = READS[String(type)] ?? [];
  const value = read === undefined ? [] : await engine.command([read, key, ...args]);
  const expiresAt = hasExactExpiry ? Number(at) : Math.min(Number(at), 1);
  return { type: String(type), entries: entriesOf(String(type), value), expiresAt };
}

function entriesOf(type: string, value: Reply): StoredKey["entries"] {
  if (type === "stream") return Object.fromEntries(value as readonly (readonly [string, Reply])[]);
  const items = [value].flat(2 as 1) as string[];
  if (type !== "hash" && type !== "zset") return Object.fromEntries((type === "set" ? items.sort() : items).entries());
  return Object.fromEntries(items.flatMap((name, at) => (at % 2 === 0 ? [[name, items[at + 1] ?? ""]] : [])));
}

/** Replaces the key on `to` with its value on `from`. */
export async function copyKey(from: Side, to: Side, key: string): Promise<void> {
  const { type, entries, expiresAt } = await readKey({ ...from, hasExactExpiry: true }, key);
  await to.engine.command(["DEL", key]);
  for (const [name, item] of Object.entries(entries)) {
    const value = [item].flat() as string[];
    const writes: Record<string, string[]> = {
      string: ["SET", key, ...value],
      list: ["RPUSH", key, ...value],
      set: ["SADD", key, ...value],
      hash: ["HSET", key, name, ...value],
      zset: ["ZADD", key, ...value, name],
      stream: ["XADD", key, name, ...value],
    };
    await to.engine.command(writes[type] ?? []);
  }
  if (expiresAt > 0) await to.engine.command(["PEXPIREAT", key, String(expiresAt)]);
}
