/**
 * The queries for a page of rows. A page walks the one index that its filter names, for a bounded number of entries,
 * and applies the other conditions outside that limit. So its cost depends on neither the planner nor the table's size.
 */

import { columnText } from "./history-row.ts";
import { IS_FAILURE, IS_KEPT, ROW_KEY } from "./history-schema.ts";
import type { EndingKind } from "./past-job.ts";
import type { Statement } from "./sql.ts";

/** Which rows to list. All of its conditions must hold. */
export interface RowFilter {
  readonly id?: string | undefined;
  readonly jobId?: string | undefined;
  readonly tag?: string | undefined;
  readonly lane?: string | undefined;
  readonly scheduler?: string | undefined;
  readonly name?: string | undefined;
  /** The earliest and latest time of the ending, in Unix ms. Inclusive. */
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  /** Only rows with one of these endings. */
  readonly last?: readonly EndingKind[] | undefined;
  /** The sequence number at which the last page ended. */
  readonly cursor?: number | undefined;
  readonly isDescending?: boolean | undefined;
}

/** A page ends at this many rows, or with the row that takes it past this many bytes. */
export interface PageLimits {
  readonly rows: number;
  readonly bytes: number;
}

/** The most index entries that a page looks at: a few ms when they are cached. */
const SCAN_ROWS = 2000;

const FAILURES: readonly EndingKind[] = ["dead", "cancelled", "expired"];
const HAS_TAG = `EXISTS (SELECT 1 FROM echomq_history_tags t
  WHERE t.tag = ? AND t.queue = s.queue AND t.sequence = s.sequence AND t.id = s.id)`;

/** A condition, which applies if it has a value. */
type Condition = readonly [text: string, value: string | number | null | undefined];

/** Returns the `FROM` and `WHERE` of the rows in the narrowest index that a filter names. */
export function indexOf(queue: string, filter: RowFilter): Required<Pick<Statement, "text" | "values">> {
  const [text, value] = equalities(filter, "tag = ?").find(([, given]) => given !== undefined) ?? [];
  const isOfFailures = filter.last?.every((ending) => FAILURES.includes(ending)) === true;
  // Failures are usually rarer than a name.
  if (value === undefined || (isOfFailures && text === "name = ?"))
    return { text: `echomq_history WHERE ${isOfFailures ? IS_FAILURE : IS_KEPT} AND queue = ?`, values: [queue] };
  const tags = text === "tag = ?" ? "echomq_history_tags JOIN echomq_history USING (queue, sequence, id)" : undefined;
  return { text: `${tags ?? "echomq_history"} WHERE ${text} AND queue = ?`, values: [value, queue] };
}

/**
 * Returns a query for the sequence number at which the scan ends, if it does, and one for the rows. Each row has
 * `found`, the number of rows before the limit in bytes.
 *
 * @param leadMs how far a sequence number has been ahead of its row's time. It is never behind.
 */
export function pageQueries(queue: string, filter: RowFilter, limits: PageLimits & { leadMs: number }): Statement[] {
  const { isDescending, last } = filter;
  const [since, until] = [whole(filter.since, Math.ceil), whole(filter.until, Math.floor)];
  const order = `ORDER BY sequence ${isDescending ? "DESC" : "ASC"}`;
  // A planner may start from either of two bounds on the same side, so each side gets one.
  const after = Math.max((since ?? 0) * 1000 - 1, isDescending ? 0 : (filter.cursor ?? 0));
  const before = Math.min(
    ((until ?? Infinity) + limits.leadMs + 1) * 1000,
    isDescending ? (filter.cursor ?? Infinity) : Infinity,
  );
  const index = indexOf(queue, filter);
  const scan = `${index.text} AND sequence > ? AND sequence < ? ${order}`;
  const values = [...index.values, ...[after, before].map((bound) => whole(bound, Math.floor) ?? 0)];
  const times: Condition[] = [
    ["finished_at >= ?", since],
    ["finished_at <= ?", until],
  ];
  const conditions = [...equalities(filter, HAS_TAG), ...times].filter(([, value]) => value !== undefined);
  const endings = last === undefined ? IS_KEPT : `ending IN (${["''", ...last.map(() => "?")].join()})`;
  const matches = `SELECT ${ROW_KEY}, bytes
    FROM (SELECT ${ROW_KEY}, ending, bytes, name, job_id, lane, scheduler_id FROM ${scan} LIMIT ${SCAN_ROWS}) s
    WHERE ${[...conditions.map(([text]) => text), endings].join(" AND ")} ${order} LIMIT ?`;
  const page = `SELECT ${ROW_KEY}, count(*) OVER () AS found, sum(bytes) OVER (${order}) - bytes AS earlier
    FROM (${matches}) m`;
  return [
    { text: `SELECT sequence FROM ${scan} LIMIT 1 OFFSET ${SCAN_ROWS - 1}`, values },
    {
      text: `SELECT id, sequence, ending, format, data, result, record, found
        FROM (${page}) p JOIN echomq_history USING (${ROW_KEY}) WHERE earlier <= CAST(? AS bigint) ${order}`,
      values: [
        ...values,
        ...conditions.map(([, value]) => value ?? null),
        ...(last ?? []),
        ...[limits.rows, limits.bytes].map((limit) => whole(limit, Math.floor) ?? 0),
      ],
    },
  ];
}

/** The narrowest first. */
function equalities({ id, jobId, tag, scheduler, lane, name }: RowFilter, hasTag: string): Condition[] {
  const texts = { "id = ?": id, "job_id = ?": jobId, [hasTag]: tag, "scheduler_id = ?": scheduler };
  const all = Object.entries({ ...texts, "lane = ?": lane, "name = ?": name });
  return all.map(([text, value]) => [text, columnText(value) ?? undefined]);
}

/** PostgreSQL refuses a fraction or an infinity for a `bigint`. */
function whole(value: number | undefined, round: (value: number) => number): number | undefined {
  return value && Math.max(0, Math.min(round(value), Number.MAX_SAFE_INTEGER));
}
