/** Sets and reads what makes one queue serve many tenants: lane defaults, backlog caps and fairness. */

import type { Engine } from "../../core/engine/engine.ts";
import { LANE_LIMIT_MAX } from "../../core/support/defaults.ts";
import { assertBoolean, assertKnownOptions, invalidOption } from "../../core/support/option-check.ts";
import { type Rate, rateArguments, rateOf } from "../../core/support/rate.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { GDEFAULTS_ARG } from "../../transition/positions.generated.ts";
import { heldLanesKey, ringKey } from "../../transition/store/keys.ts";
import { numberReply, readHashFields } from "../command/command-reply.ts";
import { refreshLaneIndex } from "../command/lane-index.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import { decodeGdefaultsReply } from "../command/reply/lane/gdefaults.generated.ts";

/** The limits of every lane that has none of its own. */
export interface LaneDefaults {
  /** Maximum active jobs in each lane: 1 to 2^31. */
  readonly concurrency?: number;
  /** A rate limit for each lane. */
  readonly rate?: Rate;
  /** Whether each lane runs its jobs in strict order, one at a time. It takes precedence over `concurrency`. */
  readonly ordered?: boolean;
  /**
   * What an ordered lane does when a job runs out of attempts or reaches the crash limit. With `hold`, the default, it
   * waits until that job is retried, cancelled or removed. With `continue`, it starts the next job.
   */
  readonly onDead?: "hold" | "continue";
  /** Maximum pending and delayed jobs in each lane: 1 to 2^31. A further add throws `backlog_full`. */
  readonly maxWaiting?: number;
}

/** What lanes share by weight: job starts (`jobs`, the default) or running slots (`slots`). */
export type Fairness = "jobs" | "slots";

/** The tenancy settings of a queue. Those that are not set are absent. */
export interface TenantLimits {
  readonly lanes?: LaneDefaults;
  readonly maxWaiting?: number;
  readonly fairness?: Fairness;
}

/** Tenancy settings to change. Omitted ones are unchanged; `null` removes one. */
export interface TenantLimitsChange {
  /** Defaults for every lane, existing or future, except those of job names, deduplication and schedulers. */
  readonly lanes?: { readonly [Setting in keyof LaneDefaults]?: LaneDefaults[Setting] | null } | null;
  /** Maximum pending and delayed jobs in the queue: 1 to 2^31. A further add throws `backlog_full`. */
  readonly maxWaiting?: number | null;
  readonly fairness?: Fairness | null;
}

/** What `lanes: null` stands for. */
const NO_DEFAULTS = { concurrency: null, rate: null, ordered: null, onDead: null, maxWaiting: null } as const;

/** Lanes that one `GREVIEW` examines. */
const REVIEW_PAGE = 100;

/**
 * Validates a change and encodes it for `GDEFAULTS`. Returns `undefined` if it changes nothing.
 *
 * @throws EchoMQError `invalid_limit`, `invalid_rate`, `invalid_option`, `unknown_option`.
 */
export function tenantArguments(
  { lanes, maxWaiting, fairness }: TenantLimitsChange,
  owner = "setLimits",
): Bytes[] | undefined {
  if (lanes === undefined && maxWaiting === undefined && fairness === undefined) return undefined;
  const defaults = lanes === null ? NO_DEFAULTS : lanes === undefined ? {} : lanes;
  assertKnownOptions(defaults, {
    owner: `${owner}.lanes`,
    known: Object.keys(NO_DEFAULTS),
    example: "setLimits({ lanes: { concurrency: 2 } })",
    foreign: { limit: "use concurrency", max: "use rate: { max, duration }", weight: "use queue.lane(name).weight" },
  });
  const { concurrency, rate, ordered, onDead } = defaults;
  if (ordered !== undefined && ordered !== null) assertBoolean(ordered, "lanes.ordered");
  if (onDead !== undefined && onDead !== null && onDead !== "hold" && onDead !== "continue")
    throw invalidOption("lanes.onDead", '"hold" or "continue"', onDead);
  if (fairness !== undefined && fairness !== null && fairness !== "jobs" && fairness !== "slots") {
    throw invalidOption("fairness", '"jobs" or "slots"', fairness);
  }
  return [
    countArgument(concurrency, "lanes.concurrency"),
    ordered === undefined ? "" : ordered ? "1" : "0",
    ...(rate === undefined ? ["", "1", "window", "0"] : rateArguments(rate)),
    countArgument(defaults.maxWaiting, "lanes.maxWaiting"),
    countArgument(maxWaiting, "maxWaiting"),
    fairness === undefined ? "same" : (fairness ?? "jobs"),
    ...(onDead === undefined ? [] : [onDead ?? "hold"]),
  ];
}

