/** Checks singleton and deduplication keys. Each check uses one atomic read, so it never sees a partial update. */

import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { HALTS_KEY_MS, TOKENS_KEPT_MAX, WORKER_ENTRIES_MAX } from "../../protocol/shared-values.ts";
import { storedInteger } from "../../protocol/stored-integer.ts";
import type { ExamineDedup } from "../command/reply/read/examine.generated.ts";
import type { ShowScheduler } from "../command/reply/repeat/show.generated.ts";
import { readRule } from "../scheduler/recurrence.ts";
import type { Fault } from "./finding.ts";

/** Maximum wake-up signals when lanes or other client implementations push them. */
export const TOKENS_MAX = 64;

/** The numeric settings in `meta`. */
export const NUMBER_SETTINGS = [
  "concurrency",
  "max",
  "duration",
  "burst",
  "keep_n",
  "keep_ms",
  "events_bytes",
  "events_ms",
] as const;

/** Reports an unknown key, or one whose data type is not `wanted`. */
export function judgeKeyKind(suffix: Bytes, type: Bytes, wanted: Bytes | undefined): Fault[] {
  if (type === wanted || type === "none") return [];
  const subject = { kind: "key", name: type, more: [suffix] } as const;
  const fault = { suffix, destroys: true, subject } as const;
  if (wanted === undefined) return [{ ...fault, code: "key-known", detail: "is not an EchoMQ key" }];
  return [{ ...fault, code: "key-type", detail: `is a ${type}, not a ${wanted}` }];
}

/** Checks the wake list's length against `most`, and its first {@link TOKENS_MAX} tokens. */
export function judgeWake(length: number, tokens: readonly Bytes[], most: number): Fault[] {
  const fault = { code: "wake-tokens", suffix: "wake", subject: { kind: "wake" } } as const;
  if (length > most) return [{ ...fault, detail: `has ${length} signals; the limit is ${most}` }];
  const strange = tokens.find((token) => token !== "1");
  return strange === undefined ? [] : [{ ...fault, detail: `has the invalid signal ${JSON.stringify(strange)}` }];
}

/** Checks the round-robin cursor. */
export function judgeCursor([passed, credit, share]: readonly (Bytes | undefined)[]): Fault[] {
  const numbers = [passed, credit?.replace(/^-/, ""), share];
  if (numbers.every((number) => isWhole(number ?? "0"))) return [];
  const detail = `passed is ${passed ?? "absent"}, credit ${credit ?? "absent"}, share ${share ?? "absent"}`;
  return [{ code: "cursor-value", suffix: "cursor", detail, subject: { kind: "cursor" } }];
}

/** Checks the `completed` or `failed` counter. */
export function judgeCounter(which: Bytes, count: Bytes | undefined): Fault[] {
  if (count === undefined || isWhole(count)) return [];
  const fault = { suffix: `metrics:${which}`, member: "count", destroys: true };
  const detail = `is not a valid count: ${count}`;
  return [{ ...fault, code: "counter-value", detail, subject: { kind: "counter", name: which } }];
}

/** Checks the rate limit window. `lifeMs` is -1 if it never expires. */
export function judgeLimiter(count: Bytes | undefined, lifeMs: number): Fault[] {
  if (count === undefined || lifeMs === -2) return [];
  const detail = isWhole(count) ? "never expires" : `is not a valid count: ${count}`;
  if (isWhole(count) && lifeMs !== -1) return [];
  return [{ code: "limiter-stuck", suffix: "limiter", detail, subject: { kind: "limiter" } }];
}

/** Checks the expiry of the halts. `lifeMs` is -1 if they never expire. */
export function judgeHalts(lifeMs: number): Fault[] {
  if (lifeMs !== -1 && lifeMs <= HALTS_KEY_MS) return [];
  const detail = lifeMs === -1 ? "never expires" : `expires in more than ${HALTS_KEY_MS} ms`;
  return [{ code: "halt-stuck", suffix: "halts", detail, subject: { kind: "halts" } }];
}

/** Checks a bounded key's size and, where required, its expiry. `lifeMs` is -1 if it never expires. */
export function judgeSize(kind: "tokens" | "workers", size: number, lifeMs: number): Fault[] {
  const most = kind === "tokens" ? TOKENS_KEPT_MAX : WORKER_ENTRIES_MAX;
  const staysForEver = kind === "tokens" && lifeMs === -1;
  if (size <= most && !staysForEver) return [];
  const detail = size > most ? `has ${size} entries; the limit is ${most}` : "never expires";
  return [{ code: "size-bound", suffix: kind, detail, subject: { kind } }];
}

/** Checks a numeric setting in `meta`. */
export function judgeSetting(field: Bytes, text: Bytes | undefined): Fault[] {
  if (text === undefined || isWhole(text)) return [];
  const subject = { kind: "setting", name: field } as const;
  const detail = `has an invalid value: ${text}`;
  return [{ code: "setting-value", suffix: "meta", member: field, detail, destroys: true, subject }];
}

/** Checks a `SHOW` entry: the repeat's score (empty if missing), then its fields and values. */
export function judgeRepeat(set: Bytes, name: Bytes, { score, record }: ShowScheduler): Fault[] {
  if (score === "" && record.size === 0) return [];
  const hasRecord = record.has("template");
  if (hasRecord && isWhole(score)) return [];
  const subject = { kind: "repeat", name, lane: set } as const;
  const place = score === "" ? "has no next occurrence" : `has an invalid next occurrence: ${score}`;
  const detail = hasRecord ? place : "has no record";
  return [{ code: "repeat-place", suffix: set, member: name, detail, subject }];
}

/** Checks that a scheduler's rule can be read. Only its owner knows the right one, so it has no repair. */
export function judgeRule(set: Bytes, name: Bytes, { record }: ShowScheduler): Omit<Fault, "subject">[] {
  const stored = record.get("rule");
  const rule = stored ? readRule(stored) : undefined;
  if (!isEchoMQError(rule)) return [];
  return [{ code: "repeat-rule", suffix: set, member: name, detail: bytesOf(`cannot be read: ${rule.message}`) }];
}

/** Checks that a non-expiring deduplication key belongs to an existing job. */
export function judgeDedup(name: Bytes, { holder, isAlive, isExpiring }: ExamineDedup): Fault[] {
  if (isAlive || isExpiring) return [];
  const detail = `belongs to job ${holder}, which no longer exists`;
  return [{ code: "dedup-holder", suffix: `de:${name}`, member: holder, detail, subject: { kind: "dedup", name } }];
}

function isWhole(text: Bytes): boolean {
  return storedInteger(text) !== undefined;
}
