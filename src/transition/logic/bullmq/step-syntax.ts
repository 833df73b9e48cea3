/** Validates the steps of `PUT`, `EDIT` and `CYCLE` before any of them runs (docs/protocol/batches.md). */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX, PRIORITY_MAX } from "../../bound.ts";
import { CYCLE_FAIL, PUT_ARG, PUT_BARE_ADD } from "../../positions.generated.ts";
import type { Server } from "../../server.ts";
import { isJobId } from "../../store/jobs/job.ts";
import { badPresence } from "../claim/presence.ts";

const STEPS_MAX = 10000;
const CYCLE_STEPS_MAX = 400;

/** One letter for each argument of a step of `EDIT`, or `?` for an unknown step. */
function editSignature(op: Bytes): Bytes {
  if (op === "job" || op === "state" || op === "owner" || op === "absent" || op === "waits") return "b";
  if (op === "idle" || op === "promote" || op === "seal" || op === "detach" || op === "read" || op === "peek")
    return "";
  if (op === "set") return "fb";
  if (op === "equal" || op === "emit") return "bb";
  if (op === "count") return "cn";
  if (op === "move") return "tn";
  if (op === "priority") return "pt";
  if (op === "log") return "bn";
  if (op === "extend") return "n";
  if (op === "remove" || op === "failure" || op === "reset" || op === "undedup") return "b";
  if (op === "expect") return "jeyb";
  if (op === "signal") return "jbb";
  if (op === "series") return "bbbn";
  return op === "worker" ? "bbbbb" : "?";
}

export function putSignature(op: Bytes): Bytes {
  if (op === "add") return "jebbbpnnt";
  if (op === "dedup") return "ebn";
  return op === "parent" ? "beyb" : editSignature(op);
}

/** The number of arguments of a step of `CYCLE` with its name, or 0 for an unknown step. */
export function cycleWidth(op: Bytes): number {
  if (op === "take") return 2;
  if (op === "done" || op === "keep") return 4;
  return op === "fail" ? 6 : 0;
}

/** The number of arguments of a group that consists of one `add`. */
export const BARE_ADD_WIDTH = 12;

/** Whether the group at `at` only adds a job at the back of the queue. */
export function isBareAdd(args: Bytes[], at: number): boolean {
  const next = at + BARE_ADD_WIDTH;
  if (
    next > args.length ||
    args[at] !== "job" ||
    args[at + PUT_BARE_ADD.reference] !== "" ||
    args[at + PUT_BARE_ADD.add] !== "add"
  )
    return false;
  return args[at + PUT_BARE_ADD.target] === "back" && (next === args.length || args[next] === "job");
}

function wordsFor(kind: Bytes): Bytes {
  if (kind === "t") return " back front scheduled awaiting_children completed dead ";
  if (kind === "y") return " wt fp id co rm ";
  if (kind === "c") return " attempts stalled deferred ";
  return " payload progress result last_error stacktrace doomed delay started_at worker limiter ";
}

function fitsKind(s: Server, kind: Bytes, value: Bytes): boolean {
  if (kind === "n") return value === "0" || s.int(value, 0, NUMBER_MAX);
  if (kind === "p") return value === "0" || s.int(value, 0, PRIORITY_MAX);
  if (kind === "j") return isJobId(value) && s.branded(value);
  if (kind === "e") return value === "" || s.name(value);
  return value.indexOf(" ") < 0 && wordsFor(kind).indexOf(` ${value} `) >= 0;
}

function fitsSignature(s: Server, signature: Bytes, args: Bytes[], at: number): boolean {
  const stop = signature.length;
  if (signature === "?" || at + stop >= args.length) return false;
  for (let i = 0; i < stop; i += 1) {
    const kind = s.char(signature, i);
    if (kind !== "b" && !fitsKind(s, kind, args[at + 1 + i])) return false;
  }
  return true;
}

function badGroups(s: Server, args: Bytes[], from: number, before: number, mayAdd: boolean): Bytes {
  if (from < args.length && args[from] !== "job") return "step";
  let at = from;
  let steps = before;
  while (at < args.length) {
    const signature = mayAdd ? putSignature(args[at]) : editSignature(args[at]);
    if (!fitsSignature(s, signature, args, at)) return "step";
    if (args[at] === "worker" && badPresence(s, args, at + 1, false) !== "") return "step";
    at += 1 + signature.length;
    steps += 1;
  }
  return steps > STEPS_MAX ? "count" : "";
}

/** @cold */
function badPutGroups(s: Server, args: Bytes[], from: number, before: number): Bytes {
  return badGroups(s, args, from, before, true);
}

/** Leading bare adds skip the check by signature, which costs as much as storing a job. */
export function badPut(s: Server, args: Bytes[], from: number): Bytes {
  let at = from;
  let steps = 0;
  let time = args[PUT_ARG.now];
  while (steps < STEPS_MAX && isBareAdd(args, at)) {
    if (!isJobId(args[at + PUT_BARE_ADD.id]) || !s.branded(args[at + PUT_BARE_ADD.id])) return "step";
    if (args[at + PUT_BARE_ADD.alias] !== "" && !s.name(args[at + PUT_BARE_ADD.alias])) return "step";
    if (args[at + PUT_BARE_ADD.priority] !== "0" && !s.int(args[at + PUT_BARE_ADD.priority], 0, PRIORITY_MAX))
      return "step";
    if (args[at + PUT_BARE_ADD.time] !== time && !s.int(args[at + PUT_BARE_ADD.time], 0, NUMBER_MAX)) return "step";
    if (args[at + PUT_BARE_ADD.delay] !== "0" && !s.int(args[at + PUT_BARE_ADD.delay], 0, NUMBER_MAX)) return "step";
    time = args[at + PUT_BARE_ADD.time];
    at += BARE_ADD_WIDTH;
    steps += 2;
  }
  return at < args.length ? badPutGroups(s, args, at, steps) : "";
}

export function badEdit(s: Server, args: Bytes[], from: number): Bytes {
  return badGroups(s, args, from, 0, false);
}

export function badCycle(s: Server, args: Bytes[], from: number): Bytes {
  let at = from;
  let steps = 0;
  while (at < args.length) {
    const op = args[at];
    const next = at + cycleWidth(op);
    if (next === at || next > args.length) return "step";
    if (op === "fail" && !s.int(args[at + CYCLE_FAIL.attempts], 0, NUMBER_MAX)) return "step";
    if (op === "keep") for (let i = at + 1; i < next; i += 1) if (!s.int(args[i], 0, NUMBER_MAX)) return "step";
    at = next;
    steps += 1;
  }
  return steps > CYCLE_STEPS_MAX ? "count" : "";
}
