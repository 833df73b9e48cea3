/** The limit on a job's children is explained. */

import { expect, it, onTestFinished } from "vitest";
import { CONTEXT } from "../../../../../src/features/queue/queue-context.ts";
import type { Context } from "../../../../../src/index.ts";
import { createTestWorld } from "../../../../../src/integrations/testing/index.ts";

const CHILD = { name: "row", queueName: "rows", data: 1 };

it.each<[string, (context: Context) => Promise<unknown>]>([
  ["children.add", ({ children }) => children.add({ last: CHILD })],
  ["step.call", ({ step }) => step.call("last", CHILD)],
])("%s beyond the limit names the number and a way out", async (_, add) => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("q");
  const { id } = await queue.add("file", {});
  // They count towards the limit, and cost less than real children.
  const forgotten = Array.from({ length: 10_000 }, (_, at) => [`child-${at}`, "-"]).flat();
  while (forgotten.length > 0)
    await queue[CONTEXT].engine.command(["HSET", `emq:{q}:job:${id}:children`, ...forgotten.splice(-4000)]);
  world.worker("q", (_, context) => add(context));
  await world.drain();
  const { jobs } = await queue.searchJobs({ id });
  expect(jobs[0]?.error).toMatch(/at most 10000 children.*add children of their own/);
});
