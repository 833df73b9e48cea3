/** Passes a lane down a flow tree, for the option `inheritLane`. */

import { assertBoolean } from "../../../core/support/option-check.ts";
import type { FlowJobOptions } from "../add/flow-literal.ts";

/** What a job passes to its children. */
export interface Inheritance {
  readonly lane: string | undefined;
  /** The default of their `inheritLane`. */
  readonly isOn: boolean;
}

/** The lanes that EchoMQ assigns to limit a job name or to order a scheduler's jobs. They name no tenant. */
const INTERNAL_LANE = /^(?:@|repeat:)/;

/** What a running job passes to the children that it adds. Without a lane, the start of a new tree. */
export function inheritanceFrom(lane = ""): Inheritance {
  return { lane: lane === "" || INTERNAL_LANE.test(lane) ? undefined : lane, isOn: false };
}

/**
 * Returns a job's options with `inheritLane` applied, and what it passes on.
 *
 * @throws EchoMQError `invalid_option`.
 */
export function inheritLane(
  opts: FlowJobOptions | undefined,
  parent: Inheritance,
): { readonly opts: FlowJobOptions | undefined; readonly inheritance: Inheritance } {
  // Invalid options are left for the job's own validation.
  if (opts !== undefined && (typeof opts !== "object" || opts === null || Array.isArray(opts))) {
    return { opts, inheritance: parent };
  }
  const { inheritLane: isOn = parent.isOn, ...rest } = opts ?? {};
  assertBoolean(isOn, "inheritLane");
  const own = rest.lane ?? rest.concurrencyKey;
  const lane = own ?? (isOn ? parent.lane : undefined);
  const inheritance = { lane, isOn };
  if (own === undefined && lane !== undefined) return { opts: { ...rest, lane }, inheritance };
  return { opts: opts?.inheritLane === undefined ? opts : rest, inheritance };
}
