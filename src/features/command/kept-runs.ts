/** Finds the run that a person means by a `jobId`. A workflow that `workflowHistory` keeps no longer holds its own. */

import type { Engine } from "../../core/engine/engine.ts";
import { PLACEHOLDER_ID } from "../../protocol/shared-values.ts";
import { historyIndexKey } from "../../transition/store/keys.ts";
import { aliasName } from "../deduplication/dedup-name.ts";
import { bytesReply, listOf } from "./command-reply.ts";
import { findId } from "./id-lookup.ts";
import { Jobs } from "./job-commands.ts";
import { QueueKeys } from "./queue-keys.ts";

/** Kept workflows have no index by `jobId`, so a miss costs one read for each of the newest, up to this many. */
const SEARCHED_MAX = 10_000;
const READS_AT_ONCE = 100;

/**
 * Like {@link findId}, but falls back to the newest kept workflow. It is only for reports: a program that adds a job
 * unless `getJob` finds one must see that the `jobId` is free.
 */
export async function findRunInMemory(engine: Engine, queue: string, idOrAlias: string): Promise<string> {
  const holder = await findId(new Jobs(engine), queue, idOrAlias);
  if (holder !== PLACEHOLDER_ID || holder === idOrAlias) return holder;
  const keys = new QueueKeys(queue);
  const listed = await engine.command(["ZRANGE", historyIndexKey(keys.base), String(-SEARCHED_MAX), "-1"]);
  const ids = listOf(listed).map((id) => bytesReply(id));
  while (ids.length > 0) {
    const newest = ids.splice(-READS_AT_ONCE);
    const aliases = await Promise.all(newest.map((id) => engine.command(["HGET", keys.row(id), "alias"])));
    const found = newest[aliases.lastIndexOf(aliasName(idOrAlias))];
    if (found !== undefined) return found;
  }
  return PLACEHOLDER_ID;
}
