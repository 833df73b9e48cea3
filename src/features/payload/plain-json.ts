/** Recognises and measures the values that `JSON.stringify` can write as they are. It calls no getter. */

import { isPlainInstance, mayHaveNames } from "./hidden-parts.ts";
import { isUnstorablePrimitive, leastLength } from "./split-value.ts";

/** A deeper value may have a cycle, so it does not count as plain. */
const DEPTH_MAX = 32;

/** A part of this length is measured once, however often it occurs. Remembering each one would slow every value. */
const REMEMBERED_LENGTH_MIN = 256;

/** Is returned in place of a length. It stays in every sum, and fails every comparison. */
const NOT_PLAIN = Number.NaN;

interface Walk {
  readonly lengthMax: number;
  lengths: Map<object, number> | undefined;
}

/**
 * Returns a lower bound on the length of a value's JSON, or `undefined` unless JSON writes all of the value and reads
 * it back the same but for dates. Once the length exceeds `lengthMax`, the rest is not examined.
 */
export function plainLength(value: unknown, lengthMax = Number.POSITIVE_INFINITY): number | undefined {
  const length = lengthOf(value, { lengthMax, lengths: undefined }, 0);
  return Number.isNaN(length) ? undefined : length;
}

function lengthOf(value: unknown, walk: Walk, depth: number): number {
  if (typeof value !== "object" || value === null) return isUnstorablePrimitive(value) ? NOT_PLAIN : leastLength(value);
  if (depth === DEPTH_MAX) return NOT_PLAIN;
  const known = walk.lengths?.get(value);
  if (known !== undefined) return known;
  const length = Array.isArray(value) ? arrayLength(value, walk, depth + 1) : objectLength(value, walk, depth + 1);
  if (length >= REMEMBERED_LENGTH_MIN) {
    walk.lengths ??= new Map();
    walk.lengths.set(value, length);
  }
  return length;
}

function arrayLength(array: readonly unknown[], walk: Walk, depth: number): number {
  if (Object.getPrototypeOf(array) !== Array.prototype || mayHaveNames(array)) return NOT_PLAIN;
  let length = 1 + array.length;
  for (let at = 0; at < array.length && length <= walk.lengthMax; at++) length += lengthOf(array[at], walk, depth);
  return length;
}

function objectLength(object: object, walk: Walk, depth: number): number {
  const prototype: unknown = Object.getPrototypeOf(object);
  if (prototype === Date.prototype) return Number.isNaN((object as Date).getTime()) ? NOT_PLAIN : 1;
  const isInstance = prototype !== Object.prototype;
  if (isInstance && !isPlainInstance(object)) return NOT_PLAIN;
  let length = 1;
  for (const key of Object.getOwnPropertyNames(object)) {
    const property = Object.getOwnPropertyDescriptor(object, key);
    if (property?.enumerable !== true || property.get !== undefined) return NOT_PLAIN;
    if (property.value !== undefined) length += key.length + 4 + lengthOf(property.value, walk, depth);
    if (length <= walk.lengthMax) continue;
    // The rest may show that this is an internal property, which is not stored.
    return isInstance && key.startsWith("_") ? NOT_PLAIN : length;
  }
  return length;
}
