/** `retryJobs` with `fromStep` reruns the orders that gave up, and skips what a single retry would refuse. */

import { expect, it } from "vitest";
import { type RetryJobsOptions, UnrecoverableError } from "../../../../src/index.ts";
import { type Code, child, loggedShop } from "../steps/logged-shop.ts";

const paidFor =
  (rest: Code): Code =>
  async (step, work, context) => {
    await step.run("charge", work("charge"), { undo: work("refund") });
    await rest(step, work, context);
  };
const ships: Code = (step, work) => step.run("ship", work("ship"), { attempts: 1 });
const SHIP = child("ship", { attempts: 1, jobId: "parcel" });

/** Runs an order while the carrier is down, and then repairs that. */
async function outage(flow: Code) {
  const shop = loggedShop({ flow });
  const id = await shop.run();
  await shop.world.clock.advance("2d");
  shop.down.clear();
  /** Checks that the dry run agrees, and returns the count and the reasons of the skips. */
  async function rerun(options: RetryJobsOptions = {}, name = "flow") {
    const call = async (dryRun: boolean) => {
      const skips: string[] = [];
      const how = { fromStep: "charge", dryRun, ...options };
      const count = await shop.queue.retryJobs({ name }, { ...how, onSkip: ({ reason }) => skips.push(reason) });
      return { count, skips };
    };
    const [preview, real] = [await call(true), await shop.settled(call(false))];
    expect(preview).toEqual(real);
    return real;
  }
  return { ...shop, id, rerun };
}

it.each<[string, Code]>([
  ["a step", ships],
  ["a call", (step) => step.call("ship", SHIP)],
  ["a required child", (_step, _work, { children }) => children.run({ ship: SHIP })],
])("charges again and ships once after %s has failed", async (_, rest) => {
  const { queue, id, done, rerun } = await outage(paidFor(rest));
  expect(await rerun()).toEqual({ count: 1, skips: [] });
  expect([done, await queue.getState(id)]).toEqual([["charge", "refund", "charge", "ship"], "completed"]);
});

it("reruns an order that a plain bulk retry skips as rejected", async () => {
  const { code, done, rerun } = await outage(paidFor(() => Promise.reject(new UnrecoverableError("No stock"))));
  code["flow"] = paidFor(ships);
  expect(await rerun({ fromStep: undefined })).toEqual({ count: 0, skips: ["rejected"] });
  expect(await rerun()).toEqual({ count: 1, skips: [] });
  expect(done).toEqual(["charge", "refund", "charge", "ship"]);
});

it("reruns a parent that has nothing to undo from the step, and its dead child once", async () => {
  const { done, rerun } = await outage(async (step, work, { children }) => {
    await step.run("charge", work("charge"));
    await children.run({ ship: SHIP });
  });
  expect(await rerun()).toEqual({ count: 1, skips: [] });
  expect(done).toEqual(["charge", "charge", "ship"]);
});

it("skips a workflow without the step, and leaves no mark for a later retry", async () => {
  const { done, rerun } = await outage(async (step, work, context) => {
    await step.run("charge", work("charge"));
    await ships(step, work, context);
  });
  expect(await rerun({ fromStep: "quote" })).toEqual({ count: 0, skips: ["no_step"] });
  expect(await rerun({ fromStep: undefined })).toEqual({ count: 1, skips: [] });
  expect(done).toEqual(["charge", "ship"]);
});

it("skips a plain job", async () => {
  const { down, run, rerun } = await outage(ships);
  down.add("ship");
  await run("ship");
  expect(await rerun({}, "ship")).toEqual({ count: 0, skips: ["no_step"] });
});

it.each(["order", "parcel"])("skips an order if the %s was cancelled", async (which) => {
  const { queue, id, rerun } = await outage(paidFor((_step, _work, { children }) => children.run({ ship: SHIP })));
  await queue.cancel(which === "order" ? id : which);
  expect(await rerun()).toEqual({ count: 0, skips: ["cancelled"] });
});

it("skips an order whose refund has failed, which would be charged twice", async () => {
  const { rerun } = await outage(async (step, work, context) => {
    await step.run("charge", work("charge"), { undo: () => Promise.reject(new UnrecoverableError("Card closed")) });
    await ships(step, work, context);
  });
  expect(await rerun()).toEqual({ count: 0, skips: ["clean_up_failed"] });
});

it("skips a refund in a catch block, unless the step is the one that it reversed", async () => {
  const { done, rerun } = await outage(async (step, work, context) => {
    await step.run("charge", work("charge"));
    try {
      await ships(step, work, context);
    } catch (error) {
      await step.run("refund", work("refund"));
      throw error;
    }
  });
  expect(await rerun({ fromStep: "ship" })).toEqual({ count: 0, skips: ["rolled_back"] });
  expect(await rerun()).toEqual({ count: 1, skips: [] });
  expect(done).toEqual(["charge", "refund", "charge", "ship"]);
});

it("needs a choice for the messages of the waits that run again", async () => {
  const { queue, id, down, done, settled, rerun } = await outage(async (step, work, context) => {
    await step.run("charge", work("charge"));
    await step.wait("approval");
    await ships(step, work, context);
  });
  down.add("ship");
  await settled(queue.send(id, "approval"));
  down.clear();
  expect(await rerun()).toEqual({ count: 0, skips: ["has_messages"] });
  expect(await rerun({ messages: "redeliver" })).toEqual({ count: 1, skips: [] });
  expect(done).toEqual(["charge", "charge", "ship"]);
});

it("rejects an empty step", async () => {
  const { queue } = await outage(ships);
  await expect(queue.retryJobs({}, { fromStep: "" })).rejects.toThrow("step name");
});
