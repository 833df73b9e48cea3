/** Steps and an undo that were completed by hand, and the dead call of a deleted workflow. New in 0.9.0. */

import { expect } from "vitest";
import type { Handler } from "../../../src/index.ts";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { KEPT, statesOf, untilIdle, withoutStackTraces } from "./sample-workflows.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** The state in which the first build leaves each `jobId`. Only `replayed` has run since the operator's repair. */
const LEFT = {
  replayed: "scheduled",
  shipped: "pending",
  mistyped: "pending",
  committed: "pending",
  refunded: "pending",
};

const ORDERS = Object.keys(LEFT);

function defineRepairs({ api }: Build) {
  const messages = { delivered: api.typed<null>() };
  return api.defineQueue("repairs", {
    workflows: { order: { data: api.typed<null>(), messages, ifExhausted: "block" } },
    defaultJobOptions: { attempts: 1, ...KEPT },
  });
}

/** Starts a worker, and returns the steps that it runs. Shipments and refunds always fail. */
function startWorker(build: Build, connection: string) {
  const repairs = defineRepairs(build);
  const ran: string[] = [];
  const handlers = repairs.handlers({
    async order({ jobId }, { step }) {
      const failing = (what: string) => (): string => {
        ran.push(`${jobId} ${what}`);
        throw new Error("the provider refuses");
      };
      await step.run("charge", () => void ran.push(`${jobId} charge`), { undo: failing("refund") });
      if (jobId === "refunded") throw new build.api.UnrecoverableError("out of stock");
      const parcel = await step.run("ship", failing("ship"), { commit: true });
      await step.wait("delivered");
      await step.run("invoice", () => void ran.push(`${jobId} invoice ${parcel}`));
    },
  });
  return { worker: closing(new build.api.Worker(repairs, handlers, { connection, logger })), ran };
}

export function writeRepairs(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue(defineRepairs(build), { connection, logger });
    const byName = new build.api.Queue("repairs", { connection, logger });
    for (const jobId of ORDERS) await queue.add("order", null, { jobId });
    const { worker, ran } = startWorker(build, connection);
    // Five orders charge, four try to ship, and one tries to refund.
    await untilIdle(byName, ran, 10);
    await byName.completeStep("replayed", "ship", "P1");
    await untilIdle(byName, ran, 10);
    await worker.close();
    await byName.completeStep("shipped", "ship", "P2");
    await byName.completeStep("mistyped", "ship", "wrong");
    await byName.completeStep("committed", "ship", "P4");
    await byName.completeUndo("refunded", "charge");
    expect(await statesOf(byName, ORDERS)).toEqual(LEFT);
    await Promise.all([queue.close(), byName.close()]);
    await writeCaughtCall(build, connection);
  });
}

/** A workflow without blocking catches the failure of its call, completes and is deleted. */
async function writeCaughtCall({ api }: Build, connection: string): Promise<void> {
  const queue = new api.Queue("calls", { connection });
  const child = { queueName: "calls", name: "ship", data: 1, opts: { jobId: "ship", attempts: 1 } };
  const order: Handler = (_, { step }) => step.call("ship", child).catch(() => "another carrier");
  const ship = () => Promise.reject(new Error("the carrier is down"));
  await queue.add("order", 1, { jobId: "order", removeOnComplete: true });
  const worker = closing(new api.Worker("calls", { order, ship }, { connection, logger }));
  await expect.poll(() => statesOf(queue, ["order", "ship"]), PATIENCE).toEqual({ order: "absent", ship: "dead" });
  await Promise.all([worker.close(), queue.close()]);
}

/** Checks that each workflow continues with the operator's result, and that no work done by hand is repeated. */
export async function expectRepairsHold(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("repairs", { connection, logger }));
  expect(await statesOf(queue, ORDERS)).toEqual(LEFT);
  // Only a result that is marked as an operator's can be replaced.
  await queue.completeStep("mistyped", "ship", "P3");
  expect(await queue.cancel("committed")).toBe("marked");
  for (const jobId of ["replayed", "shipped", "mistyped"]) await queue.send(jobId, "delivered", null);
  const { worker, ran } = startWorker(build, connection);
  await expect.poll(() => queue.getJobCounts("completed", "dead"), PATIENCE).toEqual({ completed: 3, dead: 2 });
  await worker.close();
  // The commit keeps the cancellation from refunding.
  expect(ran.toSorted()).toEqual(["mistyped invoice P3", "replayed invoice P1", "shipped invoice P2"]);
  expect(await queue.getJob("refunded")).toMatchObject({ state: "dead", cleanUp: "done" });
  await expectNoDamage(queue, { connection });

  const calls = closing(new build.api.Queue("calls", { connection, logger }));
  await expect(calls.retryFlow("ship")).rejects.toMatchObject({ code: "invalid_option" });
  expect(await calls.getState("ship")).toBe("dead");
}
