/**
 * Finds out which job a child joined, after the reply of its add was lost and that job has finished.
 *
 * The server then has no other trace of it (docs/protocol/flows.md, Resuming an interrupted add).
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { ADMIT_LETTER_ALIAS, ADMIT_LETTER_DEDUP } from "../../../transition/spec-names.generated.ts";
import { deduplicationKey } from "../../../transition/store/keys.ts";
import { bytesReply } from "../../command/command-reply.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { type ChildOutcome, receiptNames } from "../commands/flow-commands.ts";

/** Whether a child of this shape can join a job with another ID. */
export function canJoin(shape: string): boolean {
  return shape.includes(ADMIT_LETTER_ALIAS) || shape.includes(ADMIT_LETTER_DEDUP);
}

/** Returns the outcome that a child's receipt records; `undefined` if it has none. */
export async function readReceipt(engine: Engine, { id, queueName }: JobPlace): Promise<ChildOutcome | undefined> {
  const { base } = new QueueKeys(queueName);
  const [byAlias = null, byDeduplication = null] = await Promise.all(
    receiptNames(id).map((name) => engine.command(["GET", deduplicationKey(base, name)])),
  );
  if (byAlias !== null) return { outcome: "duplicate", id: bytesReply(byAlias) };
  return byDeduplication === null ? undefined : { outcome: "deduplicated", id: bytesReply(byDeduplication) };
}
