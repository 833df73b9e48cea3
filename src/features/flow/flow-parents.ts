/**
 * Reads a job's parents. The first is in the job hash, and the others are in a separate key.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { textOf } from "../../protocol/bytes.ts";
import { bytesReply, listOf, pairsOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";

/** Identifies a parent job. */
export interface ParentName {
  readonly id: string;
  readonly queueName: string;
}

/** Reads a job's parents, up to 1001. Empty if the job is missing or not part of a flow. */
export async function readParents(engine: Engine, queue: string, id: string): Promise<ParentName[]> {
  const row = new QueueKeys(queue).row(id);
  const [first, further] = await Promise.all([
    engine.command(["HMGET", row, "parent", "parent_queue"]),
    engine.command(["HGETALL", `${row}:parents`]),
  ]);
  const [parent, of] = listOf(first);
  const parents: ParentName[] = [];
  if (parent !== null && parent !== undefined) parents.push({ id: bytesReply(parent), queueName: nameOf(of, queue) });
  for (const [field, entry] of pairsOf(further)) {
    // A parent that joined this job by jobId or deduplication appends the ID under which it knows the child.
    const [other = ""] = field.split("\0");
    const [, name] = entry.split("\0");
    parents.push({ id: other, queueName: nameOf(name, queue) });
  }
  return [...new Map(parents.map((each) => [`${each.id}${each.queueName}`, each])).values()];
}

/** A job's stored state; `undefined` if it does not exist. */
export async function rowState(engine: Engine, { id, queueName }: ParentName): Promise<string | undefined> {
  const state = await engine.command(["HGET", new QueueKeys(queueName).row(id), "state"]);
  return state === null ? undefined : bytesReply(state);
}

/** Decodes a queue name. Absent or empty means the job's own queue. */
function nameOf(bytes: Reply | undefined, own: string): string {
  return bytes === null || bytes === undefined || bytes === "" ? own : textOf(bytesReply(bytes));
}
