/** Workers and standalone services that start while the server refuses `SUBSCRIBE`, in virtual time. */

import { describe, expect, it } from "vitest";
import { errorFromReply } from "../../../../src/core/engine/rejection.ts";
import { FlowRelay, Scheduler, Worker } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

type World = ReturnType<typeof createTestWorld>;

/** Records how each attempt to subscribe ends. */
function refuseSubscriptions({ connection: engine }: World, reply: string, times: number): string[] {
  const attempts: string[] = [];
  const subscribe = engine.subscribe.bind(engine);
  engine.subscribe = (...call) => {
    const isRefused = attempts.length < times;
    attempts.push(isRefused ? "refused" : "subscribed");
    return isRefused ? Promise.reject(errorFromReply(reply)) : subscribe(...call);
  };
  return attempts;
}

describe.each([
  { name: "Worker", start: ({ connection }: World) => new Worker("mail", () => {}, { connection }) },
  { name: "Scheduler", start: ({ connection }: World) => new Scheduler(["mail"], { connection }) },
  { name: "FlowRelay", start: ({ connection }: World) => new FlowRelay(["mail"], { connection }) },
])("a $name", ({ start }) => {
  it.each([
    { reply: "OOM full", expected: ["refused", "refused", "subscribed"] },
    { reply: "BUSY script", expected: ["refused", "refused", "subscribed"] },
    { reply: "NOPERM channel", expected: ["refused"] },
  ])("makes the attempts $expected after $reply", async ({ reply, expected }) => {
    await using world = createTestWorld();
    const attempts = refuseSubscriptions(world, reply, 2);
    const started = start(world);
    await world.clock.advance(10_000);
    await started.close();
    expect(attempts).toEqual(expected);
  });

  it("tries again after a reconnect, whatever the error was", async () => {
    await using world = createTestWorld();
    const attempts = refuseSubscriptions(world, "NOPERM channel", 1);
    const started = start(world);
    await world.clock.advance(100);
    world.faults.outage("1s");
    await world.clock.advance(10_000);
    await started.close();
    expect(attempts).toEqual(["refused", "subscribed"]);
  });

  it("stops trying when it closes", async () => {
    await using world = createTestWorld();
    const attempts = refuseSubscriptions(world, "OOM full", 9);
    const started = start(world);
    await world.clock.advance(100);
    await started.close();
    await world.clock.advance(10_000);
    expect(attempts).toEqual(["refused"]);
  });
});
