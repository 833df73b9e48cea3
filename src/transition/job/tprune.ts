/**
 * `TPRUNE`: drops the stale entries of a sample of the tag index, and likewise for the index of untagged jobs.
 *
 * It leaves a paused queue alone, because an export or import reads the index by rank.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkTprune } from "../check/job/tprune.generated.ts";
import { TPRUNE_ARG, TPRUNE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { dropStaleTagEntries, sampleTagEntries } from "../store/jobs/tags.ts";
import { dropStaleUntagged, sampleUntagged } from "../store/jobs/untagged.ts";
import { isOpen } from "../store/settings.ts";

/** Keys: base, pending. Arguments: run_length. Returns how many entries it has checked and dropped. */
export function tprune(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkTprune(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[TPRUNE_KEY.base];
  if (!isOpen(s, base)) return [0, 0];
  const length = s.num(args[TPRUNE_ARG.runLength]);
  const tagged = sampleTagEntries(s, base, length);
  const untagged = sampleUntagged(s, base, length);
  const dropped = dropStaleTagEntries(s, base, tagged) + dropStaleUntagged(s, base, untagged);
  return [tagged.length + untagged.length, dropped];
}
