/**
 * Generated from feature-list.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  countFeatureKeys,
  hasHaltsKey,
  hasPastStateKey,
  hasRestKey,
  hasResumedKey,
  hasTokensKey,
  hasTtlKey,
} from "../../store/feature-keys.generated.ts";
import { readAllSettings } from "../../store/settings.ts";
import type { Features } from "../claim-state/features.generated.ts";
import {
  META_CONCURRENCY,
  META_EVENT_STREAM,
  META_KEEP_COUNT,
  META_KEEP_MS,
  META_ORDER,
  META_PAUSED,
  META_RATE_BURST,
  META_RATE_DURATION,
  META_RATE_MAX,
  META_TENANCY,
} from "../claim-state/features.generated.ts";
import { readLaneRates, readQueueUsage } from "../rate-limit/claim-limits.ts";
import { readListeners } from "./claim-event.ts";
import { readPosition, readRingLength } from "./lane-detection.ts";
import { readSchedule } from "./schedule-head.ts";
import { keepTenancy } from "./tenancy.ts";

/** Returns the position of a field of `meta` in `Features.settings`, or -1 if no claim needs it. */
function positionOf(field: Bytes): number {
  if (field === "burst") return META_RATE_BURST;
  if (field === "duration") return META_RATE_DURATION;
  if (field === "max") return META_RATE_MAX;
  if (field === "concurrency") return META_CONCURRENCY;
  if (field === "tenancy") return META_TENANCY;
  if (field === "events_bytes") return META_EVENT_STREAM;
  if (field === "keep_ms") return META_KEEP_MS;
  if (field === "keep_n") return META_KEEP_COUNT;
  if (field === "order") return META_ORDER;
  if (field === "paused") return META_PAUSED;
  return -1;
}

/** Reads the features that have fields in `meta`. Returns how much of `found` is still unaccounted for. */
function readMeta(s: Server, base: Bytes, features: Features, found: number): number {
  const stored = readAllSettings(s, base);
  const stop = stored.length;
  if (stop === 0) return found;
  const meta: (Bytes | false)[] = [false, false, false, false, false, false, false, false, false, false];
  for (let i = 0; i < stop; i += 2) {
    const position = positionOf(stored[i]);
    if (position >= 0) {
      meta[position] = stored[i + 1];
      features.settings = meta;
    }
  }
  let left = found - 1;
  if (meta[META_PAUSED] !== false) {
    features.isPaused = true;
    features.restrictsClaims = true;
  }
  if (meta[META_ORDER] !== false) {
    features.hasOrder = true;
  }
  if (meta[META_TENANCY] !== false) {
    keepTenancy(features, stored);
  }
  if (meta[META_CONCURRENCY] !== false) {
    features.restrictsClaims = true;
  }
  if (meta[META_RATE_MAX] !== false) {
    features.restrictsClaims = true;
    if (readQueueUsage(s, base, features)) left -= 1;
  }
  return left;
}

/** Reads each feature in turn, until the `found` keys are accounted for. @cold */
function readEach(s: Server, base: Bytes, features: Features, found: number): void {
  let left = readMeta(s, base, features, found);
  if (left === 0) return;
  if (left === 3 && hasTtlKey(s, base)) {
    left -= 3;
    features.hasExpiry = true;
    features.restrictsClaims = true;
  }
  if (left >= 2 && readRingLength(s, base, features)) {
    left -= 2;
    features.restrictsClaims = true;
  }
  if (left >= 2 && readPosition(s, base, features)) {
    left -= 2;
  }
  if (left >= 1 && readListeners(s, base, features)) {
    left -= 1;
  }
  if (left >= 1 && readSchedule(s, base, features)) {
    left -= 1;
  }
  if (left >= 3 && hasTtlKey(s, base)) {
    left -= 3;
    features.hasExpiry = true;
    features.restrictsClaims = true;
  }
  if (left >= 1 && hasRestKey(s, base)) {
    left -= 1;
    features.hasCooldowns = true;
    features.restrictsClaims = true;
  }
  if (left >= 1 && hasResumedKey(s, base)) {
    left -= 1;
    features.hasCooldowns = true;
    features.restrictsClaims = true;
  }
  if (left >= 1 && readLaneRates(s, base, features)) {
    left -= 1;
    features.restrictsClaims = true;
  }
  if (left >= 1 && hasTokensKey(s, base)) {
    left -= 1;
    features.hasTokens = true;
  }
  if (left >= 1 && hasHaltsKey(s, base)) {
    left -= 1;
    features.hasHalts = true;
    features.restrictsClaims = true;
  }
  if (left >= 1 && hasPastStateKey(s, base)) {
    features.hasHistory = true;
  }
}

/**
 * Finds out which features a queue uses. One without any pays one command. Nothing is cached in the keyspace, because
 * clients of earlier releases would not maintain it. The reads also type-check the keys, so call it before any write.
 */
export function readFeatures(s: Server, base: Bytes): Features {
  const features: Features = {
    restrictsClaims: false,
    settings: false,
    isPaused: false,
    hasOrder: false,
    hasExpiry: false,
    hasCooldowns: false,
    hasTokens: false,
    hasHalts: false,
    hasHistory: false,
    tenancy: false,
    lanes: 0,
    laneKeys: false,
    hasReadCounts: false,
    cursor: false,
    audience: 0,
    firstScheduled: "",
    firstDueAt: 0,
    rates: false,
    halts: false,
    isAtHalt: false,
    spentNameRate: false,
  };
  const found = countFeatureKeys(s, base);
  if (found > 0) readEach(s, base, features, found);
  return features;
}
