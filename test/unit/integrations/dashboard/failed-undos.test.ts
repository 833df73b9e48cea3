/** An operator records a dead job's failed undo in the dashboard. */

import { expect, it } from "vitest";
import { UnrecoverableError } from "../../../../src/index.ts";
import { actionFixture } from "./action-fixture.ts";

it("the page offers the failed undo, and recording it ends the clean-up", async () => {
  const reject = () => Promise.reject(new UnrecoverableError("No"));
  const { world, queue, started, post, see, intent } = actionFixture((_, { step }) =>
    step.run("charge", reject, { undo: reject }),
  );
  const { id } = await started();
  const seen = await see(id);
  expect(seen).toHaveProperty(["step:{undo}charge"]);
  expect(await post("completeUndo", { id, step: "charge", ...intent(seen) })).not.toHaveProperty("code");
  await world.drain();
  expect(await queue.getJob(id)).toMatchObject({ state: "dead", cleanUp: "done" });
});
