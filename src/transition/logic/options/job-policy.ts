/** Derives a job's retention policy from its stored options (spec/options.json). Invalid options are ignored. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { ALL } from "../../store/finished.ts";
import { readField } from "../../store/job.ts";
import { defaultPolicy, type RetentionPolicy } from "../finish/retention.ts";
import { integerMember, jsonMember } from "./json-member.ts";

/** How many dead jobs are kept by default. */
export const DEAD_KEPT = 10000;

const KEEP_RESULT_MS_MAX = 86400000;

/** Returns the `opts` field of a job hash, or an empty string. */
export function readOptions(s: Server, row: Bytes): Bytes {
  const opts = readField(s, row, "opts");
  return opts === false ? "" : opts;
}

/** Returns the `keepResult` option in ms. */
export function keepResultOf(s: Server, opts: Bytes): number {
  return Math.max(0, integerMember(s, opts, "keepResult", KEEP_RESULT_MS_MAX, 0));
}

/** Returns how many jobs a retention option keeps, or -1 if it is absent or invalid. */
function retainedCount(s: Server, option: Bytes): number {
  if (option === "true") return 0;
  if (option === "false") return ALL;
  if (s.int(option, 0, ALL)) return s.num(option);
  if (jsonMember(s, option, "age") === "") return integerMember(s, option, "count", ALL, -1);
  if (integerMember(s, option, "age", ALL, 0) < 1) return -1;
  return integerMember(s, option, "count", ALL, ALL);
}

/** Returns the policy that a Node.js worker with default settings would send for a job. */
export function jobPolicy(s: Server, opts: Bytes): RetentionPolicy {
  const policy = defaultPolicy();
  const completed = jsonMember(s, opts, "removeOnComplete");
  const dead = jsonMember(s, opts, "removeOnFail");
  policy.doneCount = retainedCount(s, completed);
  if (policy.doneCount >= 0) policy.doneMs = integerMember(s, completed, "age", ALL, 0);
  policy.deadCount = retainedCount(s, dead);
  if (policy.deadCount >= 0) policy.deadMs = integerMember(s, dead, "age", ALL, 0);
  else policy.deadCount = DEAD_KEPT;
  policy.resultMs = keepResultOf(s, opts);
  return policy;
}
