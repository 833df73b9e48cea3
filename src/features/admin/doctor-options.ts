/** Validates the options of `queue.doctor()` up front, so that a typo cannot turn an inspection into a repair. */

import { type AbortOptions, signalOf } from "../../core/support/abort.ts";
import { type DurationInput, durationMs } from "../../core/support/duration.ts";
import { assertBoolean, assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { FINDINGS_MAX } from "../doctor/doctor.ts";
import type { InspectOptions } from "../doctor/examination.ts";

/** Options of `queue.doctor()`. */
export interface DoctorOptions extends AbortOptions {
  /** Applies repairs that delete no user data. Default false: nothing is written. */
  readonly repair?: boolean;
  /**
   * With `repair`, also deletes unusable data: unknown keys, keys of the wrong type, jobs without a payload and
   * orphaned keys. Default false.
   */
  readonly destroy?: boolean;
  /** Maximum findings to list, 1 to 10,000; default 1000. The rest are still counted and repaired. */
  readonly limit?: number;
  /** Reports leases that expired longer ago than this; default `"5m"`. */
  readonly overdue?: DurationInput;
}

/**
 * Validates and normalizes the options.
 * @throws EchoMQError `unknown_option` or `invalid_option`, including for `destroy` without `repair`.
 */
export function inspectOptions(options: DoctorOptions = {}): InspectOptions {
  assertKnownOptions(options, { owner: "doctor", known: ["repair", "destroy", "limit", "overdue", "signal"] });
  const { repair = false, destroy = false, limit, overdue } = options;
  assertBoolean(repair, "repair");
  assertBoolean(destroy, "destroy");
  if (destroy && !repair) {
    throw new EchoMQError("invalid_option", "The destroy option requires repair: true", {
      details: { option: "destroy", value: destroy },
    });
  }
  if (limit !== undefined) assertWhole(limit, "limit", { min: 1, max: FINDINGS_MAX });
  const signal = signalOf(options);
  return {
    repair,
    destroy,
    ...(signal === undefined ? {} : { signal }),
    ...(limit === undefined ? {} : { findingsMax: limit }),
    ...(overdue === undefined ? {} : { overdueMs: durationMs(overdue, "overdue") }),
  };
}
