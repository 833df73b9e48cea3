/** The guide's payout, which cannot be recalled, beside a cancellation. */

import { expect, it } from "vitest";
import { stepWorld } from "../../support/worlds/test-world.ts";
import { runInScope } from "./load-recipe.ts";
import { blocksOf } from "./page.ts";

const { code } = blocksOf("docs/guide/undo.md").find((block) => block.code.includes("payOut("))!;

it.each([
  { cancelledIn: "hold", expected: ["hold", "release"] },
  { cancelledIn: "payout", expected: ["hold", "payout"] },
])("a job that is cancelled during its $cancelledIn has the effects $expected", async ({ cancelledIn, expected }) => {
  const { pay } = await runInScope<{ pay: (step: unknown, payOut: () => unknown) => Promise<void> }>(
    `const pay = async (step, payOut) => {\n${code}};`,
    {},
    ["pay"],
  );
  const effects: string[] = [];
  const { queue, world } = stepWorld(async (job, { step }) => {
    const effect = (name: string) => async () => {
      if (name === cancelledIn) await queue.cancel(job.id);
      effects.push(name);
    };
    await step.run("hold", effect("hold"), { undo: effect("release") });
    await pay(step, effect("payout"));
  });
  await queue.add("invoice", {});
  await world.clock.advance("1m");
  expect(effects).toEqual(expected);
});
