/**
 * Runs the sample workload on an embedded engine.
 *
 * The clock starts in the past and fast-forwards to the present, so the charts open with the history of real runs.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { sleep } from "../../core/support/sleep.ts";
import { VirtualClock } from "../../integrations/testing/virtual-clock.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../storage/embedded/embedded-engine.ts";
import { SILENT_LOGGER } from "../terminal/host-logger.ts";
import { BILLING_MS, MONTH_MS, MONTHS, startInvoices } from "./past-invoices.ts";
import { SampleShop } from "./sample-shop.ts";
import { startStudio } from "./studio-workflows.ts";

const HISTORY_MS = 900_000;
/** The first workflows start this much earlier, run for `EARLY_RUN_MS`, and then wait for their approval. */
const EARLY_MS = 51 * 3_600_000;
const EARLY_RUN_MS = 60_000;
const TICK_MS = 40;

/** Starts the workload. Closing stops its clock, which stops everything else. */
export async function startDemo(): Promise<{ engine: Engine; close(): Promise<void> }> {
  const real = nodePorts();
  const clock = new VirtualClock({ now: real.clock.now() - HISTORY_MS - EARLY_MS - MONTHS * MONTH_MS });
  const engine = new EmbeddedEngine({
    ports: { ...real, clock, later: (action) => clock.later(action), logger: SILENT_LOGGER, processName: "demo" },
  });
  const stopping = new AbortController();
  const catchUp = async () => {
    const behindMs = Math.max(0, real.clock.now() - clock.now());
    // After the computer wakes from sleep, skips the time instead of simulating it.
    if (behindMs > 2 * HISTORY_MS) clock.shift(behindMs);
    else await clock.advance(behindMs);
  };
  const invoices = startInvoices(engine);
  for (let month = 0; month < MONTHS; month++) {
    await Promise.all([invoices, clock.advance(BILLING_MS)]);
    clock.shift(MONTH_MS - BILLING_MS);
  }
  const [goOn] = await Promise.all([startStudio(engine), clock.advance(EARLY_RUN_MS)]);
  clock.shift(EARLY_MS - EARLY_RUN_MS);
  await Promise.all([new SampleShop(engine).open(), goOn(), catchUp()]);
  const ticking = (async () => {
    while (!stopping.signal.aborted) {
      await catchUp();
      await sleep(real.clock, TICK_MS);
    }
  })();
  return {
    engine,
    async close() {
      stopping.abort();
      await ticking;
      await engine.close();
    },
  };
}
