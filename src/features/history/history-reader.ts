/**
 * Reads one queue's endings, wherever they are.
 *
 * An ending moves one way: a snapshot is deleted only after its row is stored. So every method reads the snapshots
 * first and the rows afterwards, and misses none that moves meanwhile.
 */

import { missingAmong } from "../command/missing-jobs.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { isJobId } from "../deduplication/dedup-name.ts";
import { type History, historyOf, noDatabase } from "./history.ts";
import { hasHistory, openRows, type QueueRows } from "./history-link.ts";
import type { PageLimits, RowFilter } from "./history-listing.ts";
import type { RowPage } from "./history-tables.ts";
import type { PastJob } from "./past-job.ts";
import { type HistoryStatus, type JobName, SnapshotCommands } from "./snapshot-commands.ts";
import { searchSnapshots } from "./snapshot-search.ts";

/** One call's access to a queue's history. A method that needs the database throws `history_unavailable` without it. */
export class HistoryReader {
  readonly snapshots: SnapshotCommands;
  readonly history: History;
  readonly #place: QueuePlace;
  #rows: QueueRows | undefined;

  constructor(place: QueuePlace, history: History) {
    this.snapshots = new SnapshotCommands(place.engine, place.queue);
    this.history = history;
    this.#place = place;
  }

  /** Returns `undefined` for a client that does not read history. */
  static of(place: QueuePlace): HistoryReader | undefined {
    const history = historyOf(place.engine);
    return history && new HistoryReader(place, history);
  }

  /**
   * Like {@link HistoryReader.of}, for a call that reads nothing else. It throws `history_unavailable` instead of
   * returning `undefined`, unless the queue has no history.
   */
  static async required(place: QueuePlace): Promise<HistoryReader | undefined> {
    const reader = HistoryReader.of(place);
    if (reader !== undefined || !(await isUnsearched(place))) return reader;
    throw noDatabase(place.queue);
  }

  /** Whether the queue has history, or has had it. */
  async isInUse(): Promise<boolean> {
    return this.history.isDeclared || (await isKnownToServer(this.snapshots));
  }

  /** Returns `undefined` while the queue has no rows. */
  async rows(status?: HistoryStatus): Promise<QueueRows | undefined> {
    this.#rows ??= await openRows(this.#place, this.history, status);
    return this.#rows;
  }

  /** Returns the last ending of a job or a `jobId`. For a job that is in memory, it needs no database. */
  async last(name: JobName): Promise<PastJob | "in-memory" | undefined> {
    if (!this.history.isDeclared && !(await this.snapshots.hasState())) return undefined;
    const [{ isLive, snapshots }, status] = await Promise.all([this.snapshots.find(name, 1), this.snapshots.status()]);
    if (isLive) return "in-memory";
    // A client that lacks its database would otherwise work until the archiver comes, and seem to fail at random.
    if (snapshots.length > 0 && this.history.hasDatabase) return snapshots[0];
    const rows = await this.rows(status);
    return (await rows?.list({ ...name, isDescending: true }, { rows: 1, bytes: 1 }))?.jobs[0];
  }

  /** Returns the newest endings of a job or a `jobId` before a sequence number, newest first. */
  async endings(name: JobName, before: number, limits: PageLimits): Promise<PastJob[]> {
    const { snapshots, hasMore } = await this.snapshots.find(name, limits.rows, { before });
    const waiting = snapshots.filter((_, at) => sizeOf(snapshots.slice(0, at)) < limits.bytes);
    const left = { rows: limits.rows - waiting.length, bytes: limits.bytes - sizeOf(waiting) };
    if (left.rows <= 0 || left.bytes <= 0) return waiting;
    const cursor = waiting.at(-1)?.sequence ?? before;
    if (hasMore) return [...waiting, ...(await this.endings(name, cursor, left))];
    const filter = { ...name, cursor, isDescending: true };
    return [...waiting, ...((await (await this.rows())?.list(filter, left))?.jobs ?? [])];
  }

  /** Returns the number of each job's last ending, if it has one, and whether the job is in memory. */
  async locate(ids: readonly string[]): Promise<Map<string, { readonly last: number; readonly isInMemory: boolean }>> {
    if (ids.length === 0) return new Map();
    const missing = new Set(await missingAmong(this.#place, ids));
    const waiting = await this.snapshots.newestSequences(ids);
    const saved = await (await this.rows())?.lastEndings(ids, Number.MAX_SAFE_INTEGER);
    return new Map(
      ids.flatMap((id) => {
        const last = waiting.get(id) ?? saved?.get(id)?.sequence;
        return last === undefined ? [] : [[id, { last, isInMemory: !missing.has(id) }]];
      }),
    );
  }

  /** Reads the endings next to the filter's cursor. Snapshots are not filtered by `id`, `jobId` or `last`. */
  async page(filter: RowFilter, limits: PageLimits): Promise<RowPage> {
    const { isDescending } = filter;
    const readRows = async (): Promise<RowPage> =>
      (await (await this.rows())?.list(filter, limits)) ?? { jobs: [], cursor: undefined };
    // Rows are older than snapshots, so they come first when ascending.
    const early = isDescending ? undefined : await readRows();
    if (early !== undefined && !isEmpty(early)) return fromRows(early);
    const waiting = await searchSnapshots(this.#place, filter, limits.rows);
    if (isDescending) return isEmpty(waiting) ? await readRows() : waiting;
    const moved = await readRows();
    return isEmpty(moved) ? waiting : fromRows(moved);
  }
}

/** A `jobId` can be given as an integer. */
export function jobNameOf(idOrAlias: string | number): JobName {
  return isJobId(idOrAlias) ? { id: idOrAlias } : { jobId: String(idOrAlias) };
}

/** Keeps a client that was given no database from answering "not found" while the server records its endings. */
export async function assertNeedsNoDatabase(place: QueuePlace & { readonly lacksDatabase?: boolean }): Promise<void> {
  if (place.lacksDatabase === true && (await new SnapshotCommands(place.engine, place.queue).isRecording()))
    throw noDatabase(place.queue);
}

/** Whether the queue has history that this client does not read. */
export async function isUnsearched({ engine, queue }: QueuePlace): Promise<boolean> {
  return historyOf(engine) === undefined && (await isKnownToServer(new SnapshotCommands(engine, queue)));
}

/** The stored size of some endings, in bytes. */
export function sizeOf(jobs: readonly PastJob[]): number {
  let bytes = 0;
  for (const { fields, sideKeys } of jobs) {
    for (const value of fields.values()) bytes += value.length;
    for (const { items } of sideKeys) for (const item of items) bytes += String(item).length;
  }
  return bytes;
}

/** Whether the server knows of the queue's history. It costs one command if there is none. */
export async function isKnownToServer(snapshots: SnapshotCommands): Promise<boolean> {
  return (await snapshots.hasState()) && hasHistory(await snapshots.status());
}

function isEmpty({ jobs, cursor }: RowPage): boolean {
  return jobs.length === 0 && cursor === undefined;
}

/** The end of the rows is not the end of an ascending read, because snapshots may follow. */
function fromRows({ jobs, cursor }: RowPage): RowPage {
  return { jobs, cursor: cursor ?? jobs.at(-1)?.sequence };
}
