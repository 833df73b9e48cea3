/**
 * What a retry asks of the server besides its mode.
 *
 * Two retries can choose the same dead job. If the job dies again between them, its state cannot tell the second one
 * that it is late, but the time of its death can.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import { CONDITION_WORD, NEWEST_WORD } from "../../../protocol/shared-values.ts";
import { listOf } from "../../command/command-reply.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { readServerNow } from "../../command/server-clock.ts";

export interface RetryTerms {
  /** A job that has ended after this time is left alone. */
  readonly endedBy: number;
  /** The step to run again. It is marked together with the retry, so an interruption leaves no mark behind. */
  readonly fromStep?: string | undefined;
  /** A job that newer data has superseded is left alone. A bulk retry always does that. */
  readonly onlyNewest?: boolean;
}

/** Encodes terms as the values before the IDs of a `retry` or `plain` step. */
export function termValues(terms: RetryTerms | undefined): Bytes[] {
  if (terms === undefined) return [];
  return [terms.onlyNewest ? NEWEST_WORD : CONDITION_WORD, String(terms.endedBy), bytesOf(terms.fromStep ?? "")];
}

/** The time by which the jobs that are dead now have died. It includes this millisecond only if one has died in it. */
export async function readDeadBy(engine: Engine, queue: string): Promise<number> {
  const [now, newest] = await Promise.all([
    readServerNow(engine),
    engine.command(["ZRANGE", new QueueKeys(queue).dead, "-1", "-1", "WITHSCORES"]),
  ]);
  const diedAt = Number(listOf(newest).flat()[1]);
  return Number.isSafeInteger(diedAt) ? Math.max(now - 1, diedAt) : now - 1;
}

/** Decodes the field `finished_at`. A job without a valid one counts as having ended long ago, as on the server. */
export function endedAtOf(field: Bytes | undefined): number {
  return /^\d{1,15}$/.test(field ?? "") ? Number(field) : 0;
}
