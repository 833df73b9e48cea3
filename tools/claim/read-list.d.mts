/** The types of `read-list.mjs`, for its test. */

/** Throws for a bad entry. `spec` has the contents of spec/keys.json and spec/record.json. */
export declare function resolveFeatures(
  entries: readonly object[],
  spec: { keys: unknown; record: unknown },
): unknown[];
