import { expect, it, onTestFinished, vi } from "vitest";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

it("leaves out a job that is deleted just before its payload is read", async () => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("mail");
  const [gone, kept] = [await queue.add("send", "ada"), await queue.add("send", "ada")];
  const command = world.connection.command.bind(world.connection);
  vi.spyOn(world.connection, "command").mockImplementation(async (parts) => {
    if (parts.join(" ") === `HGET emq:{mail}:job:${gone.id} payload`) await queue.remove(gone.id);
    return await command(parts);
  });
  expect((await queue.searchJobs({ state: "pending", payload: "ada" })).jobs).toMatchObject([{ id: kept.id }]);
});
