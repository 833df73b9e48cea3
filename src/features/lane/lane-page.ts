/**
 * Lists lanes by page: the round-robin ring first, then lanes with settings, active jobs or jobs that wait for a
 * limiter.
 *
 * A lane is reported for the first key that contains it. The ring is read circularly from the last reported lane, so
 * rotation does not affect paging. A lane that changes state between pages may appear twice or be missed.
 *
 * The opaque cursor holds a position and a few lane names.
 */

import type { AbortOptions } from "../../core/support/abort.ts";
import { PAGE_LANES_DEFAULT, PAGE_LANES_MAX } from "../../core/support/defaults.ts";
import { assertKnownOptions, assertWhole, isName } from "../../core/support/option-check.ts";
import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { baseKey } from "../../protocol/key.ts";
import { bytesReply, listOf, numberReply, unexpected } from "../command/command-reply.ts";
import type { LaneCounts, Lanes } from "../command/lane-commands.ts";
import { sortedLanes } from "../command/lane-walk.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { readLimitedLanes } from "../permits/limiter-lines.ts";
import { countsOf, type LaneStatus, readLaneStatuses } from "./lane-status.ts";

/** Pagination options for lanes. */
export interface LanePageOptions extends AbortOptions {
  /** The previous page's cursor; absent for the first page. */
  readonly cursor?: string | undefined;
  /** Approximate page size, 1 to 1000; default 100. A page may be empty or slightly larger. */
  readonly limit?: number;
}

/** A page of lanes. */
export interface LanePage {
  readonly lanes: LaneCounts[];
  /** The next page's cursor; `undefined` on the last page. */
  readonly cursor: string | undefined;
}

/** Dependencies for listing lanes. */
export interface LaneSource extends QueuePlace {
  readonly lanes: Lanes;
}

/** Ring names kept in a cursor, as fallbacks in case the last one leaves the ring. */
const ANCHORS = 4;

/** The keys scanned after the ring, with their commands. */
const PARKED = [
  ["paused", "SSCAN"],
  ["gactive", "HSCAN"],
  ["gordered", "SSCAN"],
  ["glimit", "HSCAN"],
  ["gweight", "HSCAN"],
  ["rate", "HSCAN"],
  ["rest", "ZRANGE"],
  ["gcap", "HSCAN"],
  ["gexempt", "ZRANGE"],
  ["limited", "ZRANGE"],
] as const;

/** A scan position. */
type Place =
  | { readonly ring: true; readonly left: number | undefined; readonly anchors: readonly string[] }
  | { readonly ring: false; readonly part: number; readonly scan: string };

/** Lane names and the next position, if any. */
interface Step {
  readonly names: string[];
  readonly next: Place | undefined;
}

/**
 * Reads one page.
 *
 * @throws EchoMQError `invalid_option` for an invalid cursor or a limit out of range, `unknown_option`.
 */
export async function readLanePage(source: LaneSource, options: LanePageOptions = {}): Promise<LanePage> {
  assertKnownOptions(options, { owner: "lanes", known: ["cursor", "limit", "signal"], foreign: FOREIGN });
  const { cursor, limit = PAGE_LANES_DEFAULT } = options;
  assertWhole(limit, "limit", { min: 1, max: PAGE_LANES_MAX });
  const place: Place = cursor === undefined ? { ring: true, left: undefined, anchors: [] } : placeOf(cursor);
  const { names, next } = place.ring ? await stepRing(source, place, limit) : await stepParked(source, place, limit);
  const statuses = await readLaneStatuses(source.engine, source.queue, names.filter(isName));
  const listed = place.ring ? statuses : statuses.filter((lane) => keyOf(lane) === PARKED[place.part]?.[0]);
  return { lanes: listed.map(countsOf), cursor: next === undefined ? undefined : JSON.stringify(next) };
}

/** Returns the lanes with waiting jobs that are not `listed`. Pages skip some if other lanes move meanwhile. */
export async function readMissedLanes(
  { engine, queue }: QueuePlace,
  listed: ReadonlyMap<string, unknown>,
): Promise<LaneCounts[]> {
  const names = (await sortedLanes(engine, new QueueKeys(queue), "")).map((name) => textOf(name));
  const missed = await readLaneStatuses(
    engine,
    queue,
    names.filter((name) => isName(name) && !listed.has(name)),
  );
  return missed.filter(({ depth }) => depth > 0).map(countsOf);
}

const FOREIGN: Readonly<Record<string, string>> = {
  start: "lanes are read by cursor: pass the previous page's cursor",
  end: "lanes are read by cursor: use limit",
};

