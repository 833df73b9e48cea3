/** A missing ACL rule says nothing against an order, so it blocks even one that is set to die. */

import { expect, it } from "vitest";
import { EchoMQError } from "../../../../../src/index.ts";
import { failCalls } from "../../../../support/fail-calls.ts";
import { blockingShop, type Code } from "./blocking-shop.ts";

const PRINT = { queueName: "files", name: "print" };
const DENIED = new EchoMQError("permission", "NOPERM No permissions to access a key");

/** The order's `code` may not touch the queue `files` until `allow` is called. */
function deniedShop(code: Code) {
  const order: Code = async (step, tools) => {
    await tools.charge();
    await Promise.resolve(code(step, tools)).catch(tools.work("catch"));
    await step.run("mail", tools.work("mail"));
  };
  const shop = blockingShop(order, { ifExhausted: "dead" });
  const only = (...call: unknown[]) => JSON.stringify(call).includes("emq:{files}");
  const ends = (["act", "command"] as const).map((method) =>
    failCalls(shop.world.connection, method, { error: DENIED, only }),
  );
  function allow(): void {
    for (const end of ends) end();
    shop.world.worker("files", () => {}, { heartbeatInterval: "1m" });
  }
  return { ...shop, allow };
}

it.each<[string, Code]>([
  ["step.call", (step) => step.call("print", PRINT)],
  ["children.run", (_, { context }) => context.children.run({ print: PRINT })],
  ["step.add", (step) => step.add("print", PRINT)],
])("%s blocks without its permission, and goes on by itself with it", async (_, code) => {
  const { clock, queue, place, read, done, allow } = deniedShop(code);
  const id = await place();
  expect([done, (await read(id)).blocked?.reason]).toEqual([["charge"], "failing"]);
  expect((await queue.explain(id)).text).toMatch(/NOPERM.*ACL/s);
  allow();
  await clock.advance("11m");
  expect([done, (await read(id)).state]).toEqual([["charge", "mail"], "completed"]);
});

it.each([
  ["EchoMQ's own error", DENIED, ["charge"]],
  ["EchoMQ's own error as a cause", new Error("Not added", { cause: DENIED }), ["charge"]],
  ["a provider's error", Object.assign(new Error("403"), { code: "permission" }), ["charge", "refund"]],
])("a step that throws %s", async (_, error, expected) => {
  const order: Code = (step, { charge }) => charge().then(() => step.run("add", () => Promise.reject(error)));
  const { place, done } = blockingShop(order, { ifExhausted: "dead" });
  await place();
  expect(done).toEqual(expected);
});
