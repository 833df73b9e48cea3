/**
 * The settings that forms edit, in the shape in which a form sends them, and in words. The page and the server share
 * this module, so that what a form showed, what it asks for and what the store holds can be compared as text.
 *
 * In a change, an absent setting stays as it is. `null` removes a setting, and `false` exempts a lane from a default.
 */

import { durationText } from "../../core/support/duration-text.ts";
import type { Retention } from "../../features/command/retention-policy.ts";
import type { LaneStatus } from "../../features/lane/lane-status.ts";
import type { Fairness } from "../../features/rate-limit/lane-defaults.ts";
import type { QueueLimits } from "../../features/rate-limit/limits.ts";

export const ALGORITHMS = { window: "Rolling window", bucket: "Token bucket" };
export const ORDERS = { false: "In any order", true: "One at a time, in order" };
export const ON_DEAD = { hold: "Hold the lane", continue: "Start the next job" };
export const FAIRNESS = { jobs: "Job starts", slots: "Running slots" };

/** A rate limit, with every field in its JSON. */
export interface RateSetting {
  readonly max: number;
  readonly duration: string;
  readonly algorithm: keyof typeof ALGORITHMS;
  readonly burst?: number;
}

interface Limits<Exemption = never> {
  readonly concurrency: number | null | Exemption;
  readonly maxWaiting: number | null | Exemption;
  readonly rate: RateSetting | null | Exemption;
}

export interface QueueSettings extends Limits {
  readonly fairness: Fairness;
}

export interface DefaultSettings extends Limits {
  readonly ordered: boolean;
  readonly onDead: keyof typeof ON_DEAD;
}

export interface LimitSettings extends QueueSettings {
  readonly lanes: DefaultSettings;
  readonly names: readonly { readonly name: string; readonly rate: RateSetting | null }[];
}

export interface LaneSettings extends Limits<false> {
  readonly isOrdered: boolean | null;
  readonly weight: number;
}

export interface RetentionSettings {
  readonly count: number | "all" | null;
  readonly age: string | null;
}

/** Values in words, by the label of their setting. */
export type SettingTexts = Record<string, string>;

type Value = string | number | RateSetting | null | false | undefined;

/** Copies a rate that the library has read. It gives some periods as text, such as `"50ms"`. `sliding` is `window`. */
export function rateSetting(rate: QueueLimits["rate"]): RateSetting | null {
  if (rate === undefined) return null;
  const { max, duration, burst } = rate;
  const algorithm = rate.algorithm === "bucket" ? "bucket" : "window";
  const period = durationText(Number.parseInt(String(duration), 10));
  return { max, duration: period, algorithm, ...(burst !== undefined && { burst }) };
}

export function limitSettings({ lanes = {}, names, fairness = "jobs", ...limits }: QueueLimits): LimitSettings {
  const common = ({ concurrency, maxWaiting, rate }: typeof limits | typeof lanes): Limits => ({
    concurrency: concurrency ?? null,
    maxWaiting: maxWaiting ?? null,
    rate: rateSetting(rate),
  });
  return {
    ...common(limits),
    fairness,
    lanes: { ...common(lanes), ordered: lanes.ordered === true, onDead: lanes.onDead ?? "hold" },
    names: Object.entries(names).map(([name, rate]) => ({ name, rate: rateSetting(rate) })),
  };
}

/** Only the lane's own settings, so that saving does not copy the defaults into it. */
export function laneSettings({ own, weight }: LaneStatus): LaneSettings {
  return {
    // The limit of an ordered lane is a part of its order.
    concurrency: own.ordered === true ? null : (own.limit ?? null),
    maxWaiting: own.maxWaiting ?? null,
    rate: own.rate !== false && rateSetting(own.rate),
    isOrdered: own.ordered ?? null,
    weight,
  };
}

export function retentionSettings(retention: Retention | undefined): RetentionSettings {
  if (typeof retention === "object") return { count: retention.count ?? "all", age: retention.age?.toString() ?? null };
  if (typeof retention === "boolean") return { count: retention ? 0 : "all", age: null };
  return { count: retention ?? null, age: null };
}

export function algorithmText({ max, algorithm, burst = max }: RateSetting): string {
  return (algorithm === "bucket" ? `${ALGORITHMS.bucket} of ${settingText(burst)}` : ALGORITHMS.window).toLowerCase();
}

export function rateText(rate: RateSetting): string {
  return `${settingText(rate.max)} per ${rate.duration} (${algorithmText(rate)})`;
}

export function limitTexts(
  change: Partial<Omit<LimitSettings, "lanes">> & { readonly lanes?: Partial<DefaultSettings> },
): SettingTexts {
  const { fairness, lanes = {}, names = [] } = change;
  return textsOf({
    Concurrency: change.concurrency,
    "Backlog cap": change.maxWaiting,
    "Rate limit": change.rate,
    "Lanes share": fairness && FAIRNESS[fairness].toLowerCase(),
    "Default concurrency": lanes.concurrency,
    "Default backlog cap": lanes.maxWaiting,
    "Default rate limit": lanes.rate,
    "Default order": orderText(lanes.ordered),
    "Rule for a dead job": lanes.onDead && `to ${ON_DEAD[lanes.onDead].toLowerCase()}`,
    ...Object.fromEntries(names.map(({ name, rate }) => [`Rate limit of ${JSON.stringify(name)}`, rate])),
  });
}

export function laneTexts({ concurrency, maxWaiting, rate, isOrdered, weight }: Partial<LaneSettings>): SettingTexts {
  return textsOf({
    Concurrency: concurrency,
    "Backlog cap": maxWaiting,
    "Rate limit": rate,
    Order: orderText(isOrdered),
    Weight: weight,
  });
}

export function retentionTexts({ count, age }: Partial<RetentionSettings>): SettingTexts {
  return textsOf({ "Jobs to keep": count, "Maximum age": age });
}

function orderText(isOrdered: boolean | null | undefined): Value {
  return typeof isOrdered === "boolean" ? ORDERS[`${isOrdered}`].toLowerCase() : isOrdered;
}

function textsOf(values: Record<string, Value>): SettingTexts {
  return Object.fromEntries(
    Object.entries(values).flatMap(([label, value]) => (value === undefined ? [] : [[label, settingText(value)]])),
  );
}

function settingText(value: Exclude<Value, undefined>): string {
  if (value === null) return "not set";
  if (value === false) return "exempt from the default";
  return typeof value === "object" ? rateText(value) : value.toLocaleString("en");
}