/** Encodes a limit that is a count. Throws `invalid_limit`. */
export function countArgument(value: number | null | undefined, option: string): Bytes {
  if (value === undefined) return "";
  if (value === null) return "0";
  if (Number.isInteger(value) && value >= 1 && value <= LANE_LIMIT_MAX) return String(value);
  const rule = `${option} must be a whole number from 1 to ${LANE_LIMIT_MAX}, or null for none`;
  throw new EchoMQError("invalid_limit", `${rule}, not ${quote(value)}`, { details: { option, value } });
}

/** Stores a change from {@link tenantArguments}, and releases the lanes that the earlier defaults held back. */
export async function setTenantLimits(engine: Engine, keys: QueueKeys, args: readonly Bytes[]): Promise<void> {
  const { limitedLanes, rateLimitedLanes } = decodeGdefaultsReply(
    await engine.act("GDEFAULTS", [keys.meta, keys.base], args),
  );
  await review(engine, keys, "limits", limitedLanes);
  await review(engine, keys, "rates", rateLimitedLanes);
  if (args[GDEFAULTS_ARG.onDead] === "continue" || args[GDEFAULTS_ARG.ordered] === "0")
    await review(engine, keys, "holds", numberReply(await engine.command(["ZCARD", heldLanesKey(keys.base)])));
  // The queue's cap counts the jobs in lanes through the index.
  if (Number(args[GDEFAULTS_ARG.maxWaiting]) > 0) await refreshLaneIndex(engine, keys);
}

async function review(
  engine: Engine,
  { base }: QueueKeys,
  part: "limits" | "rates" | "holds",
  lanes: number,
): Promise<void> {
  let cursor = lanes === 0 ? -1 : 0;
  // Claims keep holding lanes back under the new defaults, so the number of calls needs a bound.
  for (let left = 10 + (4 * lanes) / REVIEW_PAGE; cursor >= 0 && left > 0; left--) {
    cursor = numberReply(await engine.act("GREVIEW", [ringKey(base), base], [part, String(cursor)]));
  }
}

const FIELDS =
  "lane_concurrency lane_ordered lane_max lane_duration lane_burst lane_max_waiting max_waiting fairness lane_on_dead";

export async function readTenantLimits(engine: Engine, keys: QueueKeys): Promise<TenantLimits> {
  const fields = await readHashFields(engine, keys.meta, FIELDS.split(" "));
  const [concurrency, ordered, max, duration, burst, laneCap, cap, fairness, onDead] = fields;
  const rate = rateOf(max, duration, burst);
  const lanes: LaneDefaults = {
    ...(Number(concurrency) > 0 && { concurrency: Number(concurrency) }),
    ...(rate && { rate }),
    ...(ordered !== undefined && { ordered: true }),
    ...(onDead === "continue" && { onDead }),
    ...(Number(laneCap) > 0 && { maxWaiting: Number(laneCap) }),
  };
  return {
    ...(Object.keys(lanes).length > 0 && { lanes }),
    ...(Number(cap) > 0 && { maxWaiting: Number(cap) }),
    ...(fairness === "slots" && { fairness }),
  };
}
