/**
 * Recognises a generated ID that belongs to another job (docs/protocol/ids.md, Collisions).
 */

import type { Engine } from "../../core/engine/engine.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { ADMIT_LETTER_DEDUP, ADMIT_LETTER_NAME } from "../../transition/spec-names.generated.ts";
import type { AdmitBytesRow } from "../command/admit-rows.ts";
import { QueueKeys } from "../command/queue-keys.ts";

/** Maximum ID collisions per job before its add fails. */
export const COLLISIONS_MAX = 12;

/** The error of an add that could not get a free ID. */
export function idCollision(takenId: string): EchoMQError {
  const message =
    `The generated ID ${takenId} belongs to another job, so this job was not stored. ` +
    "Add it again, and check that no two producers have the same node option";
  return new EchoMQError("id_collision", message, { details: { takenId } });
}

/**
 * Whether the job stored under the ID of a resent add is another job, rather than the result of the first send.
 * A different payload proves that only if neither a handler nor deduplication can have replaced it.
 */
export async function isOtherJob(engine: Engine, queue: string, row: AdmitBytesRow): Promise<boolean> {
  const key = new QueueKeys(queue).row(row.id);
  // Producers have no ACL permission for HMGET. `attempts` comes last, to reveal a claim or removal in between.
  const [name, payload, dedup, attempts] = await Promise.all(
    ["name", "payload", "dedup", "attempts"].map((field) => engine.command(["HGET", key, field])),
  );
  if (attempts === null) return false;
  const dedupAt = row.shape.indexOf(ADMIT_LETTER_DEDUP);
  if (dedupAt >= 0 && dedup === row.values[dedupAt]) return false;
  if (name !== (row.values[row.shape.indexOf(ADMIT_LETTER_NAME)] ?? null)) return true;
  return attempts === "0" && payload !== row.payload;
}
