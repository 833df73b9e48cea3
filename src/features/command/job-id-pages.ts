/**
 * Lists a queue's jobs so that none is missed while workers move them.
 *
 * Reading the sets in turn would miss a job that moves to one that has been read. So a small queue is listed in one
 * command. A larger one needs a scan of the server for its job hashes, which stay in place.
 */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { jobKey } from "../../transition/store/keys.ts";
import { keyPages } from "./key-pages.ts";
import type { QueueKeys } from "./queue-keys.ts";
import { decodeLanejobsReply } from "./reply/lane/lanejobs.generated.ts";
import type { ListedState } from "./state-names.ts";

/** The most IDs in a snapshot, which is read in one command. */
const SNAPSHOT_JOBS_MAX = 10_000;

const PAGE_JOBS = 1000;

/** Sends `LANEJOBS`. An empty `lane` means all of them, and no `states` the unfinished ones. */
export async function readSnapshot(
  engine: Engine,
  { active, base }: QueueKeys,
  lane: Bytes,
  states: readonly ListedState[] = [],
): Promise<string[] | "too_many"> {
  const args = [lane, String(SNAPSHOT_JOBS_MAX), ...states];
  return decodeLanejobsReply(await engine.act("LANEJOBS", [active, base], args));
}

/** Yields every job that stays within `states`, in pages of up to about 1000. It can yield others, and some twice. */
export async function* jobIdPages(
  engine: Engine,
  keys: QueueKeys,
  states: readonly ListedState[] = [],
): AsyncGenerator<string[]> {
  const ids = await readSnapshot(engine, keys, "", states).catch(ifDenied);
  if (Array.isArray(ids)) {
    while (ids.length > 0) yield ids.splice(0, PAGE_JOBS).filter(isValidId);
    return;
  }
  const prefix = jobKey(keys.base, "");
  for await (const page of keyPages(engine, prefix))
    yield page.map((key) => key.slice(prefix.length)).filter(isValidId);
}
