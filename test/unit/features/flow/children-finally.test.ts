/** A handler's `finally` block runs before `children.run` releases the job. */

import { expect, it } from "vitest";
import type { Handler } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

/** A parent in queue `q` whose `finally` block waits for `gate`. */
async function unwinding(rest: (context: Parameters<Handler>[1]) => Promise<unknown>) {
  const world = createTestWorld();
  const queue = world.queue("q");
  let open = () => {};
  const gate = new Promise<void>((resolve) => {
    open = resolve;
  });
  const parent: Handler = async (_, context) => {
    try {
      return await rest(context);
    } finally {
      await gate;
    }
  };
  world.worker("q", parent, { stopGrace: "1s", removeOnComplete: false });
  const job = await queue.add("parent", {});
  await world.clock.advance(10);
  return { world, open, state: () => queue.getState(job.id) };
}

const CHILD = { queueName: "c", name: "child" };

it.each(["it ends", "the grace period ends"])("the job stays active until %s", async (until) => {
  const { world, open, state } = await unwinding(({ children }) => children.run({ a: CHILD }));
  expect(await state()).toBe("active");
  if (until === "it ends") open();
  await world.clock.advance(until === "it ends" ? 10 : 1000);
  expect(await state()).toBe("awaiting_children");
  open();
  await world.close();
});

it("a child that lets the parent continue meanwhile is not missed", async () => {
  const failing = { ...CHILD, opts: { attempts: 1, continueParentOnFailure: true } };
  const late = { ...CHILD, opts: { delay: "1d" } } as const;
  const { world, open, state } = await unwinding(({ children }) => children.run({ failing, late }));
  world.worker("c", () => Promise.reject(new Error("broken")));
  await world.clock.advance(100);
  open();
  await world.clock.advance(100);
  expect(await state()).toBe("completed");
  await world.close();
});
