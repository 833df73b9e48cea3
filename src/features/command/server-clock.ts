/**
 * Reads the server's clock, which times all queue operations because client clocks may be wrong.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { isNodeFailure } from "../../core/engine/node-status.ts";
import { listOf, numberReply } from "./command-reply.ts";

/** Returns the server time in Unix ms, rounded down. */
export async function readServerNow(engine: Engine): Promise<number> {
  const reply = await engine.command(["TIME"]).catch((error: unknown) => {
    if (!isNodeFailure(engine, error)) throw error;
    // Any primary can answer, and the next call goes to another one.
    return engine.command(["TIME"]);
  });
  const [seconds, micros] = listOf(reply);
  return numberReply(seconds) * 1000 + Math.floor(numberReply(micros) / 1000);
}
