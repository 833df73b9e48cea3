/** Checks singleton and deduplication keys. Each check uses one atomic read, so it never sees a partial update. */

import type { Bytes } from "../../protocol/bytes.ts";
import { HALTS_KEY_MS, TOKENS_KEPT_MAX, WORKER_ENTRIES_MAX } from "../../protocol/shared-values.ts";
import { storedInteger } from "../../protocol/stored-integer.ts";
import type { ShowScheduler } from "../command/reply/repeat/show.generated.ts";
import type { DedupEvidence } from "./evidence.ts";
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
  const fault = { suffix, member: "", destroys: true, subject } as const;
  if (wanted === undefined) return [{ ...fault, code: "key-known", detail: "is not an EchoMQ key" }];
  return [{ ...fault, code: "key-type", detail: `is a ${type}, not a ${wanted}` }];
}

/** Checks the wake list's length against `most`, and its first {@link TOKENS_MAX} tokens. */
export function judgeWake(length: number, tokens: readonly Bytes[], most: number): Fault[] {
  const fault = {
    code: "wake-tokens",
    suffix: "wake",
    member: "",
    destroys: false,
    subject: { kind: "wake", name: "" },
  } as const;
  if (length > most) return [{ ...fault, detail: `has ${length} signals; the limit is ${most}` }];
  const strange = tokens.find((token) => token !== "1");
  return strange === undefined ? [] : [{ ...fault, detail: `has the invalid signal ${JSON.stringify(strange)}` }];
}

/** Checks the round-robin cursor. */
export function judgeCursor(passed: Bytes | undefined, credit: Bytes | undefined, share: Bytes | undefined): Fault[] {
  const numbers = [passed, credit?.replace(/^-/, ""), share];
  if (numbers.every((number) => isWhole(number ?? "0"))) return [];
  const detail = `passed is ${passed ?? "absent"}, credit ${credit ?? "absent"}, share ${share ?? "absent"}`;
  const subject = { kind: "cursor", name: "" } as const;
  return [{ code: "cursor-value", suffix: "cursor", member: "", detail, destroys: false, subject }];
}

/** Checks the `completed` or `failed` counter. */
export function judgeCounter(which: Bytes, count: Bytes | undefined): Fault[] {
  if (count === undefined || isWhole(count)) return [];
  const fault = {
    suffix: `metrics:${which}`,
    member: "count",
    detail: `is not a valid count: ${count}`,
    destroys: true,
  } as const;
  return [{ ...fault, code: "counter-value", subject: { kind: "counter", name: which } }];
}

/** Checks the rate limit window. `lifeMs` is -1 if it never expires. */
export function judgeLimiter(count: Bytes | undefined, lifeMs: number): Fault[] {
  if (count === undefined || lifeMs === -2) return [];
  const detail = isWhole(count) ? "never expires" : `is not a valid count: ${count}`;
  if (isWhole(count) && lifeMs !== -1) return [];
  const subject = { kind: "limiter", name: "" } as const;
  return [{ code: "limiter-stuck", suffix: "limiter", member: "", detail, destroys: false, subject }];
}

/** Checks the expiry of the halts. `lifeMs` is -1 if they never expire. */
export function judgeHalts(lifeMs: number): Fault[] {
  if (lifeMs !== -1 && lifeMs <= HALTS_KEY_MS) return [];
  const detail = lifeMs === -1 ? "never expires" : `expires in more than ${HALTS_KEY_MS} ms`;
  const subject = { kind: "halts", name: "" } as const;
  return [{ code: "halt-stuck", suffix: "halts", member: "", detail, destroys: false, subject }];
}

/** Checks a bounded key's size and, where required, its expiry. `lifeMs` is -1 if it never expires. */
export function judgeSize(kind: "tokens" | "workers", size: number, lifeMs: number): Fault[] {
  const most = kind === "tokens" ? TOKENS_KEPT_MAX : WORKER_ENTRIES_MAX;
  const staysForEver = kind === "tokens" && lifeMs === -1;
  if (size <= most && !staysForEver) return [];
  const detail = size > most ? `has ${size} entries; the limit is ${most}` : "never expires";
  return [{ code: "size-bound", suffix: kind, member: "", detail, destroys: false, subject: { kind, name: "" } }];
}

/** Checks a numeric setting in `meta`. */
export function judgeSetting(field: Bytes, text: Bytes | undefined): Fault[] {
  if (text === undefined || isWhole(text)) return [];
  const subject = { kind: "setting", name: field } as const;
  return [
    {
      code: "setting-value",
      suffix: "meta",
      member: field,
      detail: `has an invalid value: ${text}`,
      destroys: true,
      subject,
    },
  ];
}

/** Checks a `SHOW` entry: the repeat's score (empty if missing), then its fields and values. */
export function judgeRepeat(set: Bytes, name: Bytes, { score, record }: ShowScheduler): Fault[] {
  if (score === "" && record.size === 0) return [];
  const hasRecord = record.has("template");
  if (hasRecord && isWhole(score)) return [];
  const subject = { kind: "repeat", name, lane: set } as const;
  const place = score === "" ? "has no next occurrence" : `has an invalid next occurrence: ${score}`;
  const detail = hasRecord ? place : "has no record";
  return [{ code: "repeat-place", suffix: set, member: name, detail, destroys: false, subject }];
}

/** Checks that a non-expiring deduplication key belongs to an existing job. */
export function judgeDedup(dedup: DedupEvidence): Fault[] {
  if (dedup.isAlive || dedup.isExpiring) return [];
  const subject = { kind: "dedup", name: dedup.dedup } as const;
  const detail = `belongs to job ${dedup.holder}, which no longer exists`;
  return [
    { code: "dedup-holder", suffix: `de:${dedup.dedup}`, member: dedup.holder, detail, destroys: false, subject },
  ];
}

function isWhole(text: Bytes): boolean {
  return storedInteger(text) !== undefined;
}
