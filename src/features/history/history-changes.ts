/** An operator's changes to a queue's history: erasing, attaching and turning it off. */

import { assertLane, invalidOption } from "../../core/support/option-check.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { aliasName, isJobId } from "../deduplication/dedup-name.ts";
import { assertTag } from "../job/job-tags.ts";
import { type History, historyOf, noDatabase } from "./history.ts";
import { attachRows, hasHistory, readOwner } from "./history-link.ts";
import type { RowFilter } from "./history-listing.ts";
import { saveSnapshots } from "./save-snapshots.ts";
import { SnapshotCommands } from "./snapshot-commands.ts";

/**
 * Whose data to erase. A tag with a lane means that tag only in that lane. An `id` is a generated one, or a `jobId`,
 * which means all of its runs.
 */
export type HistorySubject =
  { readonly tag: string; readonly lane?: string } | { readonly lane: string } | { readonly id: string };

/** The members that a subject can have, in alphabetical order. */
const SUBJECTS = ["tag", "lane", "lane,tag", "id"];

/** Snapshots become rows first, so there is one place to erase, and a stalled archiver finds their keys taken. */
export async function eraseHistory(place: QueuePlace, subject: HistorySubject): Promise<number> {
  const filter = filterOf(subject);
  const status = await new SnapshotCommands(place.engine, place.queue).status();
  if (!hasHistory(status)) {
    // A server that has lost its data knows of no rows, and that must not pass for an erasure.
    const own = historyOf(place.engine);
    if (own?.hasDatabase !== true || (await readOwner(place, own, status)) === undefined) return 0;
  }
  const history = requireHistory(place);
  const { owner } = await saveSnapshots(place, history, { status });
  let count = 0;
  for (let some = 1; some > 0; count += some) some = await history.tables.eraseSome(owner, filter);
  await history.tables.purge();
  return count;
}

/** `Queue` documents it. */
export async function setHistory(place: QueuePlace, change: "attach" | "off"): Promise<void> {
  if (change === "attach") return await attachRows(place, requireHistory(place));
  if (change !== "off") throw invalidOption("The change", '"attach" or "off"', change);
  const commands = new SnapshotCommands(place.engine, place.queue);
  if (!hasHistory(await commands.status())) return;
  await commands.turnOff();
  await commands.noteGap("It was turned off.");
  const status = await commands.status();
  const history = historyOf(place.engine);
  // This is the way out when the database is gone, so a failure must not stop it.
  if (history !== undefined && status.waitingCount > 0) await saveSnapshots(place, history, { status }).catch(() => {});
  for (;;) {
    // A worker that starts now turns recording on again, and its endings stay.
    const page = (await commands.readAfter()).filter(({ sequence }) => sequence <= status.lastSequence);
    if (page.length === 0) return;
    await commands.drop(page);
  }
}

/** `obliterate` spares history, but records no endings: a job that it deleted may have been a past one, run again. */
export async function noteObliterated({ engine, queue }: QueuePlace): Promise<void> {
  const commands = new SnapshotCommands(engine, queue);
  if (hasHistory(await commands.status())) await commands.noteGap("The queue was obliterated.");
}

function filterOf(subject: HistorySubject): RowFilter {
  const isValid = Object.values(subject ?? {}).every((value) => typeof value === "string");
  if (
    !isValid ||
    !SUBJECTS.includes(
      Object.keys(subject ?? {})
        .sort()
        .join(),
    )
  )
    throw invalidOption("The subject", 'a tag, a lane, both, or an id, as in { tag: "user:7" }', subject);
  const { tag, lane, id } = subject as RowFilter;
  if (tag !== undefined) assertTag(tag);
  if (lane !== undefined) assertLane(lane);
  if (id === undefined || isJobId(id)) return { tag, lane, id };
  aliasName(id);
  return { jobId: id };
}

function requireHistory({ engine, queue }: QueuePlace): History {
  const history = historyOf(engine);
  if (history !== undefined) return history;
  throw noDatabase(queue);
}
