/** An upsert makes several calls, and the connection can fail after the one that writes. */

import { expect, it, onTestFinished, vi } from "vitest";
import { OccurrenceIds } from "../../../../src/features/scheduler/occurrence-ids.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";

it("an upsert that has stored its scheduler does not report that nothing was sent", async () => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const unsent = new EchoMQError("disconnected", "nothing was sent", { details: { sent: false } });
  const prepare = vi.spyOn(OccurrenceIds.prototype, "prepare").mockRejectedValueOnce(unsent);
  onTestFinished(() => prepare.mockRestore());
  const queue = world.queue("q");
  await expect(queue.upsertJobScheduler("s", { every: "1m" })).rejects.toMatchObject({
    code: "disconnected",
    details: { sent: true },
  });
  expect(await queue.getJobScheduler("s")).toBeDefined();
});
