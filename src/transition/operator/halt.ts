/**
 * `HALT`: keeps the jobs of a lane or a tag from starting while a bulk action cancels or removes them.
 *
 * Nothing announces that a halt has expired, so each call wakes a worker, whose claim tells it when to look again.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkHalt } from "../check/operator/halt.generated.ts";
import { HALT_ARG, HALT_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { typeCheckBackoffs, typeCheckCooldowns } from "../store/limits/cooldowns.ts";
import {
  clearBookmark,
  countOtherHalts,
  countPassed,
  dropExpiredHalts,
  endHalt,
  findBookmark,
  HALTS_MAX,
  startHalt,
} from "../store/limits/halts.ts";
import { releaseHaltedLanes } from "../store/limits/stopped-lanes.ts";
import { demandHalt } from "../store/permissions.ts";
import { beginChange, endChange, noteWorkerNeeded } from "../store/states/change.ts";

/**
 * A job can become ready among halted ones that claims have passed, for example for a retry. So a renewal makes claims
 * start again from the front, unless they would have to pass more jobs than this.
 */
const RESCAN_MAX = 10000;

/** Keys: halts, base. Arguments: holder, group, tag, `on` or `off`. Returns 1. */
export function halt(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkHalt(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  if (args[HALT_ARG.group] === "" && args[HALT_ARG.tag] === "") return s.error("ERR EMQ.HALT bad argument tag");
  const base = keys[HALT_KEY.base];
  const member = `${args[HALT_ARG.holder]}\0${args[HALT_ARG.group]}\0${args[HALT_ARG.tag]}`;
  const isOn = args[HALT_ARG.halted] === "on";
  if (isOn && countOtherHalts(s, base, member) >= HALTS_MAX) return s.error("EMQFULL halts");
  const bookmark = findBookmark(s, base);
  const passed = countPassed(s, base, bookmark);
  typeCheckCooldowns(s, base);
  typeCheckBackoffs(s, base);
  demandHalt(s, base);

  const change = beginChange(s, base);
  endHalt(s, base, member);
  dropExpiredHalts(s, base);
  if (!isOn || passed <= RESCAN_MAX) clearBookmark(s, base, bookmark);
  if (isOn) startHalt(s, base, member);
  else releaseHaltedLanes(s, base);
  if (change.isQueueOpen) noteWorkerNeeded(change);
  endChange(s, change);
  return 1;
}
