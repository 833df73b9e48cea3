/** The features whose cost the guard counts, one at a time. */

const HOUR_MS = 3_600_000;

/** Too high to hold a job back. */
const RATE = { max: 1_000_000, duration: 1000 };

const priority = (at) => ({ priority: 1 + (at % 5) });
const jobId = (at) => ({ jobId: `order-${at}` });
const rateLimit = { setup: (queue) => queue.setLimits({ rate: RATE }) };

/**
 * @typedef {object} Feature
 * @property {(at: number) => object} [options] The options of the job with this number.
 * @property {(queue: object) => Promise<unknown>} [setup] Runs once on the queue.
 * @property {number} [keep] How many completed jobs are kept.
 * @property {boolean} [hasListener]
 * @property {boolean} [failsOnce] Each job's first attempt fails.
 * @property {number} [children] Jobs are added as flows with this many children.
 * @property {boolean} [isAcross] The children are in another queue.
 */

/** @type {Readonly<Record<string, Feature>>} */
export const FEATURES = {
  plain: {},
  listener: { hasListener: true },
  "rate-limit": rateLimit,
  "global-concurrency": { setup: (queue) => queue.setLimits({ concurrency: 1000 }) },
  lanes: { options: (at) => ({ lane: `tenant${at % 200}` }) },
  priority: { options: priority },
  deduplication: { options: (at) => ({ deduplication: { id: `d${at}` } }) },
  "job-id": { options: jobId },
  expiry: { options: () => ({ expireIn: HOUR_MS }) },
  fifo: { setup: (queue) => queue.setOrder("fifo") },
  kept: { keep: 100 },
  "one-delayed": { setup: (queue) => queue.add("later", {}, { delay: HOUR_MS }) },
  retry: { options: () => ({ attempts: 3, backoff: { type: "fixed", delay: 1 } }), failsOnce: true },
  flow: { children: 9 },
  "flow-across": { children: 9, isAcross: true },
  combined: {
    hasListener: true,
    keep: 100,
    options: (at) => ({ ...priority(at), ...jobId(at) }),
    setup: rateLimit.setup,
  },
};
