/** The `relist` step of `FEDIT`: a running parent rewrites or deletes its record of a child, as a rerun must. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { POLICY_FAIL_PARENT } from "../../../protocol/shared-values.ts";
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";
import { reindexChild, unindexChild } from "../../store/flows/child-index.ts";
import {
  clearChildFailure,
  clearChildResult,
  clearIgnoredError,
  isChildDone,
  isChildIgnored,
  isForgotten,
  mayHaveFailedChildren,
  openChildCount,
  readChildEntry,
  recordIgnoredError,
  registerChild,
  unregisterChild,
  writeOpenCount,
} from "../../store/flows/children.ts";
import { readFields } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { isCurrent } from "../../store/states/acknowledgement.ts";

/** The step's values. An empty `entry` deletes the child, and only the outcome `ignored` uses `error`. */
const RELIST = layout(["parent", "child", "token", "entry", "outcome", "error"]);

/** Room for a policy, a queue, a substitute, a key and a stamp. */
const ENTRY_MAX = 1024;

/** Whether the values after the two IDs are valid. @cold */
export function isRelisting(values: Bytes[]): boolean {
  if (values.length !== RELIST.all.length) return false;
  const entry = values[RELIST.entry];
  const outcome = values[RELIST.outcome];
  const isEntry = entry === "" || (entry.indexOf("\0") > 0 && entry.length <= ENTRY_MAX);
  return isEntry && (outcome === "" || outcome === "open" || outcome === "ignored");
}

/** Returns 1 if the parent counts the child as unfinished, and otherwise 0. */
function countsAsOpen(s: Server, row: Bytes, child: Bytes): number {
  const entry = readChildEntry(s, row, child);
  const hasEnded = isChildDone(s, row, child) || isChildIgnored(s, row, child);
  return entry === false || isForgotten(s, entry) || hasEnded ? 0 : 1;
}

/** Returns 1, also if the child is no longer listed, or 0 if the token is stale. @cold */
export function relistChild(s: Server, base: Bytes, values: Bytes[]): number {
  const row = jobKey(base, values[RELIST.parent]);
  const child = values[RELIST.child];
  const entry = values[RELIST.entry];
  const outcome = values[RELIST.outcome];
  const [state, attempts] = readFields(s, row, ["state", "attempts"]);
  if (state !== "active" || !isCurrent(attempts, values[RELIST.token])) return 0;
  if (readChildEntry(s, row, child) === false) return 1;
  const others = openChildCount(s, row) - countsAsOpen(s, row, child);
  const isDropped = entry === "" || isForgotten(s, entry);
  const staysFailed = outcome === "" && entry.slice(0, 2) === POLICY_FAIL_PARENT;
  if (!staysFailed && mayHaveFailedChildren(s, row)) clearChildFailure(s, row, child);
  if (isDropped) clearChildResult(s, row, child);
  if (isDropped || outcome === "open") clearIgnoredError(s, row, child);
  else if (outcome === "ignored" && !isChildDone(s, row, child))
    recordIgnoredError(s, row, child, values[RELIST.error]);
  if (entry === "") {
    unregisterChild(s, row, child);
    unindexChild(s, row, child);
  } else {
    registerChild(s, row, child, entry);
    reindexChild(s, row, child);
  }
  writeOpenCount(s, row, Math.max(0, others + countsAsOpen(s, row, child)));
  return 1;
}
