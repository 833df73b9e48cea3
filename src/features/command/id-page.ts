/**
 * Cursor pagination over a sorted set.
 *
 * Ranks shift as jobs leave, so the cursor is the last job's `<score>:<id>`. A job that does not move is listed exactly
 * once. Resuming costs one lookup, or a binary search if that job has left. A rank hint avoids both.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { bytesReply, listOf, numberReply } from "./command-reply.ts";

/**
 * Maximum searches while the set keeps changing. After that, jobs may be skipped but never repeated.
 */
const SEARCHES_MAX = 8;

/** A score, which may have a fraction or an exponent, and the member at that score. */
const CURSOR = /^(-?\d+(?:\.\d+)?(?:e[+-]\d+)?):(.{1,256})$/s;

/** Selects a page. */
export interface IdPageRequest {
  readonly key: Bytes;
  /** The previous page's cursor, for the same set and direction. */
  readonly cursor: string | undefined;
  readonly limit: number;
  /** The estimated starting rank. A wrong guess costs one command. */
  readonly rank?: number;
  /** Whether to list in ascending order of score and ID. */
  readonly ascending: boolean;
}

/** A page of IDs and the next cursor. */
export interface IdPage {
  readonly ids: readonly string[];
  /** The next page's cursor; `undefined` on the last page. */
  readonly cursor: string | undefined;
}

/** A position in a sorted set. */
interface Place {
  readonly score: number;
  readonly id: Bytes;
}

/** Reads one page. @throws EchoMQError `invalid_option` for an invalid cursor. */
export async function readIdPage(engine: Engine, request: IdPageRequest): Promise<IdPage> {
  const found = await readScoredPage(engine, request);
  const last = found[request.limit - 1];
  return { ids: found.map(({ id }) => id), cursor: last === undefined ? undefined : cursorAfter(last) };
}

/** Reads one page with scores, for a caller that may stop within it. */
export async function readScoredPage(engine: Engine, request: IdPageRequest): Promise<Place[]> {
  const { cursor, limit } = request;
  return cursor === undefined
    ? await places(engine, request, 0, limit)
    : await placesAfter(engine, request, parseCursor(cursor));
}

/** Returns the cursor that resumes after a member. */
export function cursorAfter({ score, id }: Place): string {
  return `${score}:${id}`;
}

function parseCursor(cursor: unknown): Place {
  const [, score, id] = typeof cursor === "string" ? (CURSOR.exec(cursor) ?? []) : [];
  if (score !== undefined && id !== undefined) return { score: Number(score), id };
  throw new EchoMQError(
    "invalid_option",
    `${quote(cursor)} is not a valid cursor: pass the cursor of the previous page`,
    {
      details: { option: "cursor", value: cursor },
    },
  );
}

/** Reads `count` members starting at a rank, in the requested direction. */
async function places(engine: Engine, request: IdPageRequest, from: number, count: number): Promise<Place[]> {
  const parts = ["ZRANGE", request.key, String(from), String(from + count - 1)];
  if (!request.ascending) parts.push("REV");
  parts.push("WITHSCORES");
  // RESP3 returns pairs, RESP2 a flat list.
  const flat = listOf(await engine.command(parts)).flatMap<Reply>((part) =>
    typeof part === "object" && part !== null ? listOf(part) : [part],
  );
  const found: Place[] = [];
  for (let at = 0; at + 1 < flat.length; at += 2) {
    found.push({ id: bytesReply(flat[at]), score: numberReply(flat[at + 1]) });
  }
  return found;
}

async function placesAfter(engine: Engine, request: IdPageRequest, after: Place): Promise<Place[]> {
  const { limit, ascending } = request;
  const isBehind = (place: Place): boolean => compare(place, after, ascending) > 0;
  for (let search = request.rank === undefined ? 1 : 0; ; search++) {
    const rank = search === 0 ? (request.rank ?? 0) : await rankAfter(engine, request, after);
    // Also read the preceding member, to verify that the rank is still correct.
    const found = await places(engine, request, Math.max(rank - 1, 0), limit + 1);
    const first = found[0];
    const page = found.filter(isBehind).slice(0, limit);
    // A rank hint that is far too low returns only part of the page.
    const isWhole = search > 0 || page.length === limit || found.length <= limit;
    const isRight = isWhole && (rank === 0 || (first !== undefined && !isBehind(first)));
    if (isRight || search === SEARCHES_MAX) return page;
  }
}

/** Counts the members up to and including a position, in the requested direction. */
async function rankAfter(engine: Engine, request: IdPageRequest, after: Place): Promise<number> {
  const { key, ascending } = request;
  const [rank, score] = await Promise.all([
    engine.command([ascending ? "ZRANK" : "ZREVRANK", key, after.id]),
    engine.command(["ZSCORE", key, after.id]),
  ]);
  if (rank !== null && numberReply(score) === after.score) return numberReply(rank) + 1;
  let low = 0;
  let high = numberReply(await engine.command(["ZCARD", key]));
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const [place] = await places(engine, request, middle, 1);
    if (place !== undefined && compare(place, after, ascending) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Negative if `a` comes first in the given direction. IDs are ASCII, so string order equals byte order. */
function compare(a: Place, b: Place, ascending: boolean): number {
  const order = a.score - b.score || (a.id < b.id ? -1 : a.id > b.id ? 1 : 0);
  return ascending ? order : -order;
}
