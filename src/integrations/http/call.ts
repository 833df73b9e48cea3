/** An authorised request, as the actions get it. */

import type { Queue } from "../../api/queue.ts";

export interface Call {
  readonly request: Request;
  readonly queue: Queue;
  readonly lane: string | undefined;
  /** The ID or `jobId` in the path; empty if it has none. */
  readonly id: string;
  /** Asks a paged route for what precedes this sequence number. */
  readonly before: number | undefined;
  readonly idempotencyKey: string | undefined;
}
