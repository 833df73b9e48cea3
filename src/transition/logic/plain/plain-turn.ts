/**
 * The fast path of `TURN`, for plain jobs on a queue without lanes, limits or settings.
 *
 * Most calls complete one job and claim one. In Lua, the general path spends more on its own bookkeeping than on such
 * a call's commands. This path reads everything first and gives up before its first write if anything is unusual, so
 * it never changes a result (test/unit/transition/fast-path.prop.test.ts).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server, TransitionReply } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";
import { unpackLeases } from "../claim/lease-encoding.ts";
import { PREFETCH_DENIED, PREFETCH_GRANTED } from "../claim/prefetch.ts";
import { push } from "../claim/wake.ts";
import { LIVE_ONLY, NO_AUDIENCE, readAudience } from "../event/event.ts";
import { leasePlain, readPlain } from "./plain-claim.ts";
import { completePlain } from "./plain-complete.ts";

/** Maximum claims, and completions, that fit in one command. */
const JOBS_MAX = 200;

/** From this many leases, claims in one of every `UNPACK_MS` milliseconds convert the set. Asking would cost more. */
const UNPACK_MIN = 24;
const UNPACK_MS = 61;

/** Arguments of a `p` run. */
const PREFETCH_WIDTH = 4;

/** Returns the position of the first completion, or -1 unless the runs are `[t] [c | r] p`, with `p` at `past`. */
function firstCompletion(s: Server, args: Bytes[], past: number): number {
  if (past < 3 || args[past] !== "p") return -1;
  const at = args[3] === "t" && args[9] === "0" ? 10 : 3;
  if (at === past) return past;
  const op = args[at];
  if (op !== "c" && op !== "r") return -1;
  const count = s.num(args[at + 1]);
  return count <= JOBS_MAX && at + 2 + count * (op === "r" ? 3 : 2) === past ? at + 2 : -1;
}

/**
 * Returns the ms until the first scheduled job is due, or 0 if one is due or none is scheduled.
 *
 * @cold
 */
function untilDue(s: Server, schedule: Bytes): number {
  const head = s.call("ZRANGE", schedule, 0, 0, "WITHSCORES");
  return head.length === 0 ? 0 : Math.max(s.now(), Math.min(s.num(head[1]), NUMBER_MAX)) - s.now();
}

/** Runs a validated `TURN` and returns its reply, or `false` without any effect if it needs the general path. */
export function plainTurn(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply[] | false {
  const past = args.length - PREFETCH_WIDTH;
  const first = firstCompletion(s, args, past);
  if (first < 0) return false;
  const call = s.call;
  const base = keys[4];
  const found = call(
    "EXISTS",
    `${base}meta`,
    `${base}ring`,
    `${base}tokens`,
    `${base}rest`,
    `${base}rate`,
    `${base}ttl`,
    `${base}gactive`,
    `${base}listeners`,
    keys[2],
  );
  const level = found === 0 ? NO_AUDIENCE : readAudience(s, base);
  const hasAudience = level !== NO_AUDIENCE;
  const others = hasAudience ? found - 1 : found;
  const due = others === 1 ? untilDue(s, keys[2]) : -1;
  const want = s.num(args[2]);
  const room = hasAudience || args[past + 2] === "0" ? want : want + s.num(args[past + 2]);
  if (others > 1 || due === 0 || room > JOBS_MAX) return false;
  // One ID more than needed shows whether work remains.
  const waiting = call("ZRANGE", keys[0], 0, room);
  const jobs = waiting.length === 0 || room === 0 ? [] : readPlain(s, keys, waiting, want, room);
  if (jobs === false) return false;
  const active = call("ZCARD", keys[1]);
  if (first < past && !completePlain(s, keys, args, first, past, hasAudience ? level + LIVE_ONLY : NO_AUDIENCE))
    return false;
  const remains = waiting.length > room;
  if (jobs.length > 0) leasePlain(s, keys, args, jobs, want, hasAudience, remains);
  if (jobs.length > 0 && active >= UNPACK_MIN && Math.floor(s.now() / UNPACK_MS) * UNPACK_MS === s.now()) {
    unpackLeases(s, keys[1]);
  }
  if (remains) push(s, keys[3]);
  return [[], due, 0, jobs, -1, hasAudience ? PREFETCH_DENIED : PREFETCH_GRANTED];
}
