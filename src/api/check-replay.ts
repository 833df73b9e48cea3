/** The public `checkReplay`, which also opens a queue for a definition. */

import { type DefinedQueue, definitionOf } from "../features/job/definition.ts";
import type { QueueCore } from "../features/queue/queue.ts";
import type { PayloadMap } from "../features/queue/queue-options.ts";
import {
  type CheckedHandler,
  type ReplayOptions,
  type ReplayReport,
  replayWorkflows,
} from "../features/replay-check/check-replay.ts";
import type { Connected } from "./connected.ts";
import { Queue } from "./queue.ts";

/**
 * Options of {@link checkReplay}. Pass the worker's `schemas`, `workflows` and `queues` if it has any. `connection`
 * goes with a definition, because a `Queue` has its own.
 */
export interface CheckReplayOptions extends ReplayOptions, Connected {}

/**
 * Lists the unfinished workflows that would be blocked if `handler` were deployed, and with a definition the stored
 * data that it would reject. It runs schemas and the code between steps, but no step's function, and writes nothing.
 *
 * @throws EchoMQError `invalid_handler`, `invalid_option`, `unknown_option`.
 * @example
 * const report = await checkReplay(billing, handlers, { connection });
 * if (report.blockedCount > 0 || report.data?.invalidCount) process.exitCode = 1;
 */
export async function checkReplay<Payloads extends PayloadMap<Payloads>>(
  queue: QueueCore<Payloads> | DefinedQueue<unknown, Payloads>,
  handler: CheckedHandler<Payloads>,
  options: CheckReplayOptions = {},
): Promise<ReplayReport> {
  if (definitionOf(queue) === undefined) return await replayWorkflows(queue as QueueCore<Payloads>, handler, options);
  const { connection, ...others } = options;
  const opened = new Queue(queue as DefinedQueue<Payloads>, connection === undefined ? {} : { connection });
  try {
    return await replayWorkflows(opened, handler, others);
  } finally {
    await opened.close();
  }
}
