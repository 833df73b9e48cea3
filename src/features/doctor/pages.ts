/**
 * Pages through collections under concurrent modification, requesting at most {@link PAGE} members per call. A scan
 * returns everything that exists throughout. Ranks can shift, so sorted-set iteration relocates the previous page's end
 * each time. Moved members may be missed or repeated, but iteration always terminates.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { escapeGlob } from "../../protocol/escape-glob.ts";
import { listOf, textIn } from "./evidence.ts";

/** Members per page, matching the limit of one atomic operation. */
export const PAGE = 1000;

/** Maximum restarts of a sorted-set iteration after a whole page was deleted. */
const RESTARTS_MAX = 10;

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

/** Pages through a sorted set, lowest score first. */
export async function* memberPages(engine: Engine, key: Bytes): AsyncGenerator<Bytes[]> {
  const size = Number(await engine.command(["ZCARD", key]));
  let pagesLeft = 2 * Math.ceil(size / PAGE) + RESTARTS_MAX;
  let restartsLeft = RESTARTS_MAX;
  for (let start = 0; pagesLeft > 0; pagesLeft--) {
    const page = texts(await engine.command(["ZRANGE", key, String(start), String(start + PAGE - 1)]));
    if (page.length > 0) yield page;
    if (page.length < PAGE) return;
    const next = await rankAfter(engine, key, page);
    if (next !== undefined) start = next;
    else if (restartsLeft-- > 0) start = 0;
    else start += PAGE;
  }
}

/** Returns the rank after a page's last surviving member, or `undefined` if all probed members are gone. */
async function rankAfter(engine: Engine, key: Bytes, page: readonly Bytes[]): Promise<number | undefined> {
  const probes = [1, 0.75, 0.5, 0.25, 0].map((share) => page[Math.floor((page.length - 1) * share)] ?? "");
  const ranks = await Promise.all(probes.map((member) => engine.command(["ZRANK", key, member])));
  const rank = ranks.find((found) => found !== null);
  return rank === undefined || rank === null ? undefined : Number(rank) + 1;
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
