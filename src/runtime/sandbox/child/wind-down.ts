/** Saves what a sandbox has buffered before it ends: the module's own data, spans, metrics and output. */

import { loggedHeadline } from "../../../core/support/logged-error.ts";
import { within } from "../../../core/support/with-deadline.ts";
import { flushTelemetry } from "../../platform/flush-telemetry.ts";
import { nodePorts } from "../../platform/node-ports.ts";
import { flushOutput } from "./output.ts";

/** An exporter whose collector is unreachable must not hold up a shutdown or a retry. Below `EXIT_MS_MAX`. */
const WIND_DOWN_MS_MAX = 3000;

/** Never rejects. `onExit` is the module's `onSandboxExit` export. */
export async function windDown(onExit: (() => unknown) | undefined): Promise<void> {
  const hook = async () => {
    try {
      await onExit?.();
    } catch (error) {
      process.stderr.write(`echomq: onSandboxExit failed: ${loggedHeadline(error)}\n`);
    }
    await flushTelemetry();
  };
  // The first flush does not depend on the hook, and the second exports the hook's own spans.
  const { clock } = nodePorts();
  await within(clock, Promise.all([flushTelemetry(), hook()]), WIND_DOWN_MS_MAX);
  await within(clock, flushOutput(), WIND_DOWN_MS_MAX);
}
