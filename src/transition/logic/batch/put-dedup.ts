/** The `dedup` step of `PUT`. Its flags are `r` replace, `e` extend, `s` reschedule and `f` follow an active holder. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { deduplicationKey, deduplicationNoteKey, jobKey } from "../../store/keys.ts";
import { dueIn, NUMBER_MAX } from "../bound.ts";
import { setCount } from "../row.ts";
import { type Batch, logChange, orEmpty, refOf } from "./batch.ts";
import { discardJob } from "./dependencies.ts";
import { moveJob } from "./move-job.ts";

export interface DedupRule {
  readonly name: Bytes;
  readonly flags: Bytes;
  readonly ttl: number;
  /** Set to the active job after which the new one is to run. */
  leader: Bytes;
}

/** A timed key can outlive its job, so a second key remembers the job's reference. */
function holdDedup(s: Server, base: Bytes, name: Bytes, id: Bytes, ref: Bytes, ms: number): void {
  if (ms > 0) {
    s.call("SET", deduplicationKey(base, name), id, "PXAT", dueIn(s, ms));
    s.call("SET", deduplicationNoteKey(base, name), `${id}${ref}`, "PXAT", dueIn(s, ms));
  } else s.call("SET", deduplicationKey(base, name), id);
}

/** Returns the reference of the job that deduplicates the new one, or an empty string. `at` is the `add` step. @cold */
export function applyDedup(s: Server, batch: Batch, rule: DedupRule, ref: Bytes, args: Bytes[], at: number): Bytes {
  const call = s.call;
  const base = batch.base;
  const key = deduplicationKey(base, rule.name);
  const holder = orEmpty(call("GET", key));
  const row = jobKey(base, holder);
  const state = call("HGET", row, "state");
  const left = call("PTTL", key);
  if (holder === "" || (state === false && left < 0)) {
    holdDedup(s, base, rule.name, args[at + 1], ref, rule.ttl);
    return "";
  }
  const noted = orEmpty(call("GET", deduplicationNoteKey(base, rule.name)));
  const held = noted.slice(0, 14) === holder ? noted.slice(14) : refOf(s, base, holder);
  const replaces = rule.flags.indexOf("r") >= 0;
  const renews = rule.flags.indexOf("e") >= 0 && rule.ttl > 0;
  if (replaces && state === "scheduled") {
    discardJob(s, batch, holder, "logged");
    logChange(batch, "deduplicated", ref, held, rule.name);
    holdDedup(
      s,
      base,
      rule.name,
      args[at + 1],
      ref,
      renews || rule.ttl === 0 || left < 0 ? rule.ttl : Math.max(1, left),
    );
    return "";
  }
  if (state === "active" && rule.flags.indexOf("f") >= 0) {
    const former = call("HGET", row, "next");
    if (former !== false) discardJob(s, batch, former, "quiet");
    call("HSET", row, "next", args[at + 1], "dedup", rule.name);
    call("SET", key, holder);
    rule.leader = holder;
  } else if (replaces) return held;
  if (renews) holdDedup(s, base, rule.name, holder, held, rule.ttl);
  logChange(batch, "deduplicated", held, ref, rule.name);
  if (state === "scheduled" && rule.flags.indexOf("s") >= 0) {
    setCount(s, row, "delay", s.num(args[at + 8]));
    moveJob(s, batch, holder, "scheduled", Math.min(s.num(args[at + 7]) + s.num(args[at + 8]), NUMBER_MAX));
  }
  return held;
}
