/** A workflow whose lease lapses while its worker decides whether it dies or is blocked. */

import { expect, it } from "vitest";
import { stepWorld } from "../../../../support/worlds/test-world.ts";

it.for([
  { hasUndo: false, end: { state: "dead" } },
  { hasUndo: true, end: { state: "scheduled", blocked: { reason: "failing" } } },
])("is $end.state soon after the server has returned", async ({ hasUndo, end }) => {
  const effects: string[] = [];
  let runs = 0;
  const { world, queue, started } = stepWorld(
    async (_, { step }) => {
      await step.run(
        "charge",
        () => void effects.push("charge"),
        hasUndo ? { undo: () => effects.push("refund") } : {},
      );
      if (++runs === 2) world.faults.outage("25s");
      throw new Error("A bug");
    },
    { worker: { lease: "10s" } },
  );
  const { id } = await started({ attempts: 2, backoff: "1s" });
  await world.clock.advance("1m");
  expect(await queue.getJob(id)).toMatchObject(end);
  expect(effects).toEqual(["charge"]);
});
