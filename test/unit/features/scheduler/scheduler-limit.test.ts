/** The limit on a queue's schedulers is explained. */

import { expect, it, onTestFinished } from "vitest";
import { CONTEXT } from "../../../../src/features/queue/queue-context.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const repeat = { every: "1h" } as const;

const refusal = (words: string) => ({
  code: "full",
  message: expect.stringMatching(`at most 100000 schedulers, so .*${words}.*removeJobScheduler`),
  details: { max: 100_000 },
});

function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  return world.queue("q");
}

it("a list that is too long changes nothing", async () => {
  const queue = setup();
  const list = Array.from({ length: 100_001 }, (_, at) => ({ id: String(at), repeat }));
  await expect(queue.syncJobSchedulers("app", list)).rejects.toMatchObject(refusal("has changed nothing"));
  expect((await queue.getJobSchedulers()).schedulers).toEqual([]);
});

it("a full queue names the limit and a way out, which works", { tags: "slow" }, async () => {
  const queue = setup();
  await queue.upsertJobScheduler("old", repeat);
  const others = Array.from({ length: 99_999 }, (_, at) => ["9000000000000", `other-${at}`]).flat();
  while (others.length > 0) await queue[CONTEXT].engine.command(["ZADD", "emq:{q}:cron", ...others.splice(-4000)]);
  await expect(queue.upsertJobScheduler("new", repeat)).rejects.toMatchObject(refusal('"new" was not added'));
  await expect(queue.syncJobSchedulers("app", [{ id: "new", repeat }])).rejects.toMatchObject(refusal("only a part"));
  await queue.removeJobScheduler("old");
  expect(await queue.upsertJobScheduler("new", repeat)).toMatchObject({ outcome: "added" });
});
