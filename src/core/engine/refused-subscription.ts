/** When to repeat a `SUBSCRIBE` that the server has refused. From Redis 8.8, a full server refuses it. */

import { isEchoMQError } from "../../protocol/errors.ts";

/** The interval between attempts, in ms. */
export const RESUBSCRIBE_MS = 2000;

/** Whether the same connection may accept the subscription later. */
export function isRefusedForNow(error: unknown): boolean {
  return isEchoMQError(error, "out_of_memory") || isEchoMQError(error, "server_busy");
}
