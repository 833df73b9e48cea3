/**
 * Checks an idle queue's invariants with the doctor, so tests and operators use the same rules. Expired leases are
 * ignored because tests advance the clock manually.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { inspectQueue } from "../../features/doctor/doctor.ts";
import type { FindingCode } from "../../features/doctor/finding.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { baseKey } from "../../protocol/key.ts";

/** A violated invariant. */
export interface Violation {
  readonly rule: Rule;
  /** The part of the key after `emq:{q}:`. */
  readonly suffix: Bytes;
  readonly detail: string;
}

/** Rule names are the doctor's finding codes. */
export type Rule = FindingCode;

export interface InvariantOptions {
  /** Assumes that workers are idle, so claimable jobs must have a wake-up signal. Off by default. */
  readonly idle?: boolean;
  /** Allows multiple wake-up signals, which other client implementations may push. Off by default. */
  readonly foreign?: boolean;
}

/** Returns the named queue's violations, sorted by key. An empty list means the queue is consistent. */
export async function checkInvariants(
  engine: Engine,
  queue: string,
  options: InvariantOptions = {},
): Promise<Violation[]> {
  const { findings } = await inspectQueue(engine, queue, {
    overdueMs: Number.MAX_SAFE_INTEGER,
    children: false,
    // To the keyspace, a scheduler's rule is any text.
    rules: false,
    idle: options.idle === true,
    strict: options.foreign !== true,
  });
  const prefix = baseKey(bytesOf(queue)).length;
  return findings.map(({ code, key, member, detail }) => ({
    rule: code,
    suffix: bytesOf(key).slice(prefix),
    detail: member === "" ? detail : `${member} ${detail}`,
  }));
}

/** Formats violations for a test failure, one per line. */
export function violationText(violations: readonly Violation[]): string {
  return violations.map(({ rule, suffix, detail }) => `${rule} ${suffix}: ${detail}`).join("\n");
}
