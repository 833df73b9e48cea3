/**
 * Orders with commits, shields and unawaited steps that 0.13.0 has started, whose journals lack the marks of the later
 * rules. Each moves to this checkout while the bank is down, which then returns.
 */

import { beforeAll, expect, it } from "vitest";
import type { Step } from "../../../src/index.ts";
import { type Act, openShop, type Part } from "./moving-order.ts";
import { BUILD_MS_MAX, type Build, currentBuild, releasedBuild } from "./release.ts";

let old: Build;

beforeAll(async () => {
  old = await releasedBuild("0.13.0");
}, BUILD_MS_MAX);

const commit = true;
const charge = (step: Step, act: Act, name = "charge") => step.run(name, act(name), { undo: act("refund") });

const payout: Part = async ({ step }, act) => {
  await charge(step, act);
  await step.run("go-ahead", () => {});
  await step.shield((own) => own.run("pay", act("bank"), { commit }));
};

const calledPayout: Part = async ({ step }, act) => {
  await charge(step, act);
  await step.shield((own) => own.call("pay", { queueName: "orders", name: "pack", opts: { delay: "1h" } }, { commit }));
};

const rolledBack: Part = async ({ step }, act) => {
  await charge(step, act, "charge-a");
  await charge(step, act, "charge-b");
  await step.run("ship-a", act("ship"), { commit });
  await step.rollback("back");
  await step.run("settle", act("bank"));
};

const unawaited: Part = async ({ step }, act) => {
  await charge(step, act);
  void step.run("receipt", act("bank"));
  await step.sleep("rest", "5m");
};

it.each<[string, Part, boolean, string[], string]>([
  ["a payout", payout, false, ["charge", "bank"], "completed"],
  ["a cancelled payout that has started", payout, true, ["charge", "bank"], "dead"],
  ["a cancelled payout in a child", calledPayout, true, ["charge", "pack"], "dead"],
  [
    "a rollback that has passed a hidden charge",
    rolledBack,
    false,
    ["charge-a", "charge-b", "ship", "bank"],
    "completed",
  ],
  ["an unawaited step", unawaited, false, ["charge", "bank"], "completed"],
])("%s finishes", async (_, code, isCancelled, effects, state) => {
  const before = await openShop(old);
  before.down.add("bank");
  await before.deploy(code);
  if (isCancelled) await before.queue.cancel("o");
  const shop = await openShop(currentBuild(), await before.exported());
  shop.down.add("bank").add("pack");
  await shop.deploy(code);
  await shop.pass("4h");
  expect((await shop.job()).blocked?.reason).toBe("failing");
  shop.down.clear();
  await shop.pass("1h");
  const job = await shop.job();
  expect({ effects: shop.effects, state: job.state }).toEqual({ effects, state });
  expect(job.cleanUp).not.toBe("failed");
});
