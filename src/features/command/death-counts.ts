/** Reads how many of a queue's failed jobs were cancelled, and how many had a failed clean-up. */

import type { Engine } from "../../core/engine/engine.ts";
import { metricsKey } from "../../transition/store/keys.ts";
import { listOf } from "./command-reply.ts";
import type { QueueKeys } from "./queue-keys.ts";
import { DEATH_WORDS, type DeathWord } from "./state-names.ts";

/** Send it before reading `failed`, so that a subset is never the larger number. A damaged counter reads as 0. */
export async function readDeathCounts(engine: Engine, { base }: QueueKeys): Promise<Record<DeathWord, number>> {
  const values = listOf(await engine.command(["HMGET", metricsKey(base, "failed"), ...DEATH_WORDS])).map(Number);
  const [cancelled = 0, failedCleanUps = 0] = values.map((value) => (Number.isSafeInteger(value) ? value : 0));
  return { cancelled, failed_clean_ups: failedCleanUps };
}
