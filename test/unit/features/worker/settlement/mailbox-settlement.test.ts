/** A resent `SFINISH` that finds its job gone. */

import { expect, it } from "vitest";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { QUEUE, WorkerWorld } from "../worker-world.ts";

it.each([
  { sent: true, event: "completed" },
  { sent: false, event: "lease-lost" },
])("emits $event if the failed call has sent: $sent", async ({ sent, event }) => {
  const world = new WorkerWorld();
  const [id] = await world.add();
  const error = new EchoMQError("disconnected", "No connection", { details: { sent } });
  world.engine.faultOf = ({ command }) => {
    if (command !== "SFINISH" || world.engine.sent(command).length > 1) return undefined;
    void world.engine.store.command(["DEL", `emq:{${QUEUE}}:job:${id}`]);
    return { error, when: "before" };
  };
  const worker = world.worker((_job, { step }) => step.run("charge", () => 1), { workflowHistory: { count: 10 } });
  const events: string[] = [];
  worker.on("completed", () => events.push("completed"));
  worker.on("lease-lost", () => events.push("lease-lost"));
  await world.advance(2000);
  expect([world.engine.sent("SFINISH").length, events]).toEqual([2, [event]]);
  await world.closeAll();
});
