/**
 * Lists lanes that may have waiting jobs.
 *
 * Such a lane is on the ring, in `rest`, or has a pause or limit (ordered lanes do), so no index is needed.
 * Deduplicating the names takes memory per lane.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { laneLimitsKey, pausedLanesKey, ratesKey, restKey, ringKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "./command-reply.ts";
import { namePages } from "./key-pages.ts";
import type { QueueKeys } from "./queue-keys.ts";

/** Entries of the ring, or cooldowns, per page. */
const RING_PAGE = 1000;

/** Pages through the lanes with a rate limit. Each appears at least once. */
export async function* ratedLanePages(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  for await (const fields of namePages(engine, ratesKey(keys.base), "hash")) {
    yield fields.filter((field) => field.startsWith("m") && field.length > 1).map((field) => field.slice(1));
  }
}

/** Yields distinct lane names in pages of up to about 1000. A lane that moves on the ring may be missed. */
export async function* laneNamePages(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  const seen = new Set<Bytes>();
  const fresh = (names: readonly Bytes[]): Bytes[] => {
    const news = [...new Set(names)].filter((name) => !seen.has(name));
    for (const name of news) seen.add(name);
    return news;
  };
  for await (const names of rangePages(engine, "LRANGE", ringKey(keys.base))) yield fresh(names);
  for await (const names of namePages(engine, pausedLanesKey(keys.base), "set")) yield fresh(names);
  for await (const names of namePages(engine, laneLimitsKey(keys.base), "hash")) yield fresh(names);
  for await (const names of ratedLanePages(engine, keys)) yield fresh(names);
  // The empty name is the queue's own cooldown.
  seen.add("");
  for await (const names of rangePages(engine, "ZRANGE", restKey(keys.base))) yield fresh(names);
}

/** Like {@link laneNamePages}, for callers that empty lanes. That would shift others out of the pages not yet read. */
export async function* laneNameSnapshot(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  const pages: Bytes[][] = [];
  for await (const page of laneNamePages(engine, keys)) pages.push(page);
  yield* pages;
}

async function* rangePages(engine: Engine, command: "LRANGE" | "ZRANGE", key: Bytes): AsyncGenerator<Bytes[]> {
  for (let at = 0; ; at += RING_PAGE) {
    const entries = listOf(await engine.command([command, key, String(at), String(at + RING_PAGE - 1)]));
    yield entries.map((entry) => bytesReply(entry));
    if (entries.length < RING_PAGE) return;
  }
}
