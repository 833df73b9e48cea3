/** `PASTSTAGE`: stores one slice of a past job's keys, for `PASTRESTORE`. */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import { checkPaststage } from "../check/operator/paststage.generated.ts";
import { PASTSTAGE_ARG, PASTSTAGE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { typeOfPart } from "../store/history/snapshot-parts.ts";
import { stageItems } from "../store/history/staged-job.ts";
import { stageKey } from "../store/keys.ts";
import { demandStaging } from "../store/permissions.ts";

/** Whether the items make whole entries of a key of this type. */
function areWhole(s: Server, type: Bytes, items: Bytes[]): boolean {
  const stop = items.length;
  if (type === "string") return stop === 1;
  if (stop === 0 || (type !== "list" && Math.floor(stop / 2) * 2 !== stop)) return false;
  if (type === "zset") for (let i = 0; i < stop; i += 2) if (!s.int(items[i], 0 - NUMBER_MAX, NUMBER_MAX)) return false;
  return true;
}

/** Keys: state, base. Arguments: stage, part, then items. Returns 1. */
export function paststage(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPaststage(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const part = args[PASTSTAGE_ARG.part];
  const items: Bytes[] = [];
  const stop = args.length;
  for (let i = PASTSTAGE_ARG.rest; i < stop; i += 1) items.push(args[i]);
  if (!areWhole(s, typeOfPart(part), items)) return s.error("ERR EMQ.PASTSTAGE bad argument item");
  const stage = stageKey(keys[PASTSTAGE_KEY.base], args[PASTSTAGE_ARG.stage]);
  demandStaging(s, stage);
  stageItems(s, stage, part, items);
  return 1;
}
