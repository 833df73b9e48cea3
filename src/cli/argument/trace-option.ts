/** The flag `--trace`. The command creates only spans: the user's own code starts the SDK that exports them. */

import { Option } from "commander";
import { within } from "../../core/support/with-deadline.ts";
import type { Telemetry } from "../../features/job/telemetry.ts";
import { flushTelemetry } from "../../runtime/platform/flush-telemetry.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { openTelemetry } from "../../runtime/telemetry/opentelemetry.ts";

/** An unreachable collector must not hold up a shutdown. */
const FLUSH_MS_MAX = 3000;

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

/** Exports the last spans. If the user's module holds a database pool, the exit is forced and skips `beforeExit`. */
export async function flushSpans({ trace }: TraceFlag): Promise<void> {
  if (trace === true) await within(nodePorts().clock, flushTelemetry(), FLUSH_MS_MAX);
}
