/** Tells when an archiver has finished. */

import { setTimeout as pause } from "node:timers/promises";
import { QueueKeys } from "../../dist/features/command/queue-keys.js";
import { pastWaitingKey } from "../../dist/transition/store/keys.js";
import { Exchange } from "../wire.ts";

const POLL_MS = 10;

/** Resolves once no snapshot waits, so that every row is committed. */
export async function untilArchived(connection: string, queue: string): Promise<void> {
  const exchange = await Exchange.open(connection);
  try {
    while ((await exchange.ask("ZCARD", pastWaitingKey(new QueueKeys(queue).base))) !== 0) await pause(POLL_MS);
  } finally {
    exchange.close();
  }
}
