/** How much of a time limit a run is excused for its calls to the server. */

import { expect, it } from "vitest";
import { ServerWaits } from "../../../../../src/features/worker/attempt/server-waits.ts";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";

it("excuses a call that began in the same millisecond, and overlapping calls only once", async () => {
  const { clock } = createTestPorts();
  const time = new ServerWaits(clock);
  for (const ms of [30, 50]) void time.count(new Promise<void>((resolve) => clock.after(ms, resolve)));
  expect(time.excuse(1000)).toBeGreaterThan(0);
  await clock.advance(200);
  expect([time.excuse(1000), time.excuse(1000)]).toEqual([50, 0]);
});
