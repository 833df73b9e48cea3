/**
 * `SSEND`: buffers a message for an unfinished job, and resumes the job if it waits for that name.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSsend } from "../check/steps/ssend.generated.ts";
import { counterIn, createJournal, MESSAGE_BYTES_MAX, MESSAGES_MAX, ONLY_MESSAGES } from "../logic/steps/journal.ts";
import { resumeSteps } from "../logic/steps/resume.ts";
import type { Server, TransitionReply } from "../server.ts";
import { notifyWorkers } from "../store/events.ts";
import { sentKey, stepsKey } from "../store/keys.ts";
import { readPlace } from "../store/ready.ts";
import { isOpen } from "../store/settings.ts";

/** How many of a job's latest message keys are remembered. */
const KEYS_MAX = 10000;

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

/** Keys: row, base. Arguments: id, name, data, key. Returns `sent`, `duplicate`, `finished` or `gone`. */
export function ssend(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSsend(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const row = keys[0];
  const base = keys[1];
  const key = args[3];
  const fields = call("HMGET", row, "state", "steps", "group");
  const state = fields[STATE];
  if (state === false) return "gone";
  const isFirst = fields[STEPS] === false;
  if (!isFirst && key !== "" && call("ZSCORE", sentKey(row), key) !== false) return "duplicate";
  if (state === "dead" || state === "completed") return "finished";
  const journal: (Bytes | false)[] = isFirst
    ? [false, false, false, false, false]
    : call("HMGET", stepsKey(row), "sent", "buffered", "buffered_bytes", "version", "awaits");
  const message = `${s.text(s.now())}\0${args[1]}\0${args[2]}`;
  const buffered = counterIn(s, journal[BUFFERED]) + 1;
  const bytes = counterIn(s, journal[BUFFERED_BYTES]) + message.length;
  if (buffered > MESSAGES_MAX || bytes > MESSAGE_BYTES_MAX) return s.error("EMQFULL messages of a job");
  const open = isOpen(s, base);
  const awaits = journal[AWAITS];
  const resumes = awaits !== false && `\0${awaits}\0`.indexOf(`\0${args[1]}\0`) >= 0;
  if (resumes) readPlace(s, base, fields[LANE]);
  if (state === "active") notifyWorkers(s, base, "m", args[0]);
  if (isFirst) {
    // This write comes first, so that a full server rejects the message.
    call("HSET", row, "steps", ONLY_MESSAGES);
    createJournal(s, row);
  }
  const number = counterIn(s, journal[SENT]) + 1;
  const version = counterIn(s, journal[VERSION]) + 1;
  const field = `m:${s.text(number)}`;
  call(
    "HSET",
    stepsKey(row),
    field,
    message,
    "sent",
    number,
    "buffered",
    buffered,
    "buffered_bytes",
    bytes,
    "version",
    version,
  );
  if (key !== "") call("ZADD", sentKey(row), number, key);
  if (key !== "" && call("ZCARD", sentKey(row)) > KEYS_MAX) call("ZREMRANGEBYRANK", sentKey(row), 0, 0);
  if (resumes) resumeSteps(s, base, args[0], open);
  return "sent";
}
