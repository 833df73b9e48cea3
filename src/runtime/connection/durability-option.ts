/** Validates the `durability` option. A store that cannot provide it rejects it; it is never ignored. */

import { type DurationInput, durationWithin } from "../../core/support/duration.ts";
import { assertBoolean, assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import type { Durability } from "../../storage/valkey/durability/requirement.ts";

/** The durability required before an add resolves. See docs/operate/durability.md. */
export interface DurabilityOptions {
  /** How many replicas must have the job, up to 1000. Default 0. */
  readonly replicas?: number | undefined;
  /** Whether the job must be on disk, on the primary and on those replicas. Default false. */
  readonly fsync?: boolean | undefined;
  /**
   * Whether a claim must be as durable before its handler starts, and a completion before it is reported. Fencing
   * tokens then survive a failover. Needs `replicas` or `fsync`. Default false.
   */
  readonly claims?: boolean | undefined;
  /** How long to wait for that before the add rejects with `not_durable`, up to an hour. Default 5 s. */
  readonly timeout?: DurationInput | undefined;
}

const REPLICAS_MAX = 1000;
const TIMEOUT_MS_DEFAULT = 5000;
const TIMEOUT_MS_MAX = 3_600_000;

const OPTION_TABLE = {
  owner: "durability",
  known: ["replicas", "fsync", "claims", "timeout"],
  example: "durability: { replicas: 1 }",
  foreign: { timeoutMs: "it is called timeout" },
};

/**
 * Returns the requirement, or `undefined` if the options require nothing.
 *
 * @throws EchoMQError `invalid_option` or `unknown_option`.
 */
export function parseDurability(options: DurabilityOptions | undefined): Durability | undefined {
  assertKnownOptions(options, OPTION_TABLE);
  const { replicas = 0, fsync = false, claims = false, timeout = TIMEOUT_MS_DEFAULT } = options ?? {};
  assertWhole(replicas, "durability.replicas", { min: 0, max: REPLICAS_MAX });
  const timeoutMs = durationWithin(timeout, "durability.timeout", { min: 1, max: TIMEOUT_MS_MAX });
  assertBoolean(fsync, "durability.fsync");
  assertBoolean(claims, "durability.claims");
  if (replicas > 0 || fsync) return { replicas, fsync, claims, timeoutMs };
  if (!claims) return undefined;
  throw new EchoMQError("invalid_option", "durability.claims needs replicas or fsync: { replicas: 1, claims: true }", {
    details: { option: "durability.claims" },
  });
}

/** The error for a store that cannot provide the requested durability. */
export function unsupportedDurability(reason: string): EchoMQError {
  return new EchoMQError("unsupported", `Cannot provide the requested durability: ${reason}.`, {
    details: { option: "durability" },
  });
}
