/** The `take` steps of `CYCLE`: claims one job for each token. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server, TransitionReply } from "../../server.ts";
import { dueIn, NUMBER_MAX } from "../bound.ts";
import { type Claim, startClaim, writeLeases } from "../claim/claim.ts";
import { unpackLeases } from "../claim/lease-encoding.ts";
import { push } from "../claim/wake.ts";
import { claimRound } from "../lane/round-robin.ts";
import { endRests, restAfter } from "../rate-limit/lane-cooldown.ts";
import { readGate, spend } from "../rate-limit/limit.ts";
import { type Batch, logChange, publishByRef, wholeOr } from "./batch.ts";
import { promoteByCaller } from "./move-job.ts";

const FRESH_BYTES_MAX = 1048576;

/** Claims per call from which {@link unpackLeases} pays off. */
const UNPACK_MIN = 16;

export interface Taking {
  readonly tokens: Bytes[];
  /** For each job: ID, reference, payload, name, opts, and a list of further fields and values or an empty string. */
  jobs: TransitionReply[];
  /** How long a rate limit lasts, in ms. */
  limitedMs: number;
  /** The next poll time on the caller's clock, or 0. */
  nextAt: number;
}

function firstDue(s: Server, base: Bytes): number {
  const head = s.call("ZRANGE", `${base}schedule`, 0, 0, "WITHSCORES");
  return head.length === 0 ? NUMBER_MAX : Math.min(s.num(head[1]), NUMBER_MAX);
}

function gatherFields(into: Bytes[], names: Bytes[], values: (Bytes | false)[], from: number): void {
  const stop = names.length;
  for (let i = from; i < stop; i += 1) {
    const value = values[i];
    if (value !== false) {
      into[into.length] = names[i];
      into[into.length] = value;
    }
  }
}

/** Hands each claimed job to its token. Returns how many count against the caller's rate limit. */
function assignTokens(s: Server, batch: Batch, taking: Taking, claim: Claim, args: Bytes[]): number {
  const call = s.call;
  const jobs = taking.jobs;
  const usual: Bytes[] = ["alias", "doomed", "priority", "progress", "parent_info", "delay"];
  const history: Bytes[] = ["attempts", "stalled", "deferred", "starts_from", "last_error", "stacktrace"];
  const stop = claim.taken;
  let charged = 0;
  for (let i = 0; i < stop; i += 1) {
    const id = claim.jobs[i * 8] as Bytes;
    const row = `${batch.base}job:${id}`;
    const fields = call("HMGET", row, ...usual);
    const ref = fields[0] === false ? id : fields[0];
    const more: Bytes[] = [];
    gatherFields(more, usual, fields, 1);
    if (claim.jobs[i * 8 + 1] !== 1) gatherFields(more, history, call("HMGET", row, ...history), 0);
    if (fields[1] === false) charged += 1;
    call("HSET", row, "owner", taking.tokens[i], "started_at", args[0], "worker", args[1]);
    logChange(batch, "active", ref, "pending", "");
    if (batch.audience > 0)
      publishByRef(s, batch, "active", id, ref, ["name", claim.jobs[i * 8 + 3] as Bytes, "worker", args[1]]);
    jobs[i * 6] = id;
    jobs[i * 6 + 1] = ref;
    jobs[i * 6 + 2] = claim.jobs[i * 8 + 2] as Bytes;
    jobs[i * 6 + 3] = claim.jobs[i * 8 + 3] as Bytes;
    jobs[i * 6 + 4] = claim.jobs[i * 8 + 4] as Bytes;
    if (more.length > 0) jobs[i * 6 + 5] = more;
    else jobs[i * 6 + 5] = "";
  }
  return charged;
}

/** Claims with lanes, limits and delayed jobs. The queue's rate limit takes precedence over the caller's. @cold */
function takeAny(s: Server, batch: Batch, taking: Taking, args: Bytes[]): void {
  const call = s.call;
  const base = batch.base;
  const limiter = `${base}limiter`;
  promoteByCaller(s, batch);
  let due = firstDue(s, base);
  const settings = call("HMGET", `${base}meta`, "max", "paused", "concurrency");
  const max = wholeOr(s, settings[0], s.num(args[3]));
  const used = max > 0 && call("PTTL", limiter) > 0 ? wholeOr(s, call("GET", limiter), 0) : 0;
  const want = max > 0 ? Math.max(0, Math.min(taking.tokens.length, max - used)) : taking.tokens.length;
  const claim = startClaim(base, `${base}active`, "-", s.num(args[2]));
  claim.tokens = call("ZCARD", `${base}tokens`);
  claim.timed = call("ZCARD", `${base}ttl`);
  claim.takesDoomed = true;
  endRests(s, base);
  const gate = readGate(s, base, want);
  claim.gate = gate;
  if (gate.room > 0) claimRound(s, claim, gate.room);
  if (gate.rate !== false && gate.rate.spent + gate.rate.lacks > 0) spend(s, base, gate, gate.rate);
  const charged = assignTokens(s, batch, taking, claim, args);
  if (max > 0 && settings[0] === false && charged > 0) {
    call(
      "SET",
      limiter,
      used + charged,
      "PXAT",
      dueIn(s, Math.max(1, used > 0 ? call("PTTL", limiter) : s.num(args[4]))),
    );
  }
  if (max > 0 && used + charged >= max) taking.limitedMs = Math.max(0, call("PTTL", limiter));
  const rests = gate.limited ? restAfter(s, base, gate.rested) : -1;
  if (rests >= 0) due = Math.min(due, batch.now + rests);
  if (due < NUMBER_MAX) taking.nextAt = due;
}

