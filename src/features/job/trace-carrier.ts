/**
 * The trace context that is stored with a job, and its size limits.
 */

/** A producer's trace context by header name, such as `traceparent` and `tracestate`. */
export type TraceCarrier = Readonly<Record<string, string>>;

const CARRIER_ENTRIES_MAX = 8;

/** Maximum total length of names and values. A `traceparent` takes 66 characters, a `tracestate` up to 522. */
const CARRIER_CHARS_MAX = 1024;

/** Returns the first entries that fit the limits, or `undefined` if there are none. Accepts any value. */
export function boundedCarrier(carrier: unknown): TraceCarrier | undefined {
  if (typeof carrier !== "object" || carrier === null) return undefined;
  const kept: [string, string][] = [];
  let chars = 0;
  for (const [name, value] of Object.entries(carrier)) {
    if (typeof value !== "string" || name === "__proto__" || kept.length === CARRIER_ENTRIES_MAX) continue;
    const size = name.length + value.length;
    if (chars + size > CARRIER_CHARS_MAX) continue;
    chars += size;
    kept.push([name, value]);
  }
  return kept.length === 0 ? undefined : Object.fromEntries(kept);
}
