/**
 * Gives a rejection its `details.reason`. A server's reply is only a text, so this file reads it once, and all other
 * code decides by the reason.
 */

import { isEchoMQError } from "../../protocol/errors.ts";

/** The first match counts. Replies that quote a name come first. A named group becomes a detail too. */
const REASONS = {
  job_gone: /^EMQSTALE job gone/,
  late_call: /^EMQSTALE the call arrived too late, at (?<arrivedAt>\d+)$/,
  child_exists: /^EMQSTATE child exists (?<id>.+)$/,
  own_parent: /^EMQSTATE job is its own parent/,
  jobs_active: /^EMQSTATE active/,
  lane_full: /^EMQBACKLOG no room in lane (?<lane>.+)$/s,
  history_full: /^EMQBACKLOG history is full$/,
  key_denied: /^(?:NOPERM|ERR ACL failure|ERR The user).*emq:\{/s,
  unreadable: /The folder could not read/,
  heap_full: /^OOM .* share of the heap/,
  disk_full: /^OOM .* share of the disk/,
  disk_nearly_full: /^OOM The folder's disk/,
  wrong_type: /WRONGTYPE/,
  not_primary: /\b(?:UNBLOCKED|READONLY|MOVED|ASK|CLUSTERDOWN|cluster is down)\b/,
  bad_argument: /bad argument/i,
  too_large: /invalid bulk length|max request size/i,
  wrong_arity: /wrong number of arguments/,
  no_such_key: /no such key/,
  id_not_above_top: /equal or smaller than the target stream top item/,
  replica: /replica instances/,
  cluster_disabled: /cluster support disabled/,
  other_error: /^ERR /,
} as const;

export type RejectionReason = keyof typeof REASONS;

/** Returns the details of a reply, which are empty if its code says all that is known. */
export function rejectionDetails(text: string): Record<string, string> {
  for (const [reason, pattern] of Object.entries(REASONS)) {
    const match = pattern.exec(text);
    if (match !== null) return { reason, ...match.groups };
  }
  return {};
}

/** Whether a call was rejected for one of these reasons. */
export function isRejectedFor(error: unknown, ...reasons: RejectionReason[]): boolean {
  return isEchoMQError(error) && reasons.includes(error.details["reason"] as RejectionReason);
}

/** A detail of a rejection with this reason, such as the `lane` of `lane_full`. */
export function rejectionDetail(error: unknown, reason: RejectionReason, name: string): string | undefined {
  return isEchoMQError(error) && isRejectedFor(error, reason) ? String(error.details[name]) : undefined;
}
