/**
 * `SSEND`: buffers a message for an unfinished job, and resumes the job if it waits for that name.
 *
 * With `any`, a job that waits for something else resumes within a second, because new code may wait for other names.
 *
 * A full server accepts the message that a suspended job waits for, since only finished jobs free memory. That is one
 * message for each suspension.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSsend } from "../check/steps/ssend.generated.ts";
import { resumeSoon, resumeSteps } from "../logic/steps/resume.ts";
import type { Server, TransitionReply } from "../server.ts";
import { notifyWorkers } from "../store/events.ts";
import { allowAtMaxmemory, readFields, wholeOr, writeField } from "../store/job.ts";
import {
  createJournal,
  hasMessageKey,
  MESSAGE_BYTES_MAX,
  MESSAGES_MAX,
  ONLY_MESSAGES,
  readJournalFields,
  rememberMessageKey,
  writeJournal,
} from "../store/journal.ts";
import { readPlace } from "../store/ready.ts";
import { isOpen } from "../store/settings.ts";

/** Positions in the job's fields. */
const STATE = 0;
const STEPS = 1;
const LANE = 2;

/** Positions in the journal's fields. */
const SENT = 0;
const BUFFERED = 1;
const BUFFERED_BYTES = 2;
const VERSION = 3;
const AWAITS = 4;

/**
 * Keys: row, base. Arguments: id, name, data, key, optionally `any`. Returns `sent`, `duplicate`, `finished` or `gone`.
 */
export function ssend(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSsend(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[0];
  const base = keys[1];
  const key = args[3];
  const fields = readFields(s, row, ["state", "steps", "group"]);
  const state = fields[STATE];
  if (state === false) return "gone";
  const isFirst = fields[STEPS] === false;
  if (!isFirst && key !== "" && hasMessageKey(s, row, key)) return "duplicate";
  if (state === "dead" || state === "completed") return "finished";
  const journal: (Bytes | false)[] = isFirst
    ? [false, false, false, false, false]
    : readJournalFields(s, row, ["sent", "buffered", "buffered_bytes", "version", "awaits"]);
  const message = `${s.text(s.now())}\0${args[1]}\0${args[2]}`;
  const buffered = wholeOr(s, journal[BUFFERED], 0) + 1;
  const bytes = wholeOr(s, journal[BUFFERED_BYTES], 0) + message.length;
  if (buffered > MESSAGES_MAX || bytes > MESSAGE_BYTES_MAX) return s.error("EMQFULL messages of a job");
  const open = isOpen(s, base);
  const awaits = journal[AWAITS];
  const isAwaited = awaits !== false && `\0${awaits}\0`.indexOf(`\0${args[1]}\0`) >= 0;
  if (isAwaited) readPlace(s, base, fields[LANE]);
  if (state === "active") notifyWorkers(s, base, "m", args[0]);
  if (isAwaited && state === "scheduled") allowAtMaxmemory(s, row);
  if (isFirst) {
    // This write comes first, so that a full server rejects the message.
    writeField(s, row, "steps", ONLY_MESSAGES);
    createJournal(s, row);
  }
  const number = wholeOr(s, journal[SENT], 0) + 1;
  const version = wholeOr(s, journal[VERSION], 0) + 1;
  writeJournal(s, row, [
    `m:${s.text(number)}`,
    message,
    "sent",
    s.text(number),
    "buffered",
    s.text(buffered),
    "buffered_bytes",
    s.text(bytes),
    "version",
    s.text(version),
  ]);
  if (key !== "") rememberMessageKey(s, row, key, number);
  if (isAwaited) resumeSteps(s, base, args[0], open);
  else if (args.length > 4 && state === "scheduled") resumeSoon(s, base, args[0]);
  return "sent";
}
