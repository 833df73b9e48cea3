/** The README's failure story is real output. */

import assert from "node:assert/strict";
import { expect, it } from "vitest";
import { defineQueue } from "../../../src/index.ts";
import { checkFaults } from "../../../src/integrations/testing/index.ts";
import { readText } from "../tidy/repository.ts";

it("checkFaults reports a charge without an idempotency key as the README shows", async () => {
  const shop = defineQueue("shop", { jobs: { bill: {} } });
  const check = checkFaults(async (world, { service }) => {
    const charges: number[] = [];
    const payments = service("payments", { charge: async (euros: number) => void charges.push(euros) });
    world.worker(shop, shop.handlers({ bill: () => payments.charge(30) }));
    await world.queue(shop).add("bill", {});
    await world.drain();
    assert.ok(charges.length === 1, `charged ${charges.length} times`);
  });
  await expect(check).rejects.toThrow(/^```text\n([^`]+)/m.exec(readText("README.md"))![1]);
});
