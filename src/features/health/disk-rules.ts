/** The problems of a store whose disk is failing. */

import { isRejectedCommand } from "../../core/engine/connection-errors.ts";
import { errorPrefix, NOT_READ, READ_CHECK, WRITE_CHECK } from "../../core/engine/rejection.ts";
import { textOf } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import type { Finding, QueueCheck } from "./queue-check.ts";

export const NOT_WRITABLE =
  "The store cannot write to its disk, so jobs can be neither added nor run. Free up space, or read its log for another cause.";

/** A server refuses `PING` exactly while it refuses writes. `INFO` also shows disk errors that it ignores. */
export async function findNotWritable({ engine, keys }: QueueCheck): Promise<Finding[]> {
  try {
    await engine.command(["PING", WRITE_CHECK], keys.meta);
  } catch (error) {
    if (isDiskError(error)) return [{ message: NOT_WRITABLE, explains: ({ state }) => state !== "dead" }];
    if (!isRejectedCommand(error)) throw error;
  }
  return [];
}

/** Asks a folder whether it cannot read a value, and for the way out. Any other store only echoes the question. */
export async function findNotReadable({ engine, keys }: Pick<QueueCheck, "engine" | "keys">): Promise<Finding[]> {
  try {
    const reply = String(await engine.command(["PING", READ_CHECK], keys.meta));
    return reply.startsWith(NOT_READ) ? [{ message: textOf(reply) }] : [];
  } catch (error) {
    if (isDiskError(error) || isRejectedCommand(error)) return [];
    throw error;
  }
}

function isDiskError(error: unknown): boolean {
  return isEchoMQError(error) && errorPrefix(error.message) === "MISCONF";
}
