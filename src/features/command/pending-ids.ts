/**
 * Lists pending jobs across lanes: first those without a lane, then each lane by name.
 *
 * The order in which lanes are served changes with every claim, so no cursor could follow it. A direction therefore
 * applies within each lane. Lanes are read 100 at a time.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { cursorAfter, type IdPage, type IdPageRequest, invalidCursor, readScoredPage } from "./id-page.ts";
import { walkLanesLazily } from "./lane-walk.ts";
import type { QueueKeys } from "./queue-keys.ts";
import type { SetEnds } from "./set-ends.ts";

/** Lanes that are read concurrently. */
const LANES_AT_ONCE = 100;

/** The jobs that are read from each of them at first. A lane with more costs another round trip. */
const HEAD_JOBS = 10;

/** A cursor within a lane starts with the lane's name in braces, which no name contains. */
const LANE_CURSOR = /^\{([^{}]+)\}(.+)$/s;

/** A page in progress, with the cursor after each job. */
type Listed = readonly { readonly id: string; readonly cursor: string }[];

/**
 * Reads one page. A job that stays in its place is listed exactly once, and only the last page is short.
 *
 * @throws EchoMQError `invalid_option` for an invalid cursor.
 */
export async function readPendingPage(
  engine: Engine,
  keys: QueueKeys,
  { cursor, limit, ascending }: Pick<IdPageRequest, "cursor" | "limit" | "ascending">,
  ends?: SetEnds,
): Promise<IdPage> {
  const readPage = ends?.readPage ?? readScoredPage;
  const read = async (lane: Bytes, most: number, after?: string): Promise<Listed> => {
    const page = await readPage(engine, { key: keyOf(keys, lane), cursor: after, limit: most, ascending });
    const prefix = lane === "" ? "" : `{${encodeURIComponent(lane)}}`;
    return page.map((place) => ({ id: place.id, cursor: prefix + cursorAfter(place) }));
  };
  const start = parseCursor(cursor);
  const found = [...(await read(start.lane, limit, start.after))];
  for await (const lanes of found.length < limit ? laneBatches(engine, keys, start.lane, ends) : []) {
    const heads = await Promise.all(lanes.map(async (lane) => ({ lane, head: await read(lane, HEAD_JOBS) })));
    for (const { lane, head } of heads) {
      const room = limit - found.length;
      found.push(...(head.length === HEAD_JOBS && room > HEAD_JOBS ? await read(lane, room) : head.slice(0, room)));
    }
    if (found.length === limit) break;
  }
  return { ids: found.map(({ id }) => id), cursor: found[limit - 1]?.cursor };
}

/** Yields the keys of the sets that may have pending jobs, in the order of the list, up to 100 at a time. */
export async function* pendingSets(engine: Engine, keys: QueueKeys): AsyncGenerator<Bytes[]> {
  yield [keys.pending];
  for await (const lanes of laneBatches(engine, keys, "")) yield lanes.map((lane) => keyOf(keys, lane));
}

async function* laneBatches(engine: Engine, keys: QueueKeys, after: Bytes, ends?: SetEnds): AsyncGenerator<Bytes[]> {
  const lanes: Bytes[] = [];
  for await (const lane of ends?.walkLanes(engine, keys, after) ?? walkLanesLazily(engine, keys, after)) {
    if (lanes.push(lane) === LANES_AT_ONCE) yield lanes.splice(0);
  }
  yield lanes;
}

function keyOf(keys: QueueKeys, lane: Bytes): Bytes {
  return lane === "" ? keys.pending : laneKey(keys.base, lane);
}

function parseCursor(cursor: string | undefined): { readonly lane: Bytes; readonly after: string | undefined } {
  const [, escaped, after] = (typeof cursor === "string" && LANE_CURSOR.exec(cursor)) || [];
  if (escaped === undefined) return { lane: "", after: cursor };
  try {
    return { lane: decodeURIComponent(escaped), after };
  } catch {
    throw invalidCursor(cursor);
  }
}
