/** Reads a key of any size in slices, so that no command keeps the server busy for long. */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { bytesReply, listOf } from "./command-reply.ts";

/** Items per slice, by type. Members are short, but values may be large. */
export const MEMBERS_OF_SLICE = 1000;
export const VALUES_OF_SLICE = 100;

/** Yields fields and values, list items, or members and scores. A field may repeat if the server rehashes meanwhile. */
export function keySlices(engine: Engine, key: Bytes, type: "hash" | "list" | "zset"): AsyncGenerator<Bytes[]> {
  return type === "hash" ? hashSlices(engine, key) : rankSlices(engine, key, type);
}

/** Flattens a reply into byte strings, since clients may return nested pairs. */
export function flatBytes(reply: Reply): Bytes[] {
  return listOf(reply).flatMap((item) => (Array.isArray(item) ? flatBytes(item as Reply) : [bytesReply(item)]));
}

async function* hashSlices(engine: Engine, key: Bytes): AsyncGenerator<Bytes[]> {
  let cursor = "0";
  do {
    const [next, pairs] = listOf(await engine.command(["HSCAN", key, cursor, "COUNT", String(VALUES_OF_SLICE)]));
    cursor = bytesReply(next);
    yield flatBytes(pairs ?? []);
  } while (cursor !== "0");
}

async function* rankSlices(engine: Engine, key: Bytes, type: "list" | "zset"): AsyncGenerator<Bytes[]> {
  const size = type === "list" ? VALUES_OF_SLICE : MEMBERS_OF_SLICE;
  for (let from = 0; ; from += size) {
    const range = [String(from), String(from + size - 1)];
    const request = type === "list" ? ["LRANGE", key, ...range] : ["ZRANGE", key, ...range, "WITHSCORES"];
    const items = flatBytes(await engine.command(request));
    if (items.length > 0) yield items;
    if (items.length < (type === "list" ? size : 2 * size)) return;
  }
}
