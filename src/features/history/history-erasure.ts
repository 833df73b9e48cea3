/** Erases the rows of some jobs. Snapshots become rows first, so a stalled archiver finds their keys taken. */

import { type AbortOptions, onlySignalOf } from "../../core/support/abort.ts";
import { assertLane, invalidOption } from "../../core/support/option-check.ts";
import type { SignalLike } from "../../core/support/signal.ts";
import { readEach } from "../command/job-place.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { aliasName, isJobId } from "../deduplication/dedup-name.ts";
import { assertTag } from "../job/job-tags.ts";
import type { BulkSource } from "../search/bulk-actions.ts";
import { ImpliedMatches } from "../search/implied-matches.ts";
import { historyOf, requireHistory } from "./history.ts";
import { hasHistory, readOwner } from "./history-link.ts";
import type { PageLimits, RowFilter } from "./history-listing.ts";
import type { HistoryTables, Owner } from "./history-tables.ts";
import { type PastJob, storedJobOf } from "./past-job.ts";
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

const PAGE: PageLimits = { rows: 500, bytes: 2 ** 22 };

/** `Queue` documents it. */
export async function eraseHistory(
  source: BulkSource,
  subject: HistorySubject,
  options?: AbortOptions,
): Promise<number> {
  const filter = filterOf(subject);
  const signal = onlySignalOf(options, "eraseHistory");
  const rows = await RowErasure.open(source, signal);
  if (rows === undefined) return 0;
  let count = await rows.erase(filter);
  const { tag, lane } = filter;
  const implied = await ImpliedMatches.forAction(
    source,
    { tag, lane },
    { isThorough: source.definition !== undefined },
  );
  if (implied.mayLackLane || implied.mayLackTag)
    for await (const page of rows.matches(filter, implied)) count += await rows.eraseJobs(page.map(({ id }) => id));
  await rows.tables.purge();
  implied.warn(source.logger);
  return count;
}

/** The rows of one queue, with every ending from before they were opened. End an erasure with `tables.purge`. */
export class RowErasure {
  readonly tables: HistoryTables;
  readonly #owner: Owner;
  readonly #signal: SignalLike | undefined;

  private constructor(tables: HistoryTables, owner: Owner, signal: SignalLike | undefined) {
    this.#signal = signal;
    this.tables = tables;
    this.#owner = owner;
  }

  /** Returns `undefined` if the queue has no history. Throws `history_unavailable` if it may have some out of reach. */
  static async open(place: QueuePlace, signal?: SignalLike): Promise<RowErasure | undefined> {
    const status = await new SnapshotCommands(place.engine, place.queue).status();
    if (!hasHistory(status)) {
      // A server that has lost its data knows of no rows, and that must not pass for an erasure.
      const own = historyOf(place.engine);
      if (own?.hasDatabase !== true || (await readOwner(place, own, status)) === undefined) return undefined;
    }
    const history = requireHistory(place);
    return new RowErasure(history.tables, (await saveSnapshots(place, history, { status })).owner, signal);
  }

  async *pages(filter: RowFilter): AsyncGenerator<PastJob[]> {
    for (let cursor: number | undefined = 0; cursor !== undefined;) {
      this.#signal?.throwIfAborted();
      const page = await this.tables.list(this.#owner, { ...filter, cursor }, PAGE);
      yield page.jobs;
      ({ cursor } = page);
    }
  }

  /**
   * Yields the endings with a tag or lane. If their data can imply that, no index has them all, so it reads every row.
   */
  async *matches({ tag, lane }: RowFilter, implied: ImpliedMatches): AsyncGenerator<PastJob[]> {
    const indexed = { tag: implied.mayLackTag ? undefined : tag, lane: implied.mayLackLane ? undefined : lane };
    for await (const page of this.pages(indexed)) {
      const verdicts = await readEach(page, ({ fields }) => implied.test(storedJobOf(fields, "payload")));
      yield page.filter((_, at) => verdicts[at]);
    }
  }

  /** Returns of how many jobs it has erased the rows. */
  async erase(filter: RowFilter): Promise<number> {
    let count = 0;
    for (let some = 1; some > 0; count += some) {
      this.#signal?.throwIfAborted();
      some = await this.tables.eraseSome(this.#owner, filter);
    }
    return count;
  }

  /** Like {@link erase}, for jobs that are known by their IDs. */
  async eraseJobs(ids: readonly string[]): Promise<number> {
    let count = 0;
    for (let at = 0; at < ids.length; at += PAGE.rows)
      count += await this.tables.eraseJobs(this.#owner, ids.slice(at, at + PAGE.rows));
    return count;
  }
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
