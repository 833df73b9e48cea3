/**
 * Moves snapshots to the database. Each step can be repeated, and a snapshot is dropped only after its row is
 * committed, so any number of clients may do this at once, and crash at any point.
 */

import type { QueuePlace } from "../command/queue-keys.ts";
import type { History } from "./history.ts";
import { linkRows } from "./history-link.ts";
import { type HistoryRow, rowOf } from "./history-row.ts";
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

  /** Halves a page until it has found the job that the database refuses, and stores that as a plain row. */
  async function insert(jobs: readonly PastJob[], { isPlain = false } = {}): Promise<number[]> {
    try {
      const rows: HistoryRow[] = [];
      for (const job of jobs) rows.push(await rowOf(job, engine.ports, { isPlain }));
      return await history.tables.insert(owner, rows);
    } catch (error) {
      if (isPlain || !isFault(error, "refused_value")) throw error;
      if (jobs.length === 1) return await insert(jobs, { isPlain: true });
      return [...(await insert(jobs.slice(0, jobs.length >> 1))), ...(await insert(jobs.slice(jobs.length >> 1)))];
    }
  }

  for (let isDone = status.waitingCount === 0; ;) {
    const page = isDone ? [] : await commands.readAfter();
    const last = page.at(-1)?.sequence;
    if (last === undefined) return { owner, isDone: true };
    // Everything up to `saved` is a row already, unless the server has counted those numbers again.
    if ((await insert(page)).some((sequence) => sequence <= owner.saved)) await commands.noteGap(OUT_OF_ORDER);
    owner = { ...owner, saved: Math.max(owner.saved, last) };
    await commands.noteSaved(owner.saved);
    await commands.drop(page);
    isDone = last >= status.lastSequence;
    if (!isDone && !goesOn()) return { owner, isDone };
  }
}
