/**
 * Reads the server's clock, which times all queue operations because client clocks may be wrong.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { listOf, numberReply } from "./command-reply.ts";

/** Returns the server time in Unix ms, rounded down. */
export async function readServerNow(engine: Engine): Promise<number> {
  const [seconds, micros] = listOf(await engine.command(["TIME"]));
  return numberReply(seconds) * 1000 + Math.floor(numberReply(micros) / 1000);
}
