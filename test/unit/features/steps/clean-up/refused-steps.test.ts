/** A versioned handler that swallows its cancellation and calls further steps. */

import { expect, it } from "vitest";
import type { Step } from "../../../../../src/index.ts";
import { type Code, startOrder, versioned } from "./order-world.ts";

const ENDLESS = "The handler kept calling steps, and was not run to its end.";

const tryStep = (step: Step, name: string) => step.run(name, () => {}).catch(() => {});

/** Cancels an order that then runs `rest`, and returns its effects and the lines of its `lastError`. */
async function cancelledBefore(rest: Code) {
  const order = await startOrder(versioned((tools) => tools.step.wait("paid").catch(() => rest(tools))));
  await order.cancel();
  const { lastError = "" } = await order.after("20s");
  return { lines: lastError.split("\n"), done: order.done };
}

it.each([
  [5, ""],
  [7, " and 2 more"],
])("lastError names five of %i refused steps", async (count, more) => {
  const { lines } = await cancelledBefore(async ({ step }) => {
    for (const name of "abcdefg".slice(0, count)) await tryStep(step, name);
  });
  expect(lines).toEqual([
    "withdrawn",
    `Steps refused after the cancellation: "a", "b", "c", "d", "e"${more}. Put clean-up in an undo or in step.shield.`,
  ]);
});

it("a slow loop is ended after five seconds of refusals", async () => {
  const { lines, done } = await cancelledBefore(async ({ step, pause, effect }) => {
    for (let second = 0; second < 10; second++) {
      await tryStep(step, `poll-${second}`).then(effect(`second ${second}`));
      await pause(1000);
    }
  });
  expect([done.at(-1), lines.at(-1)]).toEqual(["second 5", ENDLESS]);
});

it("a shield starts those five seconds again, but only for 100 rounds", { tags: "slow" }, async () => {
  const { lines, done } = await cancelledBefore(async ({ step, pause, effect }) => {
    for (let round = 1; round < 110; round++) {
      await tryStep(step, `poll-${round}`);
      await step.shield((own) => own.run(`save-${round}`, effect(`round ${round}`)));
      await pause(100);
    }
  });
  expect([done.at(-1), lines.at(-1)]).toEqual(["round 100", ENDLESS]);
});
