/**
 * Lists lanes that may have waiting jobs.
 *
 * Such a lane is on the ring, in `rest`, or has a pause, a limit or an active job, so no index is needed.
 * Deduplicating the names takes memory per lane.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { OMITS_COPIES } from "../../protocol/shared-values.ts";
import {
  activeCountsKey,
  laneLimitsKey,
  pausedLanesKey,
  ratesKey,
  restKey,
  ringKey,
} from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "./command-reply.ts";
import { memberPages } from "./id-page.ts";
import { namePages } from "./key-pages.ts";
import { indexedLanes } from "./lane-index.ts";
import type { QueueKeys } from "./queue-keys.ts";

/** Entries of the ring per page. It exceeds the 1,024 of a full ring, which rotates and so must be read at once. */
const RING_PAGE = 1100;

/**
 * The names that a snapshot first reads from `rest`. A queue with as many, there or on the ring, has the lane index.
 */
const BATCH_LANES = 1001;

/** Pages through the lanes with a rate limit. Each appears at least once. */
export async function* ratedLanePages(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  for await (const fields of namePages(engine, ratesKey(keys.base), "hash")) {
    yield fields.filter((field) => field.startsWith("m") && field.length > 1).map((field) => field.slice(1));
  }
}

/** Pages through the lanes with a stored limit, and those that a later release may have left full without one. */
export async function* limitedLanePages(engine: Engine, { base, meta }: QueueKeys): AsyncGenerator<Bytes[]> {
  yield* namePages(engine, laneLimitsKey(base), "hash");
  const tenancy = await engine.command(["HGET", meta, "tenancy"]);
  if (tenancy === OMITS_COPIES) yield* namePages(engine, activeCountsKey(base), "hash");
}

/** Yields distinct lane names in pages of up to about 1000. A lane that workers serve meanwhile may be missed. */
export function laneNamePages(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  return distinct(listedLanePages(engine, keys));
}

/**
 * Like {@link laneNamePages}, for callers that must reach every lane, and may empty them.
 *
 * Workers move a lane between the ring and `rest` as it reaches its limit or waits for room on the ring, so it could be
 * in the other one at each read. Both are therefore read in one batch, which the server runs back to back. That covers
 * a thousand lanes, and the index has the names of a queue with more.
 */
export async function* laneNameSnapshot(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  // Its first page is the ring.
  const listed = listedLanePages(engine, keys);
  const [ring, resting] = await Promise.all([
    listed.next(),
    engine.command(["ZRANGE", restKey(keys.base), "0", String(BATCH_LANES - 1)]),
  ]);
  const pages = [ring.done ? [] : ring.value, listOf(resting).map((name) => bytesReply(name))];
  const hasMany = pages.some((page) => page.length >= BATCH_LANES);
  const sources = hasMany ? [listed, indexedLanes(engine, keys, "")] : [configuredLanePages(engine, keys)];
  for (const source of sources) for await (const page of source) pages.push(page);
  yield* distinct(pages);
}

async function* listedLanePages(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  for (let at = 0, isFull = true; isFull; at += RING_PAGE) {
    const entries = listOf(await engine.command(["LRANGE", ringKey(keys.base), `${at}`, `${at + RING_PAGE - 1}`]));
    yield entries.map((entry) => bytesReply(entry));
    isFull = entries.length === RING_PAGE;
  }
  yield* configuredLanePages(engine, keys);
  yield* memberPages(engine, restKey(keys.base));
}

/** The lanes that have a pause or a limit of their own, wherever they are. */
async function* configuredLanePages(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  yield* namePages(engine, pausedLanesKey(keys.base), "set");
  yield* limitedLanePages(engine, keys);
  yield* ratedLanePages(engine, keys);
}

async function* distinct(pages: AsyncIterable<Bytes[]> | Iterable<Bytes[]>): AsyncGenerator<Bytes[]> {
  // The empty name is the queue's own cooldown.
  const seen = new Set<Bytes>([""]);
  for await (const names of pages) yield names.filter((name) => !seen.has(name) && seen.add(name));
}
