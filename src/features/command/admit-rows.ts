/**
 * Encodes `ADMIT` arguments as (shape, count, job…) runs and parses the reply (spec/job/admit.json).
 *
 * Adjacent jobs with the same shape share a run. Order is preserved because the reply refers to positions.
 */

import type { Reply } from "../../core/engine/engine.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import type { EchoMQError } from "../../protocol/errors.ts";
import { backlogFull } from "./backlog-full.ts";
import { bytesReply, listOf, numberReply, unexpected } from "./command-reply.ts";

/** One `ADMIT` job, encoded as byte strings. */
export interface AdmitBytesRow {
  readonly id: Bytes;
  readonly payload: Bytes;
  /** The letters of the values, in the order `n p g o a i d m t w j k l x c f e r q u`. */
  readonly shape: Bytes;
  /** One value per shape letter. */
  readonly values: readonly Bytes[];
}

/**
 * The outcome for one job.
 *
 * - `added`: a new job was stored.
 * - `duplicate`: its ID, or job `id` with its alias, already exists in `state`.
 * - `deduplicated`: job `id` holds its deduplication ID.
 * - `replaced`: waiting job `id` received its values. With `state`, finished job `id` was deleted and a new one stored.
 */
export type AdmitOutcome =
  | { readonly outcome: "added"; readonly state?: never; readonly id?: never }
  | { readonly outcome: "duplicate"; readonly state: string; readonly id?: string }
  | { readonly outcome: "deduplicated"; readonly id: string; readonly state?: never }
  | { readonly outcome: "replaced"; readonly id: string; readonly state?: string };

/** Shared, to avoid an allocation per job. */
const ADDED: AdmitOutcome = Object.freeze({ outcome: "added" });

/** Encodes jobs as `ADMIT` arguments. */
export function admitArguments(rows: readonly AdmitBytesRow[]): Bytes[] {
  const args: Bytes[] = [];
  for (let from = 0; from < rows.length; ) {
    const shape = rows[from]?.shape ?? "";
    let to = from + 1;
    while (rows[to]?.shape === shape) to++;
    args.push(shape, String(to - from));
    for (; from < to; from++) pushRow(args, rows[from]);
  }
  return args;
}

function pushRow(args: Bytes[], row: AdmitBytesRow | undefined): void {
  if (row === undefined) return;
  args.push(row.id, row.payload);
  for (const value of row.values) args.push(value);
}

/** The first item of the verdict for a job that a backlog cap rejects. */
const BACKLOG_FULL = 5;

/** Returns the errors of the jobs that a backlog cap rejected, by position; `undefined` if there are none. */
export function admitRejections(
  reply: Reply,
  queue: string,
  rows: readonly AdmitBytesRow[],
): Map<number, EchoMQError> | undefined {
  const exceptions = listOf(reply);
  let rejections: Map<number, EchoMQError> | undefined;
  for (let at = 0; at < exceptions.length; at += 2) {
    const [code, scope] = listOf(exceptions[at + 1] ?? null);
    if (code !== BACKLOG_FULL) continue;
    const position = numberReply(exceptions[at]);
    const row = rows[position];
    const lane = scope === "lane" ? row?.values[row.shape.indexOf("g")] : undefined;
    rejections ??= new Map();
    rejections.set(position, backlogFull(queue, lane === undefined ? undefined : textOf(lane)));
  }
  return rejections;
}

/** Parses the outcomes of `count` jobs. It skips those of {@link admitRejections}. */
export function admitOutcomes(reply: Reply, count: number): AdmitOutcome[] {
  const outcomes = new Array<AdmitOutcome>(count).fill(ADDED);
  const exceptions = listOf(reply);
  for (let at = 0; at < exceptions.length; at += 2) {
    const position = numberReply(exceptions[at]);
    const verdict = listOf(exceptions[at + 1] ?? null);
    if (verdict[0] === BACKLOG_FULL) continue;
    const outcome = outcomeOf(verdict);
    if (position >= count || outcome === undefined) throw unexpected(reply);
    outcomes[position] = outcome;
  }
  return outcomes;
}

/** Parses one outcome; `undefined` if it is unknown. */
function outcomeOf(verdict: readonly Reply[]): AdmitOutcome | undefined {
  const first = bytesReply(verdict[1]);
  switch (numberReply(verdict[0])) {
    case 0:
      return { outcome: "duplicate", state: first };
    case 1:
      return { outcome: "duplicate", id: first, state: bytesReply(verdict[2]) };
    case 2:
      return { outcome: "deduplicated", id: first };
    case 3:
      return { outcome: "replaced", id: first };
    case 4:
      return { outcome: "replaced", id: first, state: bytesReply(verdict[2]) };
    default:
      return undefined;
  }
}

/** Adds a job's lane, if any, to `lanes`, and returns their number. */
export function countLane(lanes: Set<string>, row: Pick<AdmitBytesRow, "shape" | "values"> | undefined): number {
  const at = row?.shape.indexOf("g") ?? -1;
  return at < 0 ? lanes.size : lanes.add(row?.values[at] ?? "").size;
}
