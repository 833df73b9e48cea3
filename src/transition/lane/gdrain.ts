/**
 * `GDRAIN`: deletes a lane's waiting jobs in claim order. Stray members are dropped without deleting their jobs.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGdrain } from "../check/lane/gdrain.generated.ts";
import { type Notice, noteRemoval, notifyRemoved } from "../logic/flow/notify-parents.ts";
import { DISCARDED_ERROR } from "../logic/flow/parent.ts";
import { startNotified } from "../logic/flow/parent-links.ts";
import type { Server, TransitionReply } from "../server.ts";
import { removeMembers } from "../store/bulk.ts";
import { emitJobEvent, findAudience } from "../store/events.ts";
import { deleteRow } from "../store/job.ts";
import { jobKey, ttlKey } from "../store/keys.ts";
import { laneChanged } from "../store/lanes/lane-index.ts";
import { firstInLane, laneDepth } from "../store/lanes/lane-jobs.ts";
import { isUnderLimit } from "../store/lanes/lane-settings.ts";
import { leaveRing, typeCheckRing } from "../store/lanes/ring.ts";
import { type Names, readNames, releaseNames } from "../store/name-release.ts";
import { notifyWaiters, waitedUntil } from "../store/results.ts";
import { lastToken, rememberTokens } from "../store/tokens.ts";

/** Positions in a job's fields. */
const STATE = 0;
const LANE = 1;
const DEDUP = 2;
const WAIT = 3;
const ATTEMPTS = 4;
const PARENT = 5;

/**
 * Keys: lane, ring, base. Arguments: group, budget, optionally `fail`. Returns the number removed, up to the budget.
 */
export function gdrain(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGdrain(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[2];
  const group = args[0];
  const ids = firstInLane(s, base, group, s.num(args[1]));
  const stop = ids.length;
  if (stop === 0) return 0;
  typeCheckRing(s, base);
  const servable = isUnderLimit(s, base, group);
  const audience = findAudience(s, base);
  const failure = args.length > 2 ? DISCARDED_ERROR : "";
  const gone: Bytes[] = [];
  const tokens: number[] = [];
  const held: Names[] = [];
  const waited: Bytes[] = [];
  const notices: Notice[] = [];
  const notified = startNotified();
  for (const id of ids) {
    const fields = call("HMGET", jobKey(base, id), "state", "group", "dedup", "wait", "attempts", "parent");
    if (fields[STATE] === "pending" && fields[LANE] === group) {
      gone[gone.length] = id;
      tokens[tokens.length] = lastToken(s, base, fields[ATTEMPTS]);
      const notice = noteRemoval(s, base, id, fields[PARENT], failure, notified);
      if (notice !== false) notices[notices.length] = notice;
      if (audience > 0) emitJobEvent(s, base, "removed", id, fields[DEDUP], ["state", "pending"]);
      const names = readNames(s, base, id, fields[DEDUP], true);
      if (names !== false) held[held.length] = names;
      if (waitedUntil(s, fields[WAIT], 0) > 0) waited[waited.length] = id;
    }
  }
  call("ZCARD", ttlKey(base));
  for (const id of waited) notifyWaiters(s, base, id);
  // Remove by member: the operator ACL omits removal by rank to prevent claiming.
  removeMembers(s, keys[0], ids);
  laneChanged(s, base, group);
  removeMembers(s, ttlKey(base), ids);
  for (const id of gone) deleteRow(s, jobKey(base, id));
  rememberTokens(s, base, gone, tokens);
  for (const notice of notices) notifyRemoved(s, base, notice);
  for (const names of held) releaseNames(s, base, names);
  if (servable && laneDepth(s, base, group) === 0) leaveRing(s, base, group, 1);
  return stop;
}
