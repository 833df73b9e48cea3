/** Warns a test whose workflow takes a date from the real clock, which the world's clock would reach only in years. */

import type { Ports } from "../../core/engine/ports.ts";
import type { DateWaitPort } from "../../features/steps/hosting.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";

/** Within this distance, the test has moved one clock to the other, with fake timers or `advanceTo`. */
const AGREEMENT_MS = 60_000;

/** Returns the port for a world without `now`. It also writes to stderr, because few tests read their log. */
export function clockWarning({ clock, logger }: Ports): DateWaitPort {
  const real = nodePorts();
  let hasWarned = false;
  const onDateWait = (atMs: number): void => {
    const realNow = real.clock.now();
    if (hasWarned || atMs <= realNow || realNow - clock.now() < AGREEMENT_MS) return;
    hasWarned = true;
    const message =
      `A step waits until ${new Date(atMs).toISOString()}, but the test world's clock is at ` +
      `${new Date(clock.now()).toISOString()}, and Date.now() does not follow it. ` +
      "Start the world with createTestWorld({ now: Date.now() }).";
    for (const each of [logger, real.logger]) each.warn(message, { code: "test_clock_behind" });
  };
  return { onDateWait };
}
