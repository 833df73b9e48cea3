/**
 * `OWATCH`: returns a job's state and a page of its output, and marks an unfinished job as watched.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkOwatch } from "../check/job/owatch.generated.ts";
import { stepHeaders } from "../logic/output/step-headers.ts";
import { OWATCH_ARG, OWATCH_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { markWatched } from "../store/events/watchers.ts";
import { readOutcome } from "../store/finished/results.ts";
import { orEmpty, readFields, wholeOr } from "../store/jobs/job.ts";
import { countEntries, readEnding, readEntries, readGeneration } from "../store/jobs/output.ts";
import { readStepsBriefly } from "../store/steps/journal.ts";

/** Positions in the job's fields. */
const STATE = 0;
const WATCH = 1;
const OUTPUT = 2;
const WAIT = 3;
const STEPS = 4;
const PROGRESS = 5;
const RESULT = 6;
const LAST_ERROR = 7;

/** Returns a job's outcome in the form of `RESULT`, or an empty string if it has none. */
function outcomeOf(s: Server, row: Bytes, fields: (Bytes | false)[]): Bytes {
  const state = fields[STATE];
  if (state === "completed") return fields[RESULT] === false ? "c" : `r${fields[RESULT]}`;
  if (state === "dead") return `k${orEmpty(fields[LAST_ERROR])}`;
  if (state !== false) return "";
  const ending = readEnding(s, row);
  return ending === false ? orEmpty(readOutcome(s, row)) : ending;
}

/** Keys: row, base. Arguments: id, generation, from, count, optionally seen. The spec describes the reply. */
export function owatch(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkOwatch(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[OWATCH_KEY.row];
  const fields = readFields(s, row, ["state", "watch", "output", "wait", "steps", "progress", "result", "last_error"]);
  const state = fields[STATE];
  const isUnfinished = state !== false && state !== "completed" && state !== "dead";
  const generation = state === false || fields[OUTPUT] !== false ? readGeneration(s, row) : false;
  const length = generation === false ? 0 : countEntries(s, row);
  // A position beyond the end means that a failover has lost entries.
  const from =
    generation === args[OWATCH_ARG.generation] && s.num(args[OWATCH_ARG.from]) <= length
      ? s.num(args[OWATCH_ARG.from])
      : 0;
  const entries: Bytes[] = from < length ? readEntries(s, row, from, s.num(args[OWATCH_ARG.count])) : [];
  const notices = wholeOr(s, fields[WATCH], 0);
  const seen = args.length > OWATCH_ARG.seen ? s.num(args[OWATCH_ARG.seen]) : -1;
  const isLastPage = from + entries.length >= length;
  const isNews = seen < 0 || (isLastPage && (seen !== notices || !isUnfinished));
  const journal: Bytes[] = isNews && fields[STEPS] !== false ? readStepsBriefly(s, row) : [];
  const outcome = outcomeOf(s, row, fields);
  if (isUnfinished && fields[WATCH] === false) markWatched(s, row, fields[WAIT]);
  return [
    state === false ? "absent" : state,
    isLastPage ? outcome : outcome.slice(0, 1),
    notices,
    isNews ? fields[PROGRESS] : false,
    stepHeaders(s, journal, 0, journal.length),
    orEmpty(generation),
    from,
    length,
    entries,
  ];
}
