/** Gives each lane its own IDs, so that one tenant can neither find nor block the jobs of another. */

/**
 * Returns what the API stores for the `jobId` or deduplication ID of a request with this lane. Use it to share a job
 * between your own code and HTTP clients.
 *
 * @example
 * await queue.getJob(laneKey("acme", "order-7")); // The jobId is "lane:acme:order-7".
 */
export function laneKey(lane: string | undefined, key: string): string {
  return lane === undefined ? key : `lane:${lane.replace(/[\\:]/g, "\\$&")}:${key}`;
}