/** @cold */
function readOptional(s: Server, row: Bytes): Bytes[] {
  const names: Bytes[] = ["group", "doomed", "priority", "progress", "parent_info", "delay"];
  const more: Bytes[] = [];
  gatherFields(more, names, s.call("HMGET", row, ...names), 0);
  return more;
}

/**
 * Claims jobs on their first attempt. Returns false, unchanged, if it meets others.
 */
function takeFresh(s: Server, batch: Batch, taking: Taking, args: Bytes[]): boolean {
  const call = s.call;
  const base = batch.base;
  const jobs: TransitionReply[] = [];
  const ids = call("ZRANGE", `${base}pending`, "0", taking.tokens.length - 1);
  const stop = ids.length;
  if (stop === 0) return true;
  const rows: Bytes[] = [];
  const none: Bytes[] = [];
  let bytes = 0;
  for (let i = 0; i < stop; i += 1) {
    const row = `${base}job:${ids[i]}`;
    const fields = call("HMGET", row, "state", "attempts", "alias", "payload", "name", "opts", "dedup");
    const ref = fields[2];
    const payload = fields[3];
    const name = fields[4];
    const opts = fields[5];
    if (fields[0] !== "pending" || fields[1] !== "0" || fields[6] === false || bytes > FRESH_BYTES_MAX) return false;
    if (ref === false || payload === false || name === false || opts === false) return false;
    // Counting the fields is cheaper than looking for each one that is usually absent.
    const more = call("HLEN", row) === 7 ? none : readOptional(s, row);
    if (more.length > 0 && more[0] === "group") return false;
    bytes += payload.length;
    rows[i] = row;
    jobs[i * 6] = ids[i];
    jobs[i * 6 + 1] = ref;
    jobs[i * 6 + 2] = payload;
    jobs[i * 6 + 3] = name;
    jobs[i * 6 + 4] = opts;
    if (more.length > 0) jobs[i * 6 + 5] = more;
    else jobs[i * 6 + 5] = "";
  }
  call("ZREMRANGEBYRANK", `${base}pending`, "0", stop - 1);
  if (stop >= UNPACK_MIN) unpackLeases(s, `${base}active`);
  writeLeases(s, `${base}active`, ids, s.num(args[2]));
  for (let i = 0; i < stop; i += 1) {
    const ref = jobs[i * 6 + 1] as Bytes;
    const token = taking.tokens[i];
    if (args[1] === "")
      call("HSET", rows[i], "state", "active", "attempts", "1", "owner", token, "started_at", args[0]);
    else
      call(
        "HSET",
        rows[i],
        "state",
        "active",
        "attempts",
        "1",
        "owner",
        token,
        "started_at",
        args[0],
        "worker",
        args[1],
      );
    logChange(batch, "active", ref, "pending", "");
    if (batch.audience > 0)
      publishByRef(s, batch, "active", ids[i], ref, ["name", jobs[i * 6 + 3] as Bytes, "worker", args[1]]);
  }
  taking.jobs = jobs;
  return true;
}

/** `args` are those of `CYCLE`. */
export function takeJobs(s: Server, batch: Batch, taking: Taking, args: Bytes[]): void {
  const base = batch.base;
  const due = firstDue(s, base);
  s.call("ZCARD", `${base}active`);
  const settings = s.call("HMGET", `${base}meta`, "max", "paused", "concurrency");
  const isFree = args[3] === "0" && settings[0] === false && settings[1] === false && settings[2] === false;
  const isSimple =
    isFree &&
    due > batch.now &&
    s.call("EXISTS", `${base}ring`, `${base}rest`, `${base}rate`, `${base}tokens`, `${base}ttl`) === 0;
  if (!isSimple || !takeFresh(s, batch, taking, args)) takeAny(s, batch, taking, args);
  else if (due < NUMBER_MAX) taking.nextAt = due;
  // This worker may be busy by then, so wake an idle one to set a timer too.
  if (taking.nextAt > 0 && taking.jobs.length > 0) push(s, `${base}wake`);
}
