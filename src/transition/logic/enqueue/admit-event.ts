/**
 * Emits events for the jobs that `ADMIT` adds or deduplicates, after planning and before the first write.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  ADMIT_ALIAS_HELD,
  ADMIT_DEDUPLICATED,
  ADMIT_LETTER_DEDUP,
  ADMIT_REPLACED_WAITING,
} from "../../spec-names.generated.ts";
import { emitEvent, emitRemoved, eventField, LIVE_ONLY, publishEvent } from "../../store/events/events.ts";
import { orEmpty, readField } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { type Admission, isWaiting, type Named, offsetOf, stateOf } from "./admission.ts";
import { type Run, valueOf } from "./run.ts";

/**
 * Emits the event for adding the row at `at`.
 *
 * @cold
 */
export function emitAdded(s: Server, base: Bytes, run: Run, args: Bytes[], at: number, id: Bytes, state: Bytes): void {
  const name = valueOf(args, at, run.name);
  const alias = valueOf(args, at, run.alias);
  const more = ["state", state, "name", name, "lane", valueOf(args, at, run.lane), "alias", alias];
  emitEvent(s, base, "added", id, more);
}

/** The event name for a row that added no job; empty for a duplicate ID, which emits nothing. */
function wordOf(code: Bytes | number): Bytes {
  if (code === ADMIT_ALIAS_HELD) return "jobId";
  if (code === ADMIT_DEDUPLICATED) return "held";
  return code === ADMIT_REPLACED_WAITING ? "replaced" : "";
}

/** The final alias of the job that substitutes for a row. `known` has the jobs written by this call. */
function holderAlias(s: Server, base: Bytes, known: Record<string, Bytes>, id: Bytes): Bytes {
  const planned = known[`s:${id}`];
  if (planned !== undefined) return planned;
  return orEmpty(readField(s, jobKey(base, id), "alias"));
}

/**
 * Emits events for deduplicated and replacing rows. Exceptions are sorted by position.
 *
 * @cold
 */
function emitDeduplicated(s: Server, admission: Admission, named: Named, args: Bytes[]): void {
  const known: Record<string, Bytes> = {};
  for (const entry of named.entries) known[`s:${entry.id}`] = entry.alias;
  const exceptions = admission.exceptions;
  const stop = args.length;
  let next = 0;
  let at = 0;
  let position = 0;
  while (at < stop) {
    const shape = args[at];
    const count = s.num(args[at + 1]);
    const width = 2 + shape.length;
    while (next < exceptions.length && (exceptions[next] as number) < position + count) {
      const row = at + 2 + ((exceptions[next] as number) - position) * width;
      const verdict = exceptions[next + 1] as (Bytes | number)[];
      const how = wordOf(verdict[0]);
      const dedup =
        offsetOf(shape, ADMIT_LETTER_DEDUP) > 0 && verdict[0] !== ADMIT_ALIAS_HELD
          ? args[row + offsetOf(shape, ADMIT_LETTER_DEDUP)]
          : "";
      if (how !== "") {
        const holder = verdict[1] as Bytes;
        const alias = holderAlias(s, admission.base, known, holder);
        const more = ["how", how, "refused", args[row], "dedup", dedup, "alias", alias];
        emitEvent(s, admission.base, "deduplicated", holder, more);
      }
      next += 2;
    }
    position += count;
    at += 2 + count * width;
  }
}

/** Emits all events of one add. */
export function emitAddEvents(s: Server, admission: Admission, args: Bytes[]): void {
  const base = admission.base;
  for (const run of admission.runs) {
    for (const at of run.fresh) {
      const state = stateOf(admission, args[at]);
      if (admission.audience > LIVE_ONLY) {
        const name = run.name > 0 ? eventField(s, "name", args[at + run.name]) : "";
        const lane = run.lane > 0 ? eventField(s, "lane", args[at + run.lane]) : "";
        const alias = run.alias > 0 ? eventField(s, "alias", args[at + run.alias]) : "";
        publishEvent(s, base, "added", args[at], `,"state":"${state}"${name}${lane}${alias}`);
      } else emitAdded(s, base, run, args, at, args[at], state);
    }
  }
  if (admission.named !== false) emitNamedEvents(s, admission, admission.named, args);
}

/** @cold */
function emitNamedEvents(s: Server, admission: Admission, named: Named, args: Bytes[]): void {
  const base = admission.base;
  for (const old of named.deleted) if (isWaiting(old.state)) emitRemoved(s, base, old.id, old.dedup, old.state);
  for (const entry of named.entries) {
    if (entry.stored.length === 0) emitAdded(s, base, entry.run, args, entry.at, entry.id, entry.state);
  }
  if (admission.exceptions.length > 0) emitDeduplicated(s, admission, named, args);
}
