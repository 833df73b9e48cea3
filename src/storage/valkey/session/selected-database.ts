/** Finds the database of a caller-owned client. It differs from the `db` option after `client.select()`. */

import type { Logger } from "../../../core/engine/ports.ts";
import { errorFromReply } from "../../../core/engine/rejection.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { ABSENT_KEY } from "../../../protocol/key-names.ts";
import { rejectionText } from "../call/call.ts";
import type { LibraryClient } from "../client-types.ts";

/** The most databases that are tried when `CLIENT INFO` is blocked. */
const DATABASES_MAX = 256;

/**
 * Asks the server, and returns the client's `db` option if the server does not say.
 *
 * @throws EchoMQError `invalid_connection` if the client is in subscriber mode. Other errors are temporary.
 */
export async function selectedDatabase(client: LibraryClient, logger: Logger): Promise<number> {
  const info = await replyText(client, "client", ["INFO"]);
  const reported = / db=(\d+)/.exec(info)?.[1];
  if (reported !== undefined) return Number(reported);
  for (let db = 0; db < DATABASES_MAX; db++) {
    // Moving a key that does not exist changes nothing, and fails only for the current database.
    const reply = await replyText(client, "move", [ABSENT_KEY, String(db)]);
    if (reply.includes("are the same")) return db;
    if (reply !== "0") break;
  }
  const db = Number((client.options as { db?: unknown }).db ?? 0);
  if (info.startsWith("NOPERM")) {
    logger.warn(`Using database ${db} from the client's options. Allow +client|info so that EchoMQ can verify it.`);
  }
  return db;
}

/** Returns a reply, or a permanent error reply, as text. */
async function replyText(client: LibraryClient, name: string, args: string[]): Promise<string> {
  try {
    return String(await client.callBuffer(name, args));
  } catch (cause) {
    const text = rejectionText(cause);
    if (text !== undefined && errorFromReply(text).code !== "server_busy") return text;
    if (!isInSubscriberMode(cause)) throw cause;
    const message = "The client is subscribed to channels and cannot run commands. Pass a separate client.";
    throw new EchoMQError("invalid_connection", message, { cause });
  }
}

/** Whether the client library rejected a command because its connection is subscribed to channels. */
function isInSubscriberMode(error: unknown): boolean {
  return error instanceof Error && error.message.includes("subscriber mode");
}
