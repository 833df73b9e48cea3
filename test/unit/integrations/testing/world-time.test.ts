/** Waiting for a world to become idle. One that never does throws instead of hanging the test. */

import { expect, it } from "vitest";
import type { JobBook } from "../../../../src/integrations/testing/job-book.ts";
import { VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";
import { WorldRelays } from "../../../../src/integrations/testing/world-relays.ts";
import { WorldTime } from "../../../../src/integrations/testing/world-time.ts";

it("gives up on code that calls the engine endlessly", async () => {
  const clock = new VirtualClock();
  const book = { runningJobs: () => Promise.resolve([]) } as unknown as JobBook;
  const time = new WorldTime({
    clock,
    book: () => book,
    relays: new WorldRelays(clock, () => false),
    patienceMs: 50,
    callsMax: 100,
  });
  let isStopped = false;
  const again = (): void => {
    time.onCall();
    if (!isStopped) clock.later(again);
  };
  again();
  await expect(time.rest()).rejects.toThrow("still running after 100 calls with no time passing");
  isStopped = true;
  await time.rest();
});