/** The key under which a lane is reported. */
function keyOf(status: LaneStatus): string {
  const { limited = 0, active, limit, weight, isPaused, rateLimitedMs, heldBy, own } = status;
  const depth = status.depth - limited;
  if (isPaused) return "paused";
  if (rateLimitedMs > 0) return "rest";
  if (depth > 0 && (limit === undefined || active < limit) && heldBy !== "order") return "ring";
  if (active > 0) return "gactive";
  if (own.ordered) return "gordered";
  if (own.limit || depth > 0) return "glimit";
  if (weight !== 1) return "gweight";
  if (own.rate) return "rate";
  if (own.maxWaiting) return "gcap";
  if (Object.keys(own).length > 0) return "gexempt";
  return limited > 0 ? "limited" : "rate";
}

async function stepRing(source: LaneSource, place: Place & { ring: true }, limit: number): Promise<Step> {
  const { lanes, queue } = source;
  const most = Math.min(limit, place.left ?? limit);
  const tries = [...place.anchors, undefined];
  for (const after of tries) {
    const part = await lanes.ring(queue, most, after);
    if (part === "gone") continue;
    const left = (place.left ?? part.size) - part.lanes.length;
    const anchors = [...part.lanes].reverse().concat(place.anchors).slice(0, ANCHORS);
    const isOver = left <= 0 || part.lanes.length < most;
    return { names: part.lanes, next: isOver ? { ring: false, part: 0, scan: "0" } : { ring: true, left, anchors } };
  }
  throw unexpected("gone");
}

async function stepParked(source: LaneSource, place: Place & { ring: false }, limit: number): Promise<Step> {
  const [suffix, command] = PARKED[place.part] ?? PARKED[0];
  const key = `${baseKey(bytesOf(source.queue))}${suffix}`;
  if (suffix === "limited") return await stepLimited(source, place, limit);
  if (command === "ZRANGE") return await stepRanked(source, key, place, limit);
  const [cursor, page] = listOf(await source.engine.command([command, key, place.scan, "COUNT", String(limit)]));
  const parts = listOf(page);
  const width = command === "HSCAN" ? 2 : 1;
  const names: string[] = [];
  for (let at = 0; at < parts.length; at += width) {
    const name = bytesReply(parts[at]);
    if (suffix !== "rate") names.push(textOf(name));
    // Each rate has several fields. Match the one that is always present.
    else if (name.startsWith("m") && name.length > 1) names.push(textOf(name.slice(1)));
  }
  const scan = bytesReply(cursor);
  if (scan !== "0") return { names, next: { ...place, scan } };
  return { names, next: partAfter(place.part) };
}

function partAfter(part: number): Place | undefined {
  return part + 1 < PARKED.length ? { ring: false, part: part + 1, scan: "0" } : undefined;
}

/**
 * Reads a sorted set by rank. Ranks shift if a lane leaves it meanwhile. Negative scores are skipped: they are the
 * overflow, which is listed with the ring.
 */
async function stepRanked(
  source: LaneSource,
  key: Bytes,
  place: Place & { ring: false },
  limit: number,
): Promise<Step> {
  const from = Number(place.scan);
  const to = from + limit;
  const first = numberReply(await source.engine.command(["ZCOUNT", key, "-inf", "-1"]));
  const members = listOf(await source.engine.command(["ZRANGE", key, String(first + from), String(first + to - 1)]));
  // The empty name is the queue's own rate limit.
  const names = members.map((name) => textOf(bytesReply(name))).filter((name) => name !== "");
  const isOver = members.length < limit;
  return { names, next: isOver ? partAfter(place.part) : { ...place, scan: String(to) } };
}

/** Reads the lanes that are next in the longest lines of limiters, by name. */
async function stepLimited(
  { engine, queue }: LaneSource,
  place: Place & { ring: false },
  limit: number,
): Promise<Step> {
  const all = [...new Set((await readLimitedLanes(engine, queue)).map(({ lane }) => textOf(lane)))]
    .filter((lane) => lane !== "")
    .sort();
  const from = Number(place.scan);
  const to = from + limit;
  return { names: all.slice(from, to), next: to < all.length ? { ...place, scan: String(to) } : partAfter(place.part) };
}

/** Parses and validates a cursor. */
function placeOf(cursor: unknown): Place {
  const place = unlessThrown((): unknown => JSON.parse(String(cursor)));
  if (isPlace(place)) return place;
  throw new EchoMQError("invalid_option", "cursor must be the value returned with the previous page", {
    details: { option: "cursor", value: cursor },
  });
}

function isPlace(place: unknown): place is Place {
  if (typeof place !== "object" || place === null) return false;
  const { ring, left, anchors, part, scan } = place as Record<string, unknown>;
  if (ring === true) {
    const hasAnchors = Array.isArray(anchors) && anchors.length <= ANCHORS && anchors.every(isText);
    return hasAnchors && typeof left === "number" && Number.isSafeInteger(left) && left > 0;
  }
  const isPart = typeof part === "number" && Number.isInteger(part) && part >= 0 && part < PARKED.length;
  return ring === false && isPart && typeof scan === "string" && /^[0-9]{1,20}$/.test(scan);
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}
