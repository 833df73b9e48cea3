/**
 * The rows of the suite `calls`. A row has the name of the method that it times, such as `getJob` of `Queue` or
 * `Lane.pause`, and a variant follows a hyphen.
 *
 * | Field | Meaning |
 * | --- | --- |
 * | `given(scene)` | Prepares the queue |
 * | `echomq(scene, at)` | Makes call number `at`, and returns its result |
 * | `bullmq` | The same for BullMQ, if it has the call. `true` means the same code |
 * | `cli`, `http`, `python` | Return the arguments of that call for the interface; see `caller/` |
 * | `check(scene, results)` | Throws unless the calls did their work |
 * | `of`, `sizes` | What the two sizes count |
 * | `calls` | The most calls in a run |
 * | `isPerItem` | One call handles all items, and its cost is divided by the size |
 * | `covers` | Further methods that the row calls |
 */

import { BULK_ROWS } from "./row/bulk.mjs";
import { FLOW_ROWS } from "./row/flow.mjs";
import { HISTORY_ROWS } from "./row/history.mjs";
import { JOB_ROWS } from "./row/job.mjs";
import { LANE_ROWS } from "./row/lane.mjs";
import { LISTING_ROWS } from "./row/listing.mjs";
import { OUTBOX_ROWS } from "./row/outbox.mjs";
import { SCHEDULER_ROWS } from "./row/scheduler.mjs";
import { SETTING_ROWS } from "./row/setting.mjs";
import { STREAM_ROWS } from "./row/stream.mjs";
import { TENANT_ROWS } from "./row/tenant.mjs";
import { WORKER_ROWS } from "./row/worker.mjs";
import { WORKFLOW_ROWS } from "./row/workflow.mjs";

/** The fields that this file reads. */
interface RowSource {
  readonly echomq?: unknown;
  readonly bullmq?: unknown;
  readonly python?: unknown;
  readonly check: unknown;
}

const USUAL = { of: "jobs", sizes: [200, 2000], calls: 200, isPerItem: false, covers: [] as string[] };

export const ROWS = Object.entries<RowSource>({
  ...JOB_ROWS,
  ...LISTING_ROWS,
  ...BULK_ROWS,
  ...SETTING_ROWS,
  ...SCHEDULER_ROWS,
  ...WORKFLOW_ROWS,
  ...LANE_ROWS,
  ...FLOW_ROWS,
  ...WORKER_ROWS,
  ...STREAM_ROWS,
  ...OUTBOX_ROWS,
  ...HISTORY_ROWS,
  ...TENANT_ROWS,
}).map(([name, row]) => ({
  ...USUAL,
  ...row,
  name,
  bullmq: row.bullmq === true ? row.echomq : row.bullmq,
  asyncPython: row.python,
}));
