/** `PASTSTAGE`: stores one slice of a past job's keys, for `PASTRESTORE`. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPaststage } from "../check/operator/paststage.generated.ts";
import { PASTSTAGE_ARG, PASTSTAGE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { areWholeItems, stagedJob, stageItems } from "../store/history/staged-job.ts";
import { demandStaging } from "../store/permissions.ts";

/** Keys: state, base. Arguments: stage, part, then items. Returns 1. */
export function paststage(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPaststage(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const part = args[PASTSTAGE_ARG.part];
  const items: Bytes[] = [];
  const stop = args.length;
  for (let i = PASTSTAGE_ARG.rest; i < stop; i += 1) items.push(args[i]);
  if (!areWholeItems(s, part, items)) return s.error("ERR EMQ.PASTSTAGE bad argument item");
  const stage = stagedJob(keys[PASTSTAGE_KEY.base], args[PASTSTAGE_ARG.stage]);
  demandStaging(s, stage);
  stageItems(s, stage, part, items);
  return 1;
}
