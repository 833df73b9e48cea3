/**
 * The list of features that act when jobs are claimed or completed, and how a call finds out which are in use.
 *
 * One `EXISTS` counts the features' keys. Each feature is then read in turn, until all existing keys are accounted for,
 * so a queue without features pays one command. Nothing is cached in the keyspace, because clients of earlier releases
 * would not maintain it. The reads also type-check the keys, so call {@link readFeatures} before the first write.
 *
 * A new feature adds its key or `meta` field here, and its hooks to feature-hooks.ts.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";
import { LIVE_ONLY, NO_AUDIENCE, readAudience } from "../event/event.ts";

/** Positions in {@link Features.settings}. */
export const META_PAUSED = 0;
export const META_CONCURRENCY = 1;
export const META_RATE_MAX = 2;
export const META_RATE_DURATION = 3;
export const META_RATE_BURST = 4;
export const META_ORDER = 5;
export const META_KEEP_COUNT = 6;
export const META_KEEP_MS = 7;
const META_EVENT_STREAM = 8;

/** Positions in {@link Features.rates}, after the three that hold the queue's usage. */
export const RATE_LIMITED_NAMES = 3;

/** What a queue uses. */
export interface Features {
  /** Whether a feature can hold back, redirect or expire a job. If not, jobs may be claimed early or by a shortcut. */
  restrictsClaims: boolean;
  /** Fields of `meta`; `false` if none is set. */
  settings: (Bytes | false)[] | false;
  isPaused: boolean;
  /** Whether jobs wait in another order than by ID. */
  hasOrder: boolean;
  /** The subscription level (event/event.ts). */
  audience: number;
  /** Fields of `rate`; `false` if neither the queue nor a lane has a rate limit. */
  rates: (Bytes | false)[] | false;
  /** The number of lanes on the ring. */
  lanes: number;
  /** The first scheduled job and its due time; empty for none. */
  firstScheduled: Bytes;
  firstDueAt: number;
  /** Whether a job has a TTL. */
  hasExpiry: boolean;
  /** Whether removed jobs left fencing tokens. */
  hasTokens: boolean;
  hasCooldowns: boolean;
  /** The fields and values of `meta` if it has lane defaults, backlog caps or slot fairness; otherwise `false`. */
  tenancy: Bytes[] | false;
}

/** Reads the first scheduled job. Returns 1 if there is one. @cold */
export function readSchedule(s: Server, base: Bytes, features: Features): number {
  const head = s.call("ZRANGE", `${base}schedule`, "0", "0", "WITHSCORES");
  features.firstScheduled = head.length === 0 ? "" : head[0];
  if (head.length === 0) return 0;
  features.firstDueAt = Math.min(s.num(head[1]), NUMBER_MAX);
  return 1;
}

/** Returns the position of a field of `meta` in {@link Features.settings}, or -1 if no claim needs it. */
function positionOf(field: Bytes): number {
  if (field === "max") return META_RATE_MAX;
  if (field === "duration") return META_RATE_DURATION;
  if (field === "order") return META_ORDER;
  if (field === "concurrency") return META_CONCURRENCY;
  if (field === "keep_n") return META_KEEP_COUNT;
  if (field === "keep_ms") return META_KEEP_MS;
  if (field === "burst") return META_RATE_BURST;
  if (field === "paused") return META_PAUSED;
  return field === "events_bytes" ? META_EVENT_STREAM : -1;
}

/** Positions in the fields that {@link readEach} reads. */
const ANY_RATE = 0;

/** How often the keys that lanes use are counted. A count that high suggests reading them first. */
const LANE_KEY_COUNT = 2;

/** How often `ttl` is counted. If exactly that much is left, it is read first. */
const TTL_KEY_COUNT = 3;

/** Reads whether a job has a TTL. Returns what the key counts. */
function readExpiry(s: Server, base: Bytes, features: Features): number {
  features.hasExpiry = s.call("ZCARD", `${base}ttl`) > 0;
  return features.hasExpiry ? TTL_KEY_COUNT : 0;
}

