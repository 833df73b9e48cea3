/**
 * Pages through collections under concurrent modification, requesting at most {@link PAGE} members per call. A scan
 * returns everything that exists throughout.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { escapeGlob } from "../../protocol/escape-glob.ts";
import { listOf, textIn } from "./evidence.ts";

/** Members per page, matching the limit of one atomic operation. */
export const PAGE = 1000;

/** Pages through keys that match `prefix` followed by the pattern `rest`. Keys may repeat. */
export async function* keyPages(engine: Engine, prefix: Bytes, rest = "*"): AsyncGenerator<Bytes[]> {
  const pattern = escapeGlob(prefix) + rest;
  for await (const hits of scanPages(engine, (cursor) => ["SCAN", cursor, "MATCH", pattern, "COUNT", String(PAGE)])) {
    yield hits.filter((key) => key.startsWith(prefix));
  }
}

/** Pages through a hash's field names. */
export async function* fieldPages(engine: Engine, key: Bytes): AsyncGenerator<Bytes[]> {
  for await (const flat of scanPages(engine, (cursor) => ["HSCAN", key, cursor, "COUNT", String(PAGE)])) {
    yield flat.filter((_, at) => at % 2 === 0);
  }
}

/** Pages through a set's members. */
export async function* setPages(engine: Engine, key: Bytes): AsyncGenerator<Bytes[]> {
  yield* scanPages(engine, (cursor) => ["SSCAN", key, cursor, "COUNT", String(PAGE)]);
}

/** Pages through a list from its head. Items that move concurrently may be missed or repeated. */
export async function* listPages(engine: Engine, key: Bytes): AsyncGenerator<Bytes[]> {
  const length = Number(await engine.command(["LLEN", key]));
  for (let at = 0; at < length; at += PAGE) {
    yield texts(await engine.command(["LRANGE", key, String(at), String(at + PAGE - 1)]));
  }
}

async function* scanPages(engine: Engine, command: (cursor: Bytes) => readonly Bytes[]): AsyncGenerator<Bytes[]> {
  let cursor = "0";
  do {
    const [next, hits] = listOf(await engine.command(command(cursor)));
    const page = texts(hits);
    if (page.length > 0) yield page;
    cursor = textIn(next) ?? "0";
  } while (cursor !== "0");
}

/** Flattens a reply into byte strings, since clients may return nested pairs. */
function texts(reply: Reply | undefined): Bytes[] {
  return listOf(reply).flatMap((item) => (Array.isArray(item) ? texts(item as Reply) : [String(item)]));
}
