/** Other code can block the event loop between a handler's end and the next turn. That is not the handler's time. */

import { expect, it, vi } from "vitest";
import { snooze } from "../../../../../src/index.ts";
import { effectLog, timedWorld } from "../step-world.ts";

const TIMEOUT_MS = 1000;

/** A workflow with one attempt. The turn after its last stored outcome comes only after its timeout has passed. */
function stallingWorkflow(end: () => unknown, isVersioned: boolean) {
  const { done, effect } = effectLog();
  let hasEnded = false;
  const t = timedWorld(
    "1m",
    async (_, { step }) => {
      if (isVersioned) await step.version(1);
      await step.run("charge", effect("charge"), { undo: effect("refund") });
      if (done.includes("end")) return "ok";
      done.push("end");
      hasEnded = true;
      return end();
    },
    { worker: { timeout: TIMEOUT_MS, attempts: 1 } },
  );
  const { clock } = t.world;
  const later = clock.later.bind(clock);
  vi.spyOn(clock, "later").mockImplementation((action) =>
    later(() => (hasEnded ? void clock.after(2 * TIMEOUT_MS, action) : action())),
  );
  clock.after(2 * TIMEOUT_MS, () => (hasEnded = false));
  return { ...t, done };
}

const snoozing = () => {
  throw snooze("10s");
};

it.each([
  ["a workflow that has returned", () => "ok", true],
  ["an unversioned workflow that has returned", () => "ok", false],
  ["a workflow that has snoozed", snoozing, true],
])("%s does not time out afterwards", async (_, end, isVersioned) => {
  const t = stallingWorkflow(end, isVersioned);
  expect(await t.finished(await t.started())).toMatchObject({ returnValue: "ok", failures: 0 });
  expect(t.done).toEqual(["charge", "end"]);
});
