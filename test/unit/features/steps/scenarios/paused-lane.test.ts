/** A paused lane holds back the steps, undos and shields of a cancelled workflow, but not its end. */

import { expect, it } from "vitest";
import { blockingShop, type Code } from "../blocking/blocking-shop.ts";

const rest: Code = (step) => step.sleep("rest", "1d");
const cleaningUp =
  (cleanUp: Code): Code =>
  (step, tools) =>
    step.sleep("rest", "1d").finally(() => step.shield((own) => cleanUp(own, tools)));

async function cancelledInPause(code: Code, { isOrdered = false, byDeadline = false } = {}) {
  const shop = blockingShop(code);
  const lane = shop.queue.lane("acme");
  shop.down.clear();
  if (isOrdered) await lane.ordered(true);
  const id = await shop.place({ lane: "acme", ...(byDeadline && { deadline: "2m" }) });
  await lane.pause();
  if (!byDeadline) await shop.queue.cancel(id);
  await shop.clock.advance("5m");
  return { ...shop, lane, id };
}

it.each([{}, { isOrdered: true }, { byDeadline: true }])("a workflow with nothing to run ends: %o", async (options) => {
  const { read, id, lane, place, after } = await cancelledInPause(rest, options);
  expect((await read(id)).state).toBe("dead");
  const next = await place({ lane: "acme" });
  expect((await read(next)).state).toBe("pending");
  await after(lane.resume());
  expect((await read(next)).state).toBe("scheduled");
});

it.each<[string, string[], Code]>([
  ["refund", ["charge"], (step, tools) => tools.charge().then(() => rest(step, tools))],
  ["unlock", [], cleaningUp((step, { work }) => step.run("unlock", work("unlock")))],
  ["ship", [], cleaningUp((step, { job }) => step.call("call", job("pack")))],
  ["ship", [], cleaningUp((_, { job, context }) => context.children.run({ child: job("pack") }))],
])("the effect %s waits for the lane, and keeps its place there", async (effect, before, code) => {
  const { read, id, lane, done, after, queue } = await cancelledInPause(code, { isOrdered: true });
  await queue.add("pack", {}, { lane: "acme" });
  expect({ done, state: (await read(id)).state }).toEqual({ done: before, state: "pending" });
  await after(lane.resume());
  expect({ done, state: (await read(id)).state }).toEqual({ done: [...before, effect, "ship"], state: "dead" });
});
