/** `PASTPOLICY`: turns a queue's lasting history on or off. It works at `maxmemory`, so that a worker can start. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPastpolicy } from "../check/operator/pastpolicy.generated.ts";
import { PASTPOLICY_ARG, PASTPOLICY_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isRecording, readNote, reviewBacklog, writeNote } from "../store/history/history-state.ts";

/** Keys: state, base. Arguments: when, bound, required, age_ms. Returns 1, or 0 if it has changed nothing. */
export function pastpolicy(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPastpolicy(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[PASTPOLICY_KEY.base];
  if (args[PASTPOLICY_ARG.when] === "if_absent" && (isRecording(s, base) || readNote(s, base, "off") !== "")) return 0;
  const isOff = args[PASTPOLICY_ARG.bound] === "0";
  writeNote(s, base, "off", isOff ? "1" : "");
  writeNote(s, base, "bound", isOff ? "" : args[PASTPOLICY_ARG.bound]);
  writeNote(s, base, "required", isOff ? "" : args[PASTPOLICY_ARG.required]);
  writeNote(s, base, "age", isOff ? "" : args[PASTPOLICY_ARG.ageMs]);
  reviewBacklog(s, base);
  return 1;
}
