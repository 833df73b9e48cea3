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

it("cancelled workflows end within their lane's concurrency limit", async () => {
  let [running, most] = [0, 0];
  const shop = blockingShop(async (step) => {
    await step.sleep("rest", "1d").finally(async () => {
      most = Math.max(most, ++running);
      await new Promise<void>((end) => shop.clock.after(1000, end));
      running -= 1;
    });
  });
  const lane = shop.queue.lane("acme");
  await lane.limit(1);
  const ids = [await shop.place({ lane: "acme" }), await shop.place({ lane: "acme" })];
  await lane.pause();
  await shop.after(Promise.all(ids.map((id) => shop.queue.cancel(id))));
  const states = await Promise.all(ids.map((id) => shop.queue.getState(id)));
  expect({ most, states }).toEqual({ most: 1, states: ["dead", "dead"] });
});

it("a shield that waits is replayed only once, also under a rate limit", async () => {
  let runs = 0;
  const unlock = cleaningUp((step, { work }) => step.run("unlock", work("unlock")));
  const { queue, place, after } = blockingShop((step, tools) => {
    runs += 1;
    return unlock(step, tools);
  });
  const lane = queue.lane("acme");
  await lane.rate({ max: 100, duration: "1s" });
  const id = await place({ lane: "acme" });
  await lane.pause();
  await after(queue.cancel(id));
  expect(runs).toBe(2);
});
