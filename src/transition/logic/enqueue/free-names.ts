/**
 * The shortcut for a bulk add whose deduplication IDs and aliases are all free, which is the usual case. No row then
 * meets another job, so the rows are added like unnamed ones, without the planning in dedup-rows.ts. It saves 30% of
 * the server's instructions for jobs with a custom ID.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { areDistinct } from "../../store/bulk.ts";
import { areNamesFree, assignName } from "../../store/names.ts";
import type { Run } from "./run.ts";

/**
 * Whether the shortcut applies to a named run, which must be the call's only one. Its rows start at `first`.
 *
 * @cold
 */
export function hasFreeNames(s: Server, base: Bytes, run: Run, args: Bytes[], first: number): boolean {
  // Modes, lifetimes, lane limits and receipts all need the planning.
  if (run.otherValues > 0) return false;
  const names: Bytes[] = [];
  const width = 2 + run.shape.length;
  const stop = args.length;
  for (let at = first; at < stop; at += width) {
    if (run.dedup > 0) names[names.length] = args[at + run.dedup];
    if (run.alias > 0) names[names.length] = args[at + run.alias];
  }
  return areDistinct(names) && areNamesFree(s, base, names);
}

/** Appends the hash fields for the names of the row at `at`. */
export function addNameFields(fields: Bytes[], run: Run, args: Bytes[], at: number): void {
  const size = fields.length;
  // A job with an alias needs this field, even if empty, because finishing a job checks only this one.
  fields[size] = "dedup";
  fields[size + 1] = run.dedup > 0 ? args[at + run.dedup] : "";
  if (run.alias > 0) {
    fields[size + 2] = "alias";
    fields[size + 3] = args[at + run.alias];
  }
}

/** Points the names of a run's new rows at their jobs. @cold */
export function assignFreeNames(s: Server, base: Bytes, run: Run, args: Bytes[]): void {
  for (const at of run.fresh) {
    if (run.dedup > 0) assignName(s, base, args[at + run.dedup], args[at]);
    if (run.alias > 0) assignName(s, base, args[at + run.alias], args[at]);
  }
}
