/** Fills a history with realistic rows fast, by having the database copy one that an archiver has written. */

import { DIALECTS } from "../../../src/features/history/history-schema.ts";

/** What {@link fillRows} needs of a database. */
export interface Fillable {
  readonly dialect: "sqlite" | "postgres";
  query(text: string): Promise<Record<string, unknown>[]>;
}

/** The options of the job to copy. Copy `n` has `order-n`, and the lane and tag of the tenant `n % tenants`. */
export const TEMPLATE = { jobId: "order-=N=", lane: "lane-=T=", tags: ["tenant:=T=", "all"] };

const SLICE_ROWS = 100_000;

/** The ID of copy `n`. */
export const copyId = (n: number): string => `JOB${10_000_000_000 + n}`.replace("JOB1", "JOB0");

/**
 * Adds the copies 1 to `count` of the queue's row of a {@link TEMPLATE} job. They end `everyMs` apart, before that job.
 */
export async function fillRows(database: Fillable, { queue = "", count = 0, tenants = 1000, everyMs = 1000 }) {
  const filled = (column: string) =>
    `replace(replace(${column}, '=N=', CAST(n AS text)), '=T=', CAST(n % ${tenants} AS text))`;
  const time = `finished_at - (${count + 1} - n) * ${everyMs}`;
  const id = "'JOB0' || substr(CAST(10000000000 + n AS text), 2)";
  const record = `replace(${filled("record")}, '"finished_at","' || finished_at, '"finished_at","' || (${time}))`;
  for (let from = 1; from <= count; from += SLICE_ROWS) {
    await database.query(`WITH RECURSIVE numbers (n) AS (SELECT CAST(${from} AS bigint)
        UNION ALL SELECT n + 1 FROM numbers WHERE n < ${Math.min(count, from + SLICE_ROWS - 1)})
      INSERT INTO echomq_history SELECT queue, ${id}, (${time}) * 1000, ${time}, ending, format, bytes, name,
        ${filled("job_id")}, ${filled("lane")}, scheduler_id, parent_id, ${filled("tags")}, ${time} - 50, ${time} - 20,
        attempts, error, ${filled("data")}, result, ${record}
      FROM echomq_history CROSS JOIN numbers WHERE queue = '${queue}' AND job_id = '${TEMPLATE.jobId}'`);
  }
  await database.query(`INSERT INTO echomq_history_tags SELECT t.value, h.queue, h.sequence, h.id
    FROM echomq_history h, ${DIALECTS[database.dialect].tags} WHERE queue = '${queue}' ORDER BY 1, 3 ON CONFLICT DO NOTHING`);
}
