/** The cursor of a search that includes history. history-search.ts explains its parts. */

import { badOption } from "../admin/list-key.ts";

/** Where a search is. */
export interface SearchPosition {
  readonly part: "unfinished" | "recorded" | "unrecorded";
  /** The cursor within that part. */
  readonly at: string | undefined;
  /** The number of the newest ending that it lists. 0 in the first part. */
  readonly upTo: number;
  /** The jobs that it has listed as unfinished, and must not list again. */
  readonly listed: ReadonlySet<string>;
  /** Whether `listed` lacks some, because a cursor had no room for them. */
  readonly isPartial: boolean;
}

/** A cursor names this many jobs at most, which keeps it under 4 KiB, and so within the usual limit of a URL. */
const LISTED_MAX = 300;

const ID_PREFIX = "JOB";
const CURSOR = /^(unfinished|recorded|unrecorded)\.(\d{1,16})\.((?:[\dA-Za-z]{11})*)(\+?)\.(.+)?$/s;

export function formatPosition({ part, at = "", upTo, listed, isPartial }: SearchPosition): string {
  const ids = [...listed].slice(0, LISTED_MAX).map((id) => id.slice(ID_PREFIX.length));
  return `${part}.${upTo}.${ids.join("")}${isPartial || listed.size > LISTED_MAX ? "+" : ""}.${at}`;
}

/** Throws `invalid_option`. */
export function parsePosition(cursor: string): SearchPosition {
  const [, part, upTo, ids = "", mark, at] = CURSOR.exec(cursor) ?? [];
  if (part === undefined || (part === "recorded" && !/^\d{0,16}$/.test(at ?? "")))
    throw badOption("cursor", cursor, "is not valid: pass the previous page's cursor with the same filter");
  const listed = new Set(ids.match(/.{11}/g)?.map((id) => ID_PREFIX + id));
  return { part: part as SearchPosition["part"], at, upTo: Number(upTo), listed, isPartial: mark === "+" };
}
