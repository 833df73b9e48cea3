/**
 * The optional arguments `until <time>`, which come before the usual arguments of a command (docs/protocol/calls.md).
 *
 * A running job's fencing token cannot protect a write to another job, which may be on another cluster node. Its worker
 * therefore gives such a write a time limit, so that it has no effect if the network delivers it late.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import type { Server } from "../server.ts";

/** No other first argument of these commands can be `until`. With an invalid time, their own check rejects the call. */
function hasTimeLimit(s: Server, args: Bytes[]): boolean {
  return args.length > 2 && args[0] === "until" && s.int(args[1], 0, NUMBER_MAX);
}

/** Returns a call's arguments without its time limit. */
export function withoutTimeLimit(s: Server, args: Bytes[]): Bytes[] {
  if (!hasTimeLimit(s, args)) return args;
  const rest: Bytes[] = [];
  const stop = args.length;
  for (let i = 2; i < stop; i += 1) rest[i - 2] = args[i];
  return rest;
}

/** Returns the error of the command's own check, or else an error if its time limit has passed, or an empty string. */
export function rejectIfLate(s: Server, args: Bytes[], rejection: Bytes): Bytes {
  if (rejection !== "" || !hasTimeLimit(s, args) || s.now() < s.num(args[1])) return rejection;
  return `EMQSTALE the call arrived too late, at ${s.text(s.now())}`;
}
