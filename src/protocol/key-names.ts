/**
 * The keys and scan patterns that only clients build. `transition/store/keys.ts` names all others.
 *
 * `base` is a queue's prefix, `emq:{name}:`.
 */

import type { Bytes } from "./bytes.ts";

/** The protocol version of a server's data. */
export const VERSION_KEY = "{emq}:version";

/** The set of all queue names. */
export const QUEUES_KEY = "{emq}:queues";

/** The hash with the ID counters of blocks and of schedulers. */
export const ID_COUNTERS_KEY = "{emq}:ids";

/** The hash of ID high-water marks, by node number. */
export const NODES_KEY = "{emq}:nodes";

/** A key that is never written, for commands that only probe the server. */
export const ABSENT_KEY = "{emq}:absent";

/** As a `base`, turns a key into a pattern that matches it in every queue. */
export const EVERY_QUEUE = "emq:{*}:";

export function laneIndexKey(base: Bytes, part: Bytes): Bytes {
  return `${base}gindex:${part}`;
}

export function namedStreamKey(base: Bytes, name: Bytes): Bytes {
  return `${base}stream:${name}`;
}

/** What the keys of the dashboard's actions start with, after their queue's base. */
export const ACTION_PREFIX = "action:";

/** The mark up to which the stream with this key has been archived. */
export function archiveMarkKey(stream: Bytes): Bytes {
  return `${stream}:archived`;
}

/** The data points beside the metrics hash with this key. */
export function metricsDataKey(metrics: Bytes): Bytes {
  return `${metrics}:data`;
}

/** The field of `meta` that makes adds look for the index of untagged jobs. */
export const UNTAGGED_FIELD = "untagged";
