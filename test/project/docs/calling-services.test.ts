/** The samples of docs/guide/calling-services.md do what their text says. */

import { createHash } from "node:crypto";
import { expect, it, onTestFinished } from "vitest";
import { defineQueue, RateLimitError, UnrecoverableError } from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { runInScope } from "./load-recipe.ts";
import { blocksOf } from "./page.ts";

const CODE = blocksOf("docs/guide/calling-services.md")
  .map(({ code }) => code)
  .join("")
  .replace(/^console\.log.*$/m, "")
  .replace(/^(defineQueue.*)\.handlers/m, "const shop = $1; const handlers = shop.handlers");

type Shop = ReturnType<typeof defineShop>;
const defineShop = () => defineQueue("shop", { workflows: { order: { ifExhausted: "block" } } });

/** Places an order with a provider that answers with these statuses, and then repeats the last. */
async function setup(...statuses: number[]) {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const startedAt = world.clock.now();
  const seconds: number[] = [];
  const fetch = async () => {
    const status = statuses[seconds.length] ?? statuses.at(-1)!;
    seconds.push(Math.floor((world.clock.now() - startedAt) / 1000));
    return { status, ok: status === 200, headers: { "retry-after": "40" }, text: async () => "body" };
  };
  const scope = { defineQueue, RateLimitError, UnrecoverableError, createHash, fetch, Date: world.clock };
  const page = await runInScope<{ shop: Shop; handlers: ReturnType<Shop["handlers"]>; uuidOf(key: string): string }>(
    CODE,
    scope,
    ["shop", "handlers", "uuidOf"],
  );
  world.worker(page.shop, page.handlers);
  const queue = world.queue(page.shop);
  const { id } = await queue.add("order", {});
  return { ...page, world, queue, id, seconds, statuses };
}

it("a rate limit waits, and a decline ends the order", async () => {
  const { world, queue, id, seconds } = await setup(429, 402);
  await world.clock.advance("2m");
  expect([seconds, await queue.getState(id)]).toEqual([[0, 40], "dead"]);
});

it("an outage is retried only while the key is valid, and fromStep starts again", { tags: "slow" }, async () => {
  const { world, queue, id, seconds, statuses } = await setup(503);
  await world.clock.advance("7h");
  expect([Math.ceil(seconds.at(-1)! / 3600), await queue.getState(id)]).toEqual([5, "scheduled"]);
  statuses.push(200);
  await queue.retry(id, { fromStep: "clock" });
  await world.clock.advance("1s");
  expect(await queue.getState(id)).toBe("completed");
});

it("an order whose key is too old can be completed by hand", { tags: "slow" }, async () => {
  const { world, queue, id, seconds } = await setup(503);
  await world.clock.advance("6h");
  const calls = seconds.length;
  await queue.completeStep(id, "charge", "paid");
  await world.clock.advance("1s");
  expect([seconds.length, await queue.getState(id)]).toEqual([calls, "completed"]);
});

it("a step that bounds its calls makes five, and more only after fromStep", { tags: "slow" }, async () => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const shop = defineShop();
  let calls = 0;
  const ask = ({ attempt }: { attempt: number }) => {
    if (attempt > 5) throw new Error("Too many calls");
    if (++calls <= 5) throw new Error("HTTP 503");
  };
  world.worker(shop, shop.handlers({ order: (_job, { step }) => step.run("ask", ask) }));
  const queue = world.queue(shop);
  const { id } = await queue.add("order", {});
  await world.clock.advance("2h");
  await queue.retry(id);
  await world.clock.advance("1s");
  expect(calls).toBe(5);
  await queue.retry(id, { fromStep: "ask" });
  await world.clock.advance("1s");
  expect([calls, await queue.getState(id)]).toEqual([6, "completed"]);
});

it("any key becomes a UUID", async () => {
  const { uuidOf } = await setup(200);
  expect(uuidOf("pay-Łukasz")).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/);
});
