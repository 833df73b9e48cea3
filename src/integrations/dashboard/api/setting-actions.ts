/** Changes the limits of a queue, its job names and its lanes, and its retention. An absent setting is not written. */

import * as v from "valibot";
import { LANE_LIMIT_MAX, LANE_WEIGHT_MAX } from "../../../core/support/defaults.ts";
import { type DurationInput, durationMs } from "../../../core/support/duration.ts";
import { durationText } from "../../../core/support/duration-text.ts";
import { type Rate, rateArguments } from "../../../core/support/rate.ts";
import type { Retention } from "../../../features/command/retention-policy.ts";
import type { Lane } from "../../../features/lane/lane.ts";
import type { LaneStatus } from "../../../features/lane/lane-status.ts";
import { nameCapWarnings, nameLaneWarnings, unusedLaneWarnings } from "../../../features/queue/change-warnings.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { type LimitsChange, readQueueLimits } from "../../../features/rate-limit/limits.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import {
  type LaneSettings,
  laneSettings,
  laneTexts,
  limitSettings,
  limitTexts,
  retentionSettings,
  retentionTexts,
} from "../settings.ts";
import { DURATION, TEXT, WHOLE } from "./endpoint.ts";
import { settingsEndpoint } from "./settings-endpoint.ts";

const ORDER_WINS = "the concurrency has no effect while jobs run one at a time, in order";
const ORDER_LOST = "this concurrency overrides the default order, so the lane's jobs no longer run in order";

/** In the spelling in which it is read back. */
const PERIOD = v.pipe(
  DURATION,
  v.transform((text): string => durationText(durationMs(text as DurationInput, "duration"))),
);
const COUNT = v.message(v.pipe(WHOLE, v.minValue(1)), "Enter a whole number of at least 1, or leave the field empty.");
const RATE = v.nullable(
  v.strictObject({
    max: COUNT,
    duration: PERIOD,
    algorithm: v.picklist(["window", "bucket"]),
    burst: v.exactOptional(COUNT),
  }),
);
const LIMIT = v.nullable(v.pipe(COUNT, v.maxValue(LANE_LIMIT_MAX)));
const LIMITS = { concurrency: v.exactOptional(LIMIT), maxWaiting: v.exactOptional(LIMIT), rate: v.exactOptional(RATE) };

/** A union would hide the error messages. */
const LANE_LIMIT = v.exactOptional(v.lazy((limit) => (limit === false ? v.literal(false) : LIMIT)));
const LANE_RATE = v.exactOptional(v.lazy((rate) => (rate === false ? v.literal(false) : RATE)));

/** To rename a job name's limit, `names` has the new name and then the old one. */
export const setLimits = settingsEndpoint(
  {
    ...LIMITS,
    fairness: v.exactOptional(v.picklist(["jobs", "slots"])),
    lanes: v.exactOptional(
      v.strictObject({
        ...LIMITS,
        ordered: v.exactOptional(v.boolean()),
        onDead: v.exactOptional(v.picklist(["hold", "continue"])),
      }),
    ),
    names: v.exactOptional(v.pipe(v.array(v.strictObject({ name: TEXT, rate: RATE })), v.maxLength(2))),
  },
  {
    subject: () => "limits",
    wanted: limitTexts,
    async read(core, { names = [] }) {
      const wanted = names.map(({ name }) => name);
      const stored = limitSettings(await readQueueLimits(core[CONTEXT], wanted));
      // A stored rate replaces the `null` of its name.
      return limitTexts({ ...stored, names: [...wanted.map((name) => ({ name, rate: null })), ...stored.names] });
    },
    async write(core, { names = [], ...limits }) {
      const rates = Object.fromEntries(names.map(({ name, rate }) => [name, rate]));
      await core.setLimits({ ...limits, names: rates } as LimitsChange);
      if (!limits.lanes?.concurrency) return [];
      return (await readQueueLimits(core[CONTEXT], [])).lanes?.ordered ? [ORDER_WINS] : [];
    },
  },
);

export const setLane = settingsEndpoint(
  {
    lane: TEXT,
    concurrency: LANE_LIMIT,
    maxWaiting: LANE_LIMIT,
    rate: LANE_RATE,
    isOrdered: v.exactOptional(v.nullable(v.boolean())),
    weight: v.exactOptional(v.pipe(COUNT, v.maxValue(LANE_WEIGHT_MAX))),
  },
  {
    subject: ({ lane }) => `lane:${lane}`,
    wanted: laneTexts,
    read: async (core, { lane }) => laneTexts(laneSettings(await core.lane(lane).status())),
    async write(core, { lane: name, ...change }) {
      const lane = core.lane(name);
      const [unused, before] = await Promise.all([unusedLaneWarnings(lane), lane.status()]);
      await writeLane(lane, change, before);
      const { concurrency, weight, isOrdered, maxWaiting } = change;
      return [
        ...unused,
        ...(before.isOrdered && isOrdered === undefined && !(await lane.status()).isOrdered ? [ORDER_LOST] : []),
        ...(concurrency || isOrdered || (weight ?? 1) > 1 ? await nameLaneWarnings(core, name) : []),
        ...(maxWaiting ? await nameCapWarnings(core, name) : []),
      ];
    },
  },
);

async function writeLane(lane: Lane, change: Partial<LaneSettings>, { own }: LaneStatus): Promise<void> {
  const { concurrency, weight, maxWaiting, isOrdered } = change;
  const rate = change.rate as Rate | null | false | undefined;
  if (rate) rateArguments(rate);
  const hasOwnOrder = (isOrdered === undefined ? own.ordered : isOrdered) === true;
  if (hasOwnOrder && (concurrency ?? null) !== null)
    throw new EchoMQError("invalid_limit", "An ordered lane runs one job at a time. Leave its concurrency empty.");
  // A change of order replaces the limit, so it comes first.
  if (isOrdered !== undefined) await lane.ordered(isOrdered);
  if (concurrency !== undefined && !hasOwnOrder) await lane.limit(concurrency);
  if (rate !== undefined) await lane.rate(rate);
  if (maxWaiting !== undefined) await lane.maxWaiting(maxWaiting);
  if (weight !== undefined) await lane.weight(weight === 1 ? null : weight);
}

/** Sets how many completed jobs the queue keeps, and for how long. A `count` of `null` removes the setting. */
export const keepCompleted = settingsEndpoint(
  {
    count: v.exactOptional(v.lazy((count) => (count === "all" ? v.literal("all") : v.nullable(WHOLE)))),
    age: v.exactOptional(v.nullable(PERIOD)),
  },
  {
    subject: () => "retention",
    wanted: retentionTexts,
    read: async (core) => retentionTexts(await readRetention(core)),
    async write(core, change) {
      if (change.count === null) {
        if (change.age) throw new EchoMQError("invalid_option", "A maximum age needs a number of jobs, or all.");
        await core.setRetention({ removeOnComplete: null });
        return [];
      }
      const { count, age } = { ...(await readRetention(core)), ...change };
      const limits = { ...(typeof count === "number" && { count }), ...(age !== null && { age }) };
      await core.setRetention({ removeOnComplete: Object.keys(limits).length > 0 && (limits as Retention) });
      return [];
    },
  },
);

async function readRetention(core: QueueCore) {
  return retentionSettings((await core.retention()).removeOnComplete);
}
