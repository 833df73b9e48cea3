/** A queue's status, metrics, settings, lanes and integrity. */

import * as v from "valibot";
import { RATE_LIMIT_ALGORITHMS, type Rate, rateArguments } from "../../../core/support/rate.ts";
import { type LimitsChange, readLaneRate } from "../../../features/rate-limit/limits.ts";
import { DURATION, OPTIONAL_TEXT, queueEndpoint, TEXT, WHOLE } from "./endpoint.ts";
import { summaryOf } from "./overview.ts";

const PAGE_LANES = 50;
const LANE_READS_MAX = 12;
const FINDINGS_MAX = 200;

const COUNT = v.message(v.pipe(WHOLE, v.minValue(1)), "Enter a whole number of at least 1, or leave the field empty.");
const RATE = v.nullable(
  v.strictObject({
    max: COUNT,
    duration: DURATION,
    way: v.picklist(RATE_LIMIT_ALGORITHMS),
    burst: v.exactOptional(COUNT),
  }),
);
const LIMIT = v.nullable(COUNT);

/** Counts and settings. */
export const queue = queueEndpoint({}, async (core, _, { sampler }) => {
  const [sample, retention, limits] = await Promise.all([sampler.read(core.name), core.retention(), core.limits()]);
  return { ...summaryOf(sample, sampler.now), retention: retention.removeOnComplete, limits };
});

/** Throughput and timings. */
export const stats = queueEndpoint(
  { last: v.picklist(["1h", "3h", "24h", "7d"]), name: OPTIONAL_TEXT },
  (core, input) => core.getStats({ ...input, step: input.last === "1h" || input.last === "3h" ? "minute" : "hour" }),
);

/** A page of lanes, or the named lane. */
export const lanes = queueEndpoint(
  { cursor: OPTIONAL_TEXT, lane: OPTIONAL_TEXT },
  async (core, { cursor, lane }, { engine }) => {
    const found = new Map(lane === undefined ? [] : [[lane, await core.lane(lane).counts()]]);
    let next = lane === undefined ? cursor : undefined;
    // The library's pages can be empty.
    for (let left = lane === undefined ? LANE_READS_MAX : 0; left > 0 && found.size < PAGE_LANES; left--) {
      const page = await core.lanes({ cursor: next, limit: PAGE_LANES });
      for (const counts of page.lanes) found.set(counts.lane, counts);
      next = page.cursor;
      if (next === undefined) break;
    }
    const sorted = [...found.values()].sort((a, b) => (a.lane < b.lane ? -1 : 1));
    return {
      cursor: next,
      lanes: await Promise.all(
        sorted.map(async (counts) => ({ ...counts, rate: await readLaneRate(engine, core.name, counts.lane) })),
      ),
    };
  },
);

/** Pauses or resumes a queue or one of its lanes. */
export const changeQueue = queueEndpoint(
  { change: v.picklist(["pause", "resume"]), lane: OPTIONAL_TEXT },
  (core, { change, lane }) => (lane === undefined ? core : core.lane(lane))[change](),
);

/** Sets how many completed jobs the queue keeps. */
export const keepCompleted = queueEndpoint({ count: WHOLE }, (core, { count }) =>
  core.setRetention({ removeOnComplete: count }),
);

/** Sets the limits of the queue or, with `name`, the rate of one job name. `null` removes a limit. */
export const setLimits = queueEndpoint(
  { concurrency: v.exactOptional(LIMIT), rate: RATE, name: OPTIONAL_TEXT },
  (core, { name, ...limits }) =>
    core.setLimits((name === undefined ? limits : { names: { [name]: limits.rate } }) as LimitsChange),
);

/** Sets all of a lane's settings. An ordered lane always has a concurrency of 1. */
export const setLane = queueEndpoint(
  { lane: TEXT, concurrency: LIMIT, weight: LIMIT, rate: RATE, isOrdered: v.boolean() },
  async (core, input) => {
    const lane = core.lane(input.lane);
    const rate = input.rate as Rate | null;
    // Rejects an invalid rate before the first write.
    rateArguments(rate);
    await lane.weight(input.weight);
    if ((await lane.counts()).isOrdered !== input.isOrdered) await lane.ordered(input.isOrdered);
    if (!input.isOrdered) await lane.limit(input.concurrency);
    await lane.rate(rate);
  },
);

/** Checks the queue's keys without changing them. */
export const doctor = queueEndpoint({}, (core) => core.doctor({ limit: FINDINGS_MAX }));

/** Repairs findings. Those that delete data need `destroy`. */
export const repair = queueEndpoint({ destroy: v.boolean() }, (core, { destroy }) =>
  core.doctor({ repair: true, destroy, limit: FINDINGS_MAX }),
);
