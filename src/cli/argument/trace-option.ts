/** The flag `--trace`. The command creates only spans: the user's own code starts the SDK that exports them. */

import { Option } from "commander";
import type { Telemetry } from "../../features/job/telemetry.ts";
import { openTelemetry } from "../../runtime/telemetry/opentelemetry.ts";

export interface TraceFlag {
  readonly trace?: true;
}

export function traceOption(): Option {
  return new Option("--trace", "create OpenTelemetry spans; start an SDK with NODE_OPTIONS=--import=./tracing.mjs");
}

/** Returns the flag as options of a queue or worker. Throws `missing_peer`. */
export function tracingOf({ trace }: TraceFlag): { readonly telemetry?: Telemetry } {
  return trace === true ? { telemetry: openTelemetry() } : {};
}
