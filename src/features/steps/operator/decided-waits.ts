/** Finds the sleeps and waits that are over, although no worker has stored that yet. */

import { Inbox } from "../journal/inbox.ts";
import { cancelOrderOf, type StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import type { StepEntry, StepKind } from "../journal/step-entry.ts";

/** Only the end of its job decides the backoff of a function, which otherwise leads to another attempt. */
const KINDS: readonly StepKind[] = ["sleep", "wait", "run"];

/** What has ended a step: an unread `message`, its time, another step of its race, or the end of its job. */
export interface Decision {
  readonly by: "message" | "time" | "rival" | "ending";
  readonly message?: string;
}

/** The job as a reader has found it. `now` is the server's time. */
interface Moment {
  readonly now: number;
  readonly isCancelled: boolean;
}

/**
 * Returns those steps by name. A message that is sent now would not reach one of them, but a later wait. A journal does
 * not say which steps are in the same race, so one that is over counts for every other that has a rival.
 */
export function decidedWaits(journal: StepJournal, { now, isCancelled }: Moment): Map<string, Decision> {
  const inbox = new Inbox();
  for (const message of journal.messages) inbox.add(message);
  const cancelOrder = cancelOrderOf(journal);

  function decisionOf({ kind, for: names = [], dueAt = Infinity, shielded, after, failures }: StepEntry) {
    const isStopped = isCancelled && shielded !== true && after < cancelOrder;
    if (isStopped || journal.fields.has(FIELD.dying)) return { by: "ending" } as const;
    if (kind === "run") return undefined;
    // It has met a message that it cannot decode, and waits for another one however late.
    if (failures !== undefined) return undefined;
    const message = inbox.find(names, dueAt)?.name;
    if (message !== undefined) return { by: "message", message } as const;
    return dueAt <= now ? ({ by: "time" } as const) : undefined;
  }

  const decided = new Map<string, Decision>();
  const racing: string[] = [];
  for (const [name, entry] of journal.entries) {
    if (entry.state !== "waiting" || entry.lost === true || !KINDS.includes(entry.kind)) continue;
    const decision = decisionOf(entry);
    if (decision !== undefined) decided.set(name, decision);
    if (entry.kind !== "run" && (entry.hasRival === true || entry.branch !== undefined)) racing.push(name);
  }
  if (racing.some((name) => decided.has(name) && decided.get(name)?.by !== "ending"))
    for (const name of racing) decided.getOrInsert(name, { by: "rival" });
  return decided;
}
