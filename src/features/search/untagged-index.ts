/** Builds a queue's index of jobs without tags (docs/protocol/jobs.md). From then on, the server keeps it up. */

import { isEchoMQError } from "../../protocol/errors.ts";
import { UNTAGGED_FIELD } from "../../protocol/key-names.ts";
import { untaggedIndexKey } from "../../transition/store/keys.ts";
import { jobIdPages } from "../command/job-id-pages.ts";
import { readEach, readFields } from "../command/job-place.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { LISTED_STATES } from "../command/state-names.ts";

/** Members of the index. They vanish with it, so an index that was deleted is built again. */
const [STARTED, COMPLETE] = ["started", "complete"];

/** Calls that arrive during a queue object's scan wait for it. */
const builds = new WeakMap<QueuePlace, Promise<boolean>>();

/**
 * Whether the index lists every job without tags. With `mayBuild`, it builds one that does not.
 *
 * Returns `false` if the server refuses, as for an ACL role or at `maxmemory`, because the action must still work.
 */
export async function hasUntaggedIndex(place: QueuePlace, mayBuild: boolean): Promise<boolean> {
  const { engine, queue } = place;
  const { base, meta } = new QueueKeys(queue);
  try {
    const [marks, complete] = await Promise.all([
      engine.command(["HEXISTS", meta, UNTAGGED_FIELD]),
      engine.command(["ZSCORE", untaggedIndexKey(base), COMPLETE]),
    ]);
    if (marks === 1 && complete !== null) return true;
    const start = (): Promise<boolean> => build(place, marks === 1).finally(() => builds.delete(place));
    return mayBuild && (await builds.getOrInsertComputed(place, start));
  } catch (error) {
    if (!isEchoMQError(error) || error.code === "disconnected") throw error;
    return false;
  }
}

async function build({ engine, queue: queueName }: QueuePlace, isMarked: boolean): Promise<boolean> {
  const keys = new QueueKeys(queueName);
  const index = untaggedIndexKey(keys.base);
  if (!isMarked) {
    await engine.command(["ZREM", index, COMPLETE]);
    await engine.command(["HSET", keys.meta, UNTAGGED_FIELD, "1"]);
  }
  await engine.command(["ZADD", index, "0", STARTED]);
  for await (const ids of jobIdPages(engine, keys, LISTED_STATES)) {
    const fields = await readEach(ids, (id) => readFields(engine, { id, queueName }, "tags"));
    const entries = ids.flatMap((id, at) => (fields[at]?.[0] === undefined ? ["0", `\0${id}`] : []));
    if (entries.length > 0) await engine.command(["ZADD", index, ...entries]);
  }
  if ((await engine.command(["ZSCORE", index, STARTED])) === null) return false;
  await engine.command(["ZADD", index, "0", COMPLETE]);
  return true;
}
