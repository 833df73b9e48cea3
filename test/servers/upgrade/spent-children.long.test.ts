/** An order that 0.13.0 has started is blocked, and not refunded, when its child uses its definition's attempts. */

import { expect, it } from "vitest";
import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { currentBuild, releasedBuild } from "./release.ts";

it.each(["step.call", "children.run"])("with %s", { timeout: 600_000 }, async (way) => {
  const [current, old] = [currentBuild(), await releasedBuild("0.13.0")];
  await using world = current.testing.createTestWorld();
  const done: string[] = [];
  const label = { queueName: "printing", name: "label" };
  const order: Api.Handler = async (_, { step, children }) => {
    await step.run("charge", () => void done.push("charge"), { undo: () => void done.push("refund") });
    await (way === "step.call" ? step.call("label", label) : children.run({ label }));
    await step.run("ship", () => void done.push("ship"));
  };
  const options = { logger: SILENT, queues: { printing: { defaultJobOptions: { attempts: 2 } } } };
  const first = new old.api.Worker("orders", order, { ...options, connection: world.connection });
  const orders = world.queue("orders");
  const { id } = await orders.add("order", {});
  await world.clock.advance("1m");
  await first.close();
  expect(done).toEqual(["charge"]);

  let isDown = true;
  world.worker("printing", () => (isDown ? Promise.reject(new Error("No paper")) : undefined));
  world.worker("orders", order, options);
  await world.clock.advance("10m");
  expect((await orders.getJob(id))?.blocked?.message).toContain("No paper");
  isDown = false;
  await orders.retry(id);
  await world.clock.advance("1m");
  expect(done).toEqual(["charge", "ship"]);
});
