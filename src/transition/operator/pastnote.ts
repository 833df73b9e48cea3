/** `PASTNOTE`: stores what a queue's archivers tell each other and its operators. It works at `maxmemory`. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPastnote } from "../check/operator/pastnote.generated.ts";
import { PASTNOTE_ARG, PASTNOTE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { readNote, writeNote } from "../store/history/history-state.ts";
import { wholeOr } from "../store/jobs/job.ts";

/** Keys: state, base. Arguments: note, value, optionally ms. Returns the value that the note has afterwards. */
export function pastnote(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPastnote(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[PASTNOTE_KEY.base];
  const note = args[PASTNOTE_ARG.note];
  const value = args[PASTNOTE_ARG.value];
  const field = note === "new_link" ? "link" : note;
  const stored = readNote(s, base, field);
  if (note === "link" && stored !== "") return stored;
  if (note === "leader" && stored !== value && wholeOr(s, readNote(s, base, "until"), 0) > s.now()) return stored;
  writeNote(s, base, field, value);
  const until = s.now() + (args.length > PASTNOTE_ARG.ms ? s.num(args[PASTNOTE_ARG.ms]) : 0);
  if (note === "gap") writeNote(s, base, "gap_at", Math.max(until, wholeOr(s, readNote(s, base, "gap_at"), 0)));
  if (note === "leader") writeNote(s, base, "until", until);
  return value;
}
