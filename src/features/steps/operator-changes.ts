/**
 * Applies what an operator asked of a journal: a manual retry, `fromStep`, or a new end for its sleeps.
 *
 * The server only marks the request. The job's next run stores the result, and readers compute the same view. A plain
 * retry never discards a result, because the step's effect has happened.
 */

import { textOf } from "../../protocol/bytes.ts";
import { type Change, counterOf, entryChange, type Journal, type StepEntry } from "./journal.ts";

/**
 * Updates `journal`, and returns the changes to store in groups that must each be atomic. The marks go in the last
 * group, so an interrupted write is repeated.
 */
export function applyOperatorChanges(journal: Journal): Change[][] {
  const { entries, fields } = journal;
  if (!fields.has("retry") && !fields.has("due")) return [];
  const updates = fields.has("retry") ? retried(journal) : moved(journal);
  const last: Change[] = [];
  const groups: Change[][] = [];
  const anchors = [fields.get("from"), fields.get("escaped")].map((name) => name && textOf(name));
  for (const [name, entry] of updates) {
    if (entry === undefined) entries.delete(name);
    else entries.set(name, entry);
    if (anchors.includes(name)) last.push(entryChange(name, entry));
    else groups.push([entryChange(name, entry)]);
  }
  if (fields.has("retry") && (fields.has("from") || fields.get("retry") === "completed")) {
    const epoch = String(counterOf(journal, "epoch") + 1);
    fields.set("epoch", epoch);
    last.push(["epoch", epoch]);
  }
  for (const mark of fields.has("retry") ? ["retry", "from", "escaped", "cancelled", "busy", "due"] : ["due"]) {
    if (fields.delete(mark)) last.push([mark, ""]);
  }
  return [...groups, last];
}

/** New entries by name; `undefined` discards a step. */
type Updates = Map<string, StepEntry | undefined>;

/** Moves sleeps and backoffs. A wait keeps its timeout, because ending it would decide the workflow. */
function moved(journal: Journal): Updates {
  const dueAt = counterOf(journal, "due");
  const updates: Updates = new Map();
  for (const [name, entry] of journal.entries) {
    const isTimed = entry.kind === "sleep" || entry.kind === "run";
    if (entry.state === "waiting" && isTimed) updates.set(name, { ...entry, dueAt });
  }
  return updates;
}

function retried(journal: Journal): Updates {
  const { entries, fields } = journal;
  const from = fields.get("from");
  const isRerun = from === undefined && fields.get("retry") === "completed";
  const target = from === undefined ? undefined : entries.get(textOf(from));
  const failedFrom = firstFatalOrder(journal);
  const updates: Updates = new Map();
  for (const [name, entry] of entries) {
    const { state, order = 0 } = entry;
    if (isRerun || entry === target || entry.after >= (target?.order ?? Number.POSITIVE_INFINITY)) {
      updates.set(name, undefined);
    } else if (state === "cancelled" || (state === "failed" && order >= failedFrom)) updates.set(name, reopened(entry));
  }
  return updates;
}

/** The order from which failures ended the job. The handler caught the earlier ones and went on to other steps. */
function firstFatalOrder({ entries, fields }: Journal): number {
  let latestSeen = 0;
  for (const { after } of entries.values()) latestSeen = Math.max(latestSeen, after);
  const escaped = entries.get(textOf(fields.get("escaped") ?? ""));
  return Math.min(latestSeen + 1, escaped?.order ?? Number.POSITIVE_INFINITY);
}

/** A function keeps its idempotency key, a timer its deadline, and a failed call its child. */
function reopened(entry: StepEntry): StepEntry | undefined {
  const open = { ...entry, state: "waiting", order: undefined, finishedAt: undefined } as const;
  const keepsChild = entry.state === "failed" && entry.child !== undefined;
  if (entry.kind === "run" || keepsChild) return { ...open, failed: undefined, dueAt: undefined };
  return entry.dueAt === undefined ? undefined : { ...open, failures: undefined };
}
