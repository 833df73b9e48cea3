/**
 * Moves snapshots to the database. Each step can be repeated, and a snapshot is dropped only after its row is
 * committed, so any number of clients may do this at once, and crash at any point.
 */

import { bytesFrom, textOf } from "../../protocol/bytes.ts";
import { readEach } from "../command/job-place.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import type { RuleSource } from "../search/implied-matches.ts";
import type { History } from "./history.ts";
import { linkRows } from "./history-link.ts";
import { type HistoryRow, pastJobOf, rowOf, rowsOf } from "./history-row.ts";
import { isFault, type Owner } from "./history-tables.ts";
import { addImpliedFields } from "./implied-fields.ts";
import { type HistoryStatus, SnapshotCommands } from "./snapshot-commands.ts";
import type { Snapshot } from "./snapshot-reader.ts";

/**
 * One transaction ends with the page that reaches either limit. It writes each index page that it touches once, so a
 * backlog costs less in large ones.
 */
const BATCH = { rows: 2000, bytes: 2 ** 22 };

const OUT_OF_ORDER = "The server has lost writes and its clock has gone back, so some endings may be out of order.";

/**
 * Saves the snapshots that `status` has counted, batch by batch while `goesOn` allows. Returns the queue's entry, and
 * whether it has saved them all.
 */
export async function saveSnapshots(
  place: QueuePlace | (QueuePlace & RuleSource),
  history: History,
  { status, goesOn = () => true }: { readonly status: HistoryStatus; readonly goesOn?: () => boolean },
): Promise<{ readonly owner: Owner; readonly isDone: boolean }> {
  const { engine, queue } = place;
  const commands = new SnapshotCommands(engine, queue);
  let owner = await linkRows({ engine, queue }, history, status);

  /** It keeps no snapshot's fields, which would lengthen each garbage collection. */
  async function readBatch(after = 0) {
    const [pages, rows]: [Pick<Snapshot, "entry">[][], HistoryRow[]] = [[], []];
    for (let bytes = 0, last = after; last < status.lastSequence && rows.length < BATCH.rows && bytes < BATCH.bytes;) {
      const page = await commands.readAfter(last);
      if ((page[0]?.sequence ?? Infinity) > status.lastSequence) break;
      pages.push(page.map(({ entry }) => ({ entry })));
      if ("codec" in place) await readEach(page, (job) => addImpliedFields(place, job));
      rows.push(...(await rowsOf(page, engine.ports)));
      for (const snapshot of page) [bytes, last] = [bytes + snapshot.bytes, snapshot.sequence];
    }
    return rows.length === 0 ? undefined : { pages, rows };
  }

  /** Halves a batch until it has found the row that the database refuses, and stores that as a plain one. */
  async function insert(rows: readonly HistoryRow[]): Promise<number[]> {
    try {
      return await history.tables.insert(owner, rows);
    } catch (error) {
      if (!isFault(error, "refused_value")) throw error;
    }
    const half = rows.length >> 1;
    if (half > 0) return [...(await insert(rows.slice(0, half))), ...(await insert(rows.slice(half)))];
    const job = pastJobOf({ ...rows[0], record: textOf(bytesFrom(rows[0]?.record as Uint8Array)) });
    return await history.tables.insert(owner, [await rowOf(job, engine.ports, { isPlain: true })]);
  }

  let batch = status.waitingCount === 0 ? undefined : await readBatch();
  while (batch !== undefined) {
    const last = (batch.rows.at(-1) as HistoryRow).sequence;
    const isLast = !goesOn();
    // The next batch is encoded while the database works.
    const [inserted, next] = await Promise.all([insert(batch.rows), isLast ? undefined : readBatch(last)]);
    // Everything up to `saved` is a row already, unless the server has counted those numbers again.
    // The gap covers the rows that are now ahead of the clock, since each looks like its job's last.
    if (inserted.some((sequence) => sequence <= owner.saved))
      await commands.noteGap(OUT_OF_ORDER, Math.max(0, Math.ceil(owner.saved / 1000) - status.now));
    owner = { ...owner, saved: Math.max(owner.saved, last) };
    await commands.noteSaved(owner.saved);
    let isDropped = true;
    for (const page of batch.pages) isDropped = await commands.drop(page);
    if (isLast && last < status.lastSequence) return { owner, isDone: false };
    // Another archiver may have dropped only the start of a page. The last page goes only after all others.
    batch = isDropped ? next : await readBatch();
  }
  return { owner, isDone: true };
}
