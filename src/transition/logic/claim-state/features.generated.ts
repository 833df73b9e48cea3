/**
 * Generated from feature-list.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Halts } from "../../store/limits/halts.ts";
import type { Rate } from "../../store/limits/rate-arithmetic.ts";

/** Positions in {@link Features.settings}. */
export const META_PAUSED = 0;
export const META_ORDER = 1;
export const META_KEEP_COUNT = 2;
export const META_KEEP_MS = 3;
export const META_EVENT_STREAM = 4;
export const META_TENANCY = 5;
export const META_CONCURRENCY = 6;
export const META_RATE_MAX = 7;
export const META_RATE_DURATION = 8;
export const META_RATE_BURST = 9;

/** Positions in the fields of a waiting job. Those of a feature are there only while it is in use. */
export const WAITING_STATE = 0;
export const WAITING_ATTEMPTS = 1;
export const WAITING_PAYLOAD = 2;
export const WAITING_NAME = 3;
export const WAITING_OPTIONS = 4;
export const WAITING_LANE = 5;
export const WAITING_ALIAS = 6;
export const WAITING_EXPIRES = 7;
export const WAITING_COST = 8;
export const WAITING_DUE = 9;
export const WAITING_STALLED = 10;
export const WAITING_DEFERRED = 11;

/** In a prefetch, these take the place of the features' fields. */
export const PREFETCHED_PRIORITY = 6;
export const PREFETCHED_DEDUP = 7;
export const PREFETCHED_COST = 8;

/** What a queue uses. */
export interface Features {
  /** Whether a feature can hold back, redirect or expire a job. */
  restrictsClaims: boolean;
  /** Fields of `meta`; `false` if none is set. */
  settings: (Bytes | false)[] | false;
  /** Whether "pause" is in use. */
  isPaused: boolean;
  /** Whether "order" is in use. */
  hasOrder: boolean;
  /** Whether "TTL" is in use. */
  hasExpiry: boolean;
  /** Whether "cooldowns" is in use. */
  hasCooldowns: boolean;
  /** Whether "saved tokens" is in use. */
  hasTokens: boolean;
  /** Whether "halts" is in use. */
  hasHalts: boolean;
  /** Whether "lasting history" is in use. */
  hasHistory: boolean;
  /** The fields and values of `meta` if it has lane defaults, caps or slot fairness. */
  tenancy: Bytes[] | false;
  /** The number of lanes on the ring. */
  lanes: number;
  /** The keys of lane settings that `TURN` counted, until it may have added one. */
  laneKeys: number | false;
  /** Whether this call has read `gactive`, and so has type-checked it. */
  hasReadCounts: boolean;
  /** The fields of `cursor`, if a round has begun. */
  cursor: (Bytes | false)[] | false;
  /** The subscription level (store/events/events.ts). */
  audience: number;
  /** The first scheduled job; empty for none. */
  firstScheduled: Bytes;
  /** Its due time. */
  firstDueAt: number;
  /** Fields of `rate`, if the queue or a lane has a rate limit. */
  rates: (Bytes | false)[] | false;
  /** The halts that are in force, once a claim has needed them. */
  halts: Halts | false;
  /** Whether the lane being served has stopped at a halted job. */
  isAtHalt: boolean;
  /** The rate of a job name at which the lane being served has stopped. */
  spentNameRate: Rate | false;
}
