/** Reads the IDs under one tag, in ID order. The index can be stale, so check each against its job. */

import type { Engine } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { tagIndexKey, untaggedIndexKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";

const PAGE_IDS = 1000;

/** Stands for the jobs without tags, in a queue that has an index of them. */
export const NO_TAG = "";

/** Selects a page. */
export interface TagPageRequest {
  readonly tag: string;
  /** The last ID of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
  readonly ascending: boolean;
}

/** Reads one page. */
export async function readTagPage(engine: Engine, base: Bytes, request: TagPageRequest): Promise<string[]> {
  const { after, limit, ascending } = request;
  const tag = bytesOf(request.tag);
  const [first, past] = [`[${tag}\0`, `(${tag}\x01`];
  const from = after === undefined ? undefined : `(${tag}\0${after}`;
  const range = ascending ? [from ?? first, past, "BYLEX"] : [from ?? past, first, "BYLEX", "REV"];
  const key = tag === NO_TAG ? untaggedIndexKey(base) : tagIndexKey(base);
  const entries = await engine.command(["ZRANGE", key, ...range, "LIMIT", "0", String(limit)]);
  return listOf(entries).map((entry) => bytesReply(entry).slice(tag.length + 1));
}

/** Yields all pages. It stops at the ID that is last now, so it ends even if jobs keep arriving. */
export async function* tagPages(engine: Engine, base: Bytes, tag: string): AsyncGenerator<string[]> {
  const [last = ""] = await readTagPage(engine, base, { tag, limit: 1, ascending: false });
  for (let after: string | undefined = ""; after !== undefined && after < last;) {
    const page: string[] = await readTagPage(engine, base, { tag, after, limit: PAGE_IDS, ascending: true });
    yield page.filter((id) => id <= last);
    after = page[PAGE_IDS - 1];
  }
}
