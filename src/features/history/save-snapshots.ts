/**
 * Moves snapshots to the database. Each step can be repeated, and a snapshot is dropped only after its row is
 * committed, so any number of clients may do this at once, and crash at any point.
 */

import type { QueuePlace } from "../command/queue-keys.ts";
import type { History } from "./history.ts";
import { linkRows } from "./history-link.ts";
import { type HistoryRow, rowOf, rowsOf } from "./history-row.ts";
import { isFault, type Owner } from "./history-tables.ts";
import type { PastJob } from "./past-job.ts";
import { type HistoryStatus, SnapshotCommands } from "./snapshot-commands.ts";

const OUT_OF_ORDER = "The server has lost writes and its clock has gone back, so some endings may be out of order.";

/**
 * Saves the snapshots that `status` has counted, page by page while `goesOn` allows. Returns the queue's entry, and
 * whether it has saved them all.
 */
export async function saveSnapshots(
  { engine, queue }: QueuePlace,
  history: History,
  { status, goesOn = () => true }: { readonly status: HistoryStatus; readonly goesOn?: () => boolean },
): Promise<{ readonly owner: Owner; readonly isDone: boolean }> {
  const commands = new SnapshotCommands(engine, queue);
  let owner = await linkRows({ engine, queue }, history, status);

  async function readPage(after?: number) {
    const snapshots = await commands.readAfter(after);
    return { snapshots, rows: await rowsOf(snapshots, engine.ports) };
  }

  /** Halves a page until it has found the job that the database refuses, and stores that as a plain row. */
  async function insert(jobs: readonly PastJob[], rows: readonly HistoryRow[]): Promise<number[]> {
    try {
      return await history.tables.insert(owner, rows);
    } catch (error) {
      if (!isFault(error, "refused_value")) throw error;
    }
    const half = jobs.length >> 1;
    if (half === 0)
      return await history.tables.insert(owner, [await rowOf(jobs[0] as PastJob, engine.ports, { isPlain: true })]);
    const first = await insert(jobs.slice(0, half), rows.slice(0, half));
    return [...first, ...(await insert(jobs.slice(half), rows.slice(half)))];
  }

  let page = status.waitingCount === 0 ? undefined : await readPage();
  while (page !== undefined && (page.snapshots[0]?.sequence ?? Infinity) <= status.lastSequence) {
    const last = (page.snapshots.at(-1) as PastJob).sequence;
    const saving = insert(page.snapshots, page.rows);
    // The next page is encoded while the database works.
    const [inserted, next] = await Promise.all([saving, last < status.lastSequence ? readPage(last) : undefined]);
    // Everything up to `saved` is a row already, unless the server has counted those numbers again.
    // The gap covers the rows that are now ahead of the clock, since each looks like its job's last.
    if (inserted.some((sequence) => sequence <= owner.saved))
      await commands.noteGap(OUT_OF_ORDER, Math.max(0, Math.ceil(owner.saved / 1000) - status.now));
    owner = { ...owner, saved: Math.max(owner.saved, last) };
    const [, isDropped] = await Promise.all([commands.noteSaved(owner.saved), commands.drop(page.snapshots)]);
    if (next !== undefined && !goesOn()) return { owner, isDone: false };
    // Another archiver may have dropped only the start of the page.
    page = isDropped ? next : await readPage();
  }
  return { owner, isDone: true };
}
