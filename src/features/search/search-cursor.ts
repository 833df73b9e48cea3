/** The position of a search, and its form as a cursor. */

import type { Bytes } from "../../protocol/bytes.ts";
import { badOption } from "../admin/list-key.ts";
import type { ListedState } from "../command/state-names.ts";
import { isLaneName } from "../doctor/check-job.ts";

/** A sorted set and a position in it. */
export interface Position {
  readonly state: ListedState;
  /** Empty for the state's own set. */
  readonly lane: Bytes;
  /** The cursor within the set. */
  readonly after?: string | undefined;
}

/** Encodes a position. */
export function formatCursor({ state, lane, after = "" }: Position): string {
  return `${state}{${encodeURIComponent(lane)}}${after}`;
}

/** Decodes a cursor of a search over `states`. Throws `invalid_option`. */
export function parseCursor(cursor: string, states: readonly ListedState[]): Position {
  const [, word, escaped = "", after] = /^(\w+)\{([^{}]*)\}(.+)?$/s.exec(cursor) ?? [];
  const state = states.find((each) => each === word);
  try {
    const lane = decodeURIComponent(escaped);
    if (state !== undefined && (lane === "" || isLaneName(lane))) return { state, lane, after };
  } catch {
    // Reported below.
  }
  throw badOption("cursor", cursor, "is not valid: pass the previous page's cursor with the same filter");
}
