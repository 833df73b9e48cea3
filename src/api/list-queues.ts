/** The public function that discovers queues. */

import { type QueueNamesOptions, readQueueNames } from "../features/command/queue-names.ts";
import { connect } from "../runtime/connection/connect.ts";
import type { Connected } from "./connected.ts";

/**
 * Options of {@link listQueues}.
 * @interface
 */
export type ListQueuesOptions = QueueNamesOptions & Connected;

/**
 * Returns the names of the queues that producers and workers have registered, in byte order.
 *
 * @throws EchoMQError `invalid_connection`, `unknown_option`, `invalid_option`.
 */
export async function listQueues({ connection, ...options }: ListQueuesOptions = {}): Promise<string[]> {
  const lease = connect(connection);
  try {
    return await readQueueNames(lease.engine, options);
  } finally {
    await lease.release();
  }
}