/** Reads the ring and the active lanes, while `left` keys are unaccounted for. Returns what the two keys count. */
function readLaneKeys(s: Server, base: Bytes, features: Features, left: number): number {
  const lanes = s.call("LLEN", `${base}ring`);
  features.lanes = lanes;
  const counted = lanes > 0 ? LANE_KEY_COUNT : 0;
  const isActive = left - counted >= LANE_KEY_COUNT && s.call("HLEN", `${base}gactive`) > 0;
  return isActive ? counted + LANE_KEY_COUNT : counted;
}

/** Reads the features of a queue on which `found` of their keys exist. The most common come first. @cold */
function readEach(s: Server, base: Bytes, features: Features, found: number): void {
  const call = s.call;
  // Few fields are set, and the server charges for each one that `HMGET` names.
  const stored = call("HGETALL", `${base}meta`);
  const meta: (Bytes | false)[] = [false, false, false, false, false, false, false, false, false];
  const stop = stored.length;
  for (let i = 0; i < stop; i += 2) {
    const position = positionOf(stored[i]);
    if (position >= 0) {
      meta[position] = stored[i + 1];
      features.settings = meta;
    } else if (stored[i] === "tenancy") features.tenancy = stored;
  }
  let left = stop > 0 ? found - 1 : found;
  features.isPaused = meta[META_PAUSED] !== false;
  features.hasOrder = meta[META_ORDER] !== false;
  let restricts = features.isPaused || meta[META_CONCURRENCY] !== false;
  if (meta[META_RATE_MAX] !== false) {
    const rates = call("HMGET", `${base}rate`, "a", "l", "p", "n");
    if (rates[ANY_RATE] !== false) left -= 1;
    features.rates = rates;
    restricts = true;
  }
  if (left === TTL_KEY_COUNT) left -= readExpiry(s, base, features);
  const ofLanes = left >= LANE_KEY_COUNT ? readLaneKeys(s, base, features, left) : 0;
  left -= ofLanes;
  const level = left > 0 ? readAudience(s, base) : NO_AUDIENCE;
  if (level !== NO_AUDIENCE) {
    features.audience = meta[META_EVENT_STREAM] === false ? level + LIVE_ONLY : level;
    left -= 1;
  }
  if (left > 0) left -= readSchedule(s, base, features);
  // Every key from here on restricts claims.
  const others = left;
  if (left >= TTL_KEY_COUNT) left -= readExpiry(s, base, features);
  features.hasCooldowns = left > 0 && call("ZCARD", `${base}rest`) > 0;
  if (features.hasCooldowns) left -= 1;
  if (left > 0 && features.rates === false && call("HLEN", `${base}rate`) > 0) {
    features.rates = call("HMGET", `${base}rate`, "a", "l", "p", "n");
    left -= 1;
  }
  features.restrictsClaims = restricts || ofLanes > 0 || features.hasExpiry || left < others;
  features.hasTokens = left > 0 && call("ZCARD", `${base}tokens`) > 0;
}

/** Finds out which features a queue uses. */
export function readFeatures(s: Server, base: Bytes): Features {
  const features: Features = {
    restrictsClaims: false,
    settings: false,
    isPaused: false,
    hasOrder: false,
    audience: NO_AUDIENCE,
    rates: false,
    lanes: 0,
    firstScheduled: "",
    firstDueAt: 0,
    hasExpiry: false,
    hasTokens: false,
    hasCooldowns: false,
    tenancy: false,
  };
  const ring = `${base}ring`;
  const active = `${base}gactive`;
  const ttl = `${base}ttl`;
  // `EXISTS` counts a repeated key each time.
  const found = s.call(
    "EXISTS",
    `${base}meta`,
    `${base}listeners`,
    `${base}schedule`,
    ring,
    ring,
    active,
    active,
    ttl,
    ttl,
    ttl,
    `${base}rest`,
    `${base}rate`,
    `${base}tokens`,
  );
  if (found > 0) readEach(s, base, features, found);
  return features;
}
