/**
 * `LINEJOIN`: adds a job that a named limiter has refused to the queue's line for it.
 *
 * The worker first delays or suspends the job in the usual way. If it fails in between, the job asks again after that
 * delay.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import { checkLinejoin } from "../check/limiter/linejoin.generated.ts";
import { layout } from "../layout.ts";
import { laneWeight } from "../logic/lane/serve-lane.ts";
import { LINEJOIN_ARG, LINEJOIN_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { orEmpty, readFields, replaceField, writeField } from "../store/jobs/job.ts";
import { replaceTtl, typeCheckTtls } from "../store/jobs/ttl.ts";
import { indexLimited, typeCheckAway } from "../store/lanes/away-jobs.ts";
import { keepsLane } from "../store/lanes/lane-hold.ts";
import {
  dueTimeOfWait,
  enterLine,
  type LimiterWait,
  moveLaneForward,
  offeringLine,
  planCheck,
  refundLaneTurn,
  TURN_STEP,
  typeCheckLine,
  writeLimiterWait,
} from "../store/limits/lines.ts";
import { parseWords } from "../store/limits/words.ts";
import { readDueTime, scheduleJob } from "../store/states/schedule.ts";
import { hasStarted } from "../store/steps/journal.ts";

/** The job's fields. */
const JOB = layout(["attempts", "state", "group", "steps", "cancel", "claim_expires", "limiter_wait", "limiter_since"]);

/** A job in a line asks again after this long, in case no worker that knows of lines is left. */
const FALLBACK_MS = 3600000;

/** How many jobs that leave for another line share a turn. If they used none, they could hold up the other lanes. */
const LEAVERS_PER_TURN = 32;

/** Gives a lane back the turn in which its job got no permit: started work took it, or another limiter refused. */
function returnTurn(s: Server, base: Bytes, lane: Bytes, offering: Bytes | false, joined: Bytes): void {
  if (offering === joined) moveLaneForward(s, base, joined, lane);
  else if (offering !== false) {
    const turn = Math.ceil(TURN_STEP / (lane === "" ? 1 : laneWeight(s, base, lane)));
    refundLaneTurn(s, base, offering, lane, turn - Math.ceil(turn / LEAVERS_PER_TURN));
  }
}

/** Returns the time in a field that holds a token and a time, if it has this token. */
function timeOfToken(s: Server, field: Bytes | false, token: number): Bytes | false {
  const words = parseWords(s, field, 1);
  return words !== false && words.numbers[0] === token && s.int(words.tail, 0, NUMBER_MAX) ? words.tail : false;
}

/** Restores the TTL that the claim with this token ended. */
function restoreTtl(s: Server, base: Bytes, id: Bytes, token: number, claimed: Bytes | false): void {
  const expiresAt = timeOfToken(s, claimed, token);
  if (expiresAt !== false) replaceTtl(s, base, id, expiresAt);
}

/**
 * Returns when a job began to wait for a permit that it still lacks. A job that asks again every hour would otherwise
 * never seem to have waited for longer. Most waits began an hour before their due time, which needs no field.
 */
function waitStart(s: Server, job: (Bytes | false)[], token: number): number {
  // A workflow joins several lines after one run, so the field may have its token already.
  for (const run of [token, token - 1]) {
    const stored = timeOfToken(s, job[JOB.limiter_since], run);
    if (stored !== false) return s.num(stored);
  }
  const dueAt = dueTimeOfWait(s, job[JOB.limiter_wait], token - 1);
  return dueAt < FALLBACK_MS ? s.now() : dueAt - FALLBACK_MS;
}

/** Keys: row, base. Arguments: id, token, line, limiter, level, cost, latest, mode. Returns 1 if the job joined. */
export function linejoin(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLinejoin(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[LINEJOIN_KEY.base];
  const id = args[LINEJOIN_ARG.id];
  const job = readFields(s, keys[LINEJOIN_KEY.row], JOB.all);
  const lane = job[JOB.group];
  if (
    job[JOB.attempts] !== args[LINEJOIN_ARG.token] ||
    (job[JOB.state] !== "scheduled" && job[JOB.state] !== "pending")
  )
    return 0;
  const isScheduled = job[JOB.state] === "scheduled" && readDueTime(s, base, id) !== false;
  const hasSteps = hasStarted(job[JOB.steps]);
  typeCheckLine(s, base, args[LINEJOIN_ARG.line]);
  typeCheckTtls(s, base);
  // A job that blocks its lane counts as active there, and does not leave `away` when it returns.
  const isInBacklog = !keepsLane(s, base, id, lane);
  if (lane !== false) typeCheckAway(s, base, lane);
  replaceField(s, keys[LINEJOIN_KEY.row], "limiter", `${args[LINEJOIN_ARG.token]} ${args[LINEJOIN_ARG.limiter]}`);
  if (!isScheduled || (job[JOB.cancel] !== false && !hasSteps)) return 0;
  const wait: LimiterWait = {
    waitToken: s.num(args[LINEJOIN_ARG.token]),
    isOffered: false,
    waitLevel: s.num(args[LINEJOIN_ARG.level]),
    waitCost: s.num(args[LINEJOIN_ARG.cost]),
    waitDue: Math.min(s.num(args[LINEJOIN_ARG.latest]), s.now() + FALLBACK_MS),
    line: args[LINEJOIN_ARG.line],
  };
  writeLimiterWait(s, base, id, wait);
  const mode = args.length > LINEJOIN_ARG.mode ? args[LINEJOIN_ARG.mode] : "";
  const since = mode === "served" ? s.now() : waitStart(s, job, wait.waitToken);
  if (since !== wait.waitDue - FALLBACK_MS)
    writeField(s, keys[LINEJOIN_KEY.row], "limiter_since", `${s.text(wait.waitToken)} ${s.text(since)}`);
  if (mode === "aside") return 0;
  enterLine(s, base, id, orEmpty(lane), wait);
  if (wait.waitLevel === 0 && mode !== "served")
    returnTurn(s, base, orEmpty(lane), offeringLine(s, job[JOB.limiter_wait], wait), wait.line);
  planCheck(s, base, wait.line, s.now());
  scheduleJob(s, base, id, wait.waitDue);
  if (lane !== false && isInBacklog) indexLimited(s, base, id, lane);
  if (wait.waitLevel === 0 && !hasSteps) restoreTtl(s, base, id, wait.waitToken, job[JOB.claim_expires]);
  return 1;
}
