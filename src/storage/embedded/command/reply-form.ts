/**
 * Describes how an {@link CommandReply} maps to RESP types.
 *
 * Commands return values as Lua scripts see them: scores are strings and maps are flat lists. `encode-reply.ts` uses
 * the form to encode RESP2 or RESP3. `false` becomes a null array for list forms, and otherwise a null bulk string.
 */

import type { Argument } from "../../../transition/server.ts";

export type ReplyForm =
  /** A simple string, such as `OK`. */
  | "status"
  | "bulk"
  | "integer"
  /** A double; a bulk string in RESP2. */
  | "double"
  | ListForm;

export type ListForm =
  | { readonly list: "array"; readonly of: ReplyForm }
  /** A set; an array in RESP2. */
  | { readonly list: "set"; readonly of: ReplyForm }
  /** A fixed-position tuple. With `isBulkNull`, its RESP2 null is a null bulk string. */
  | { readonly list: "tuple"; readonly of: readonly ReplyForm[]; readonly isBulkNull?: true }
  /** Alternating keys and values, as a map; a flat array in RESP2. */
  | { readonly list: "map"; readonly key: ReplyForm; readonly value: ReplyForm }
  /** A map with a form for each named value; a flat array in RESP2. */
  | { readonly list: "record"; readonly of: Readonly<Record<string, ReplyForm>> }
  /** Pairs, as a map; an array of two-element arrays in RESP2. */
  | { readonly list: "entries"; readonly key: ReplyForm; readonly value: ReplyForm }
  /** Alternating values: an array of pairs in RESP3, a flat array in RESP2. */
  | { readonly list: "pairs"; readonly first: ReplyForm; readonly second: ReplyForm };

/** Selects a reply form based on the command's arguments. */
export type ReplyFormOf = (args: readonly Argument[]) => ReplyForm;

export const BULKS: ReplyForm = { list: "array", of: "bulk" };
export const INTEGERS: ReplyForm = { list: "array", of: "integer" };
export const BULK_SET: ReplyForm = { list: "set", of: "bulk" };
export const BULK_MAP: ReplyForm = { list: "map", key: "bulk", value: "bulk" };
export const SCORED: ReplyForm = { list: "pairs", first: "bulk", second: "double" };
/** A cursor and a page of results. */
export const SCAN_STEP: ReplyForm = { list: "tuple", of: ["bulk", BULKS] };
/** Stream entries: an ID with alternating fields and values. */
export const ENTRIES: ReplyForm = { list: "array", of: { list: "tuple", of: ["bulk", BULKS] } };
/** Streams with their entries. */
export const STREAMS: ReplyForm = { list: "entries", key: "bulk", value: ENTRIES };
