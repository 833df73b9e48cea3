/** The fault checks of the README, the first pages and the guides. */

import { expect } from "vitest";
import type { Handlers, Queue } from "../../../../src/index.ts";
import { asWorkflow, before, codeOf } from "./run-sample.ts";
import { orderProviders, type SampleCheck, type SampleTools } from "./sample-check.ts";

async function placeOrder({ world }: SampleTools, message?: string): Promise<void> {
  const queue = world.queue("shop");
  const { id } = await queue.add("order", { tenant: "acme", seller: "acme", item: "lamp" });
  await world.drain();
  if (message !== undefined) await queue.send(id, message, {});
  await world.drain({ scheduled: true });
}

function tutorialOrder(version: number, marker: string): SampleCheck {
  return {
    path: "docs/start/getting-started.md",
    claim: `version ${version} of the order charges and ships once`,
    async scenario(tools) {
      const { charges, parcels, expectShipped } = orderProviders(tools);
      const providers = {
        charge: (key: string) => charges.add(key),
        refund: (key: string) => charges.delete(key),
        ship: (key: string) => parcels.add(key),
        recall: (key: string) => parcels.delete(key),
      };
      const files = ["workflows: {", "// receipt.mjs", marker].map((text) => codeOf(tools.path, text));
      const start = "new Worker(shop, shop.handlers({ order: createOrder(providers), receipt }));";
      await tools.run(files.join("") + start, { providers });
      await placeOrder(tools, "approve");
      expectShipped();
    },
  };
}

export const PAGE_CHECKS: readonly SampleCheck[] = [
  {
    path: "README.md",
    claim: "an approved order is charged and shipped once",
    async scenario(tools) {
      const { expectShipped, ...fakes } = orderProviders(tools);
      await tools.run(before("const queue", codeOf(tools.path, "step.run(")), fakes);
      await placeOrder(tools, "approve");
      expectShipped();
    },
  },
  {
    path: "README.md",
    claim: "an order without approval is refunded",
    async scenario(tools) {
      const { charges, parcels } = orderProviders(tools);
      await tools.run(before("const queue", codeOf(tools.path, "step.run(")), { charges, parcels });
      await tools.world.queue("shop").add("order", { tenant: "acme", item: "lamp" });
      await tools.world.drain();
      expect(charges.size).toBe(1);
      await tools.world.drain({ scheduled: true });
      expect([charges.size, parcels.size]).toEqual([0, 0]);
    },
  },
  {
    path: "docs/start/getting-started.md",
    claim: "each receipt is sent once",
    async scenario({ world, provider, run, path }) {
      const mails = provider("mails");
      const sendMail = (to: string, key: string) => mails.set(key, to);
      world.worker("shop", await run<Handlers>(codeOf(path, "// receipt.mjs"), { sendMail }));
      for (const to of ["ada@example.com", "ada@example.com"]) await world.queue("shop").addAndWait("receipt", { to });
      expect(mails.size).toBe(2);
    },
  },
  tutorialOrder(1, '{ step }) => {\n  await step.run("charge"'),
  tutorialOrder(2, "step.version(2)"),
  {
    path: "docs/start/cheat-sheet.md",
    claim: "an order is charged, shipped and confirmed once",
    async scenario(tools) {
      const { charges, parcels, expectShipped } = orderProviders(tools);
      const mails = tools.provider("mails");
      function provider(action: string, key: string) {
        const stepKey = /^\w+ \w+ (.+), if any$/.exec(action)?.[1];
        if (stepKey === undefined) ({ charge: charges, ship: parcels, mail: mails })[action]!.add(key);
        // A provider ignores a request that reuses a key, so an undo must send its own.
        else if (key !== stepKey) (action.startsWith("refund") ? charges : parcels).delete(stepKey);
        return action;
      }
      await tools.run(before("const queue", codeOf(tools.path)), { api: provider });
      await placeOrder(tools, "approve");
      expectShipped();
      expect(mails.size).toBe(1);
    },
  },
  {
    path: "docs/guide/steps.md",
    claim: "the first example charges once",
    async scenario({ world, provider, run, path }) {
      const payments = provider("payments");
      await run(before("const queue", codeOf(path, "The courier is busy")), { payments });
      await world.queue("orders").add("order", {});
      await world.drain({ scheduled: true });
      expect(payments.size).toBe(1);
    },
  },
  {
    path: "docs/guide/undo.md",
    claim: "the shield books every parcel that has left",
    async scenario(tools) {
      const [parcels, sales] = [tools.provider("parcels"), tools.provider("sales")];
      tools.atEnd(() => expect(sales.size, "booked if and only if shipped").toBe(parcels.size));
      const fakes = {
        ship: ({ key }: { key: string }) => parcels.add(key),
        recall: ({ stepKey }: { stepKey: string }) => parcels.delete(stepKey),
        bookSale: (key: string) => sales.add(key),
      };
      await tools.run(asWorkflow(codeOf(tools.path, "bookSale")), fakes);
      await placeOrder(tools);
      expect([parcels.size, sales.size]).toEqual([1, 1]);
    },
  },
  {
    path: "docs/guide/workflow-messages.md",
    claim: "a single reminder is sent once",
    async scenario({ world, provider, run, path }) {
      const mails = provider("mails");
      const remind = (key: string) => mails.set(key, "Reminder");
      await run(asWorkflow(`${codeOf(path, "function review(")}await review(job, { step });`), { remind });
      await world.queue("shop").add("order", {});
      await world.drain({ scheduled: true });
      expect(mails.effects).toEqual(["Reminder"]);
    },
  },
  {
    path: "docs/guide/repairing-workflows.md",
    claim: "a held refund is paid once, after it is resumed",
    async scenario({ world, provider, run, path }) {
      const paid = provider("refunds");
      const { tickets, payments } = await run<Record<"tickets" | "payments", Queue>>(
        before("const held", codeOf(path, "const held")),
        { paid },
      );
      await tickets.add("ticket", { ticket: "t4" });
      await world.advance("1m");
      expect(paid.effects).toEqual([]);
      await payments.lane("t4").resume();
      await world.drain({ scheduled: true });
      expect(paid.effects).toEqual(["t4"]);
    },
  },
  {
    path: "docs/guide/lanes.md",
    claim: "each event is applied once, in order",
    async scenario({ world, provider, run, path }) {
      const applied = provider("database");
      const { queue } = await run<{ queue: Queue }>(before("for (const type", codeOf(path, "const ledger")), {
        applied,
      });
      const types = ["open", "deposit", "deposit"];
      for (const type of types) await queue.add("apply", { account: "ada", type });
      await world.drain({ scheduled: true });
      expect(applied.effects).toEqual(types);
    },
  },
];
