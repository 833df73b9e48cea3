/**
 * `PASTRESTORE`: makes a staged job a retained one, so that it can be read or retried, or undoes that.
 *
 * Two clients may have read the same row, and the first one's retry may have ended before the second one arrives. So
 * each ending leaves a mark when it comes back, which outlasts the time that a restore may take.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPastrestore } from "../check/operator/pastrestore.generated.ts";
import { KEPT_FROM_COUNTS } from "../logic/options/kept-mark.ts";
import { erase } from "../logic/remove/erase.ts";
import { PASTRESTORE_ARG, PASTRESTORE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { addToFinished, expireAfter, typeCheckExpiry, typeCheckFinished } from "../store/finished/finished.ts";
import { adoptStaged, countStaged, stagedJob } from "../store/history/staged-job.ts";
import { isJobId, jobExists, NO_JOB_ID, readFields, wholeOr, writeField } from "../store/jobs/job.ts";
import { assignName, assignNameFor, freeName, isNameTaken, nameOwner } from "../store/jobs/names.ts";
import { reindexTags } from "../store/jobs/tags.ts";
import { takeSavedToken } from "../store/jobs/tokens.ts";
import { indexUntagged } from "../store/jobs/untagged.ts";
import { jobKey } from "../store/keys.ts";
import { demandAdoption, demandDeletion } from "../store/permissions.ts";

/** A restore must arrive this soon after its caller has found the job gone. */
const RESTORE_MS = 30000;
const MARK_MS = 120000;

function markOf(id: Bytes): Bytes {
  return `%re:${id}`;
}

/** Whether the ending may have been restored before. */
function mayBeRepeat(s: Server, base: Bytes, id: Bytes, args: Bytes[]): boolean {
  if (s.now() > s.num(args[PASTRESTORE_ARG.time]) + RESTORE_MS) return true;
  return wholeOr(s, nameOwner(s, base, markOf(id)), -1) >= s.num(args[PASTRESTORE_ARG.sequence]);
}

function restore(s: Server, base: Bytes, id: Bytes, args: Bytes[], isCopy: boolean): number {
  const row = jobKey(base, id);
  const stage = stagedJob(base, args[PASTRESTORE_ARG.stage]);
  const [state, finishedAt, alias, tags] = readFields(s, stage, ["state", "finished_at", "alias", "tags"]);
  if (state === false || (state !== "dead" && state !== "completed") || jobExists(s, row)) return 0;
  // A failover can lose a slice, and a job without some of its steps would repeat them.
  if (countStaged(s, stage) !== s.num(args[PASTRESTORE_ARG.items])) return 0;
  if (!isCopy && mayBeRepeat(s, base, id, args)) return 0;
  typeCheckFinished(s, base, state);
  typeCheckExpiry(s, base);
  demandAdoption(s, row);

  adoptStaged(s, stage, row);
  addToFinished(s, base, state, id, wholeOr(s, finishedAt, 0));
  if (isCopy) return 1;
  // If its client dies before the retry, the job must not stay, with its alias.
  expireAfter(s, base, id, MARK_MS);
  // Until then, no other retention may delete it.
  writeField(s, row, "kept", KEPT_FROM_COUNTS);
  assignNameFor(s, base, markOf(id), args[PASTRESTORE_ARG.sequence], MARK_MS);
  if (state === "dead" && alias !== false && !isNameTaken(s, base, alias)) assignName(s, base, alias, id);
  if (tags === false) indexUntagged(s, base, [id]);
  else reindexTags(s, base, id);
  takeSavedToken(s, base, id);
  return 1;
}

/** Deletes a restored job whose retry was refused, unless another client has retried it. */
function release(s: Server, base: Bytes, id: Bytes, restoredEnd: Bytes): number {
  const row = jobKey(base, id);
  const [state, finishedAt, lane, dedup] = readFields(s, row, ["state", "finished_at", "group", "dedup"]);
  if ((state !== "dead" && state !== "completed") || finishedAt !== restoredEnd) return 0;
  demandDeletion(s, base, row);
  erase(s, base, id, lane, dedup);
  freeName(s, base, markOf(id));
  return 1;
}

/** Keys: row, base. Arguments: id, action, time, sequence, stage, items. Returns 1, or 0 if it has changed nothing. */
export function pastrestore(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPastrestore(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[PASTRESTORE_KEY.base];
  const id = args[PASTRESTORE_ARG.id];
  const action = args[PASTRESTORE_ARG.action];
  if (!s.branded(id) || !isJobId(id)) return s.error(NO_JOB_ID);
  if (action === "release") return release(s, base, id, args[PASTRESTORE_ARG.time]);
  return restore(s, base, id, args, action === "copy");
}
