/**
 * `TPRUNE`: drops the stale entries of a sample of the tag index.
 *
 * It leaves a paused queue alone, because an export or import reads the index by rank.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkTprune } from "../check/job/tprune.generated.ts";
import { TPRUNE_ARG, TPRUNE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { dropStaleTagEntries, sampleTagEntries } from "../store/jobs/tags.ts";
import { isOpen } from "../store/settings.ts";

/** Keys: base, pending. Arguments: run_length. Returns how many entries it has checked and dropped. */
export function tprune(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkTprune(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[TPRUNE_KEY.base];
  if (!isOpen(s, base)) return [0, 0];
  const entries = sampleTagEntries(s, base, s.num(args[TPRUNE_ARG.runLength]));
  return [entries.length, dropStaleTagEntries(s, base, entries)];
}
