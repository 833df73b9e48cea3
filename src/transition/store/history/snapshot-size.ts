/**
 * Measures a job's keys for the bound of history's backlog.
 *
 * `MEMORY USAGE` would differ between engines, and some services lack it. Lengths are read without the values, and a
 * long key is sampled, so the cost does not depend on a job's size.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** What a server needs for a key, and for each item in it, besides their bytes. */
const KEY_BYTES = 128;
const ITEM_BYTES = 48;

/** For a member of a sorted set, which is a message's key or a child's ID. */
const MEMBER_BYTES = 192;

/** A hash of up to this many fields is measured exactly. Of a larger one, and of a log, so many items stand for all. */
const MEASURED_FIELDS_MAX = 500;
const SAMPLED_FIELDS = 100;
const SAMPLED_LINES = 32;

/** @cold */
export function hashBytes(s: Server, key: Bytes): number {
  const count = s.call("HLEN", key);
  let bytes = 0;
  if (count <= MEASURED_FIELDS_MAX) {
    for (const field of s.call("HKEYS", key)) bytes += field.length + s.call("HSTRLEN", key, field);
    return KEY_BYTES + count * ITEM_BYTES + bytes;
  }
  const sample = s.call("HSCAN", key, 0, "COUNT", SAMPLED_FIELDS)[1];
  for (const item of sample) bytes += item.length;
  return KEY_BYTES + count * (ITEM_BYTES + Math.ceil((2 * bytes) / Math.max(2, sample.length)));
}

function listBytes(s: Server, key: Bytes): number {
  const count = s.call("LLEN", key);
  const sampled = Math.min(count, SAMPLED_LINES);
  let bytes = 0;
  for (let i = 0; i < sampled; i += 1) {
    const line = s.call("LINDEX", key, Math.floor((i * count) / sampled));
    if (line !== false) bytes += line.length;
  }
  return KEY_BYTES + count * ITEM_BYTES + Math.ceil((bytes * count) / sampled);
}

/** Measures a key that exists, and has this type. A job's only string is a count. */
export function keyBytes(s: Server, key: Bytes, type: Bytes): number {
  if (type === "hash") return hashBytes(s, key);
  if (type === "list") return listBytes(s, key);
  return type === "zset" ? KEY_BYTES + s.call("ZCARD", key) * MEMBER_BYTES : KEY_BYTES;
}
