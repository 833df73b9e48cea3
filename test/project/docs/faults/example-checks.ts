/** The fault checks of `examples/`. */

import { expect } from "vitest";
import { z } from "zod";
import type { Queue } from "../../../../src/index.ts";
import { before, codeOf } from "./run-sample.ts";
import { orderProviders, type SampleCheck } from "./sample-check.ts";

export const EXAMPLE_CHECKS: readonly SampleCheck[] = [
  {
    path: "examples/assistant",
    claim: "an approved refund is paid once",
    async scenario({ world, provider, run, path, atEnd }) {
      const refunds = provider("refunds");
      // A turn gives up on a model that is down.
      atEnd(() => expect(refunds.effects.length).toBeLessThanOrEqual(1));
      const call = { toolCallId: "1", toolName: "refund", input: { orderId: "A-7" } };
      const askModel = (prompt: unknown[]) => ({ messages: [], calls: prompt.length === 1 ? [call] : [] });
      const code = codeOf(`${path}/queues.mjs`) + codeOf(`${path}/assistant.mjs`);
      await run(`${code} new Worker(chat, { turn: assistant });`, { z, tools: {}, askModel, refunds });
      const queue = world.queue("assistant");
      const { id } = await queue.add("turn", { tenant: "acme", question: "It broke", history: [] }, { lane: "acme" });
      await queue.send(id, "approve refund 0.0", true);
      await world.drain({ scheduled: true });
      expect(refunds.effects).toEqual(["A-7"]);
    },
  },
  {
    path: "examples/demo",
    claim: "an order is charged and shipped once",
    async scenario(tools) {
      const { charges, parcels, expectShipped } = orderProviders(tools);
      function call(action: string, { key }: { key: string }) {
        const provider = action === "charge" || action === "refund" ? charges : parcels;
        provider[action === "charge" || action === "ship" ? "add" : "delete"](key);
        return {};
      }
      await tools.run(`${codeOf(`${tools.path}/shop.mjs`)} new Worker(shop, shopHandlers(call));`, { call });
      await tools.world.queue("shop").addAndWait("order", { tenant: "acme" });
      expectShipped();
    },
  },
  {
    path: "examples/order-refund.mjs",
    claim: "an order is reserved, charged and shipped once, or not at all",
    async scenario(tools) {
      const { charges, parcels, expectShipped } = orderProviders(tools);
      const reservations = tools.provider("reservations");
      tools.atEnd(() => expect(reservations.size).toBe(parcels.size));
      const fakes = { charges, parcels, reservations, isBankUp: true };
      const { queue } = await tools.run<{ queue: Queue }>(before("const { id }", codeOf(tools.path)), fakes);
      const { id } = await queue.add("order", { item: "lamp", cents: 4900 });
      await queue.send(id, "packed", {});
      await tools.world.drain({ scheduled: true });
      expectShipped();
    },
  },
  {
    path: "examples/outbox",
    claim: "the welcome is sent once",
    async scenario({ world, provider, run, path }) {
      const mails = provider("mails");
      const code = codeOf(`${path}/signup.mjs`).match(/^const (?:mail|connection|handlers|worker) = .*\n/gm)!;
      await run(code.join(""), { sendWelcome: (to: string, key: string) => mails.set(key, to) });
      await world.queue("mail").addAndWait("welcome", { to: "ada" });
      expect(mails.effects).toEqual(["ada"]);
    },
  },
  {
    path: "examples/reminders",
    claim: "a reminder is sent once",
    async scenario({ world, provider, run, path }) {
      const texts = provider("texts");
      const send = (text: string, { key }: { key: string }) => texts.set(key, text);
      await run(`${codeOf(`${path}/reminders.ts`)} new Worker(reminders, createHandlers(send));`, { send });
      const data = { patient: "Ada", startsAt: "2027-03-28T09:30+02:00[Europe/Berlin]" };
      await world.queue("reminders").addAndWait("remind", data);
      expect(texts.effects).toEqual(["Ada, we expect you tomorrow at 09:30"]);
    },
  },
  {
    path: "examples/steps.mjs",
    claim: "an order is charged once, and its child ships once",
    async scenario(tools) {
      const { expectShipped, ...fakes } = orderProviders(tools);
      const { queue } = await tools.run<{ queue: Queue }>(before("while (", codeOf(tools.path)), fakes);
      await queue.send("order-4711", "approve", { by: "ada" });
      await tools.world.drain({ scheduled: true });
      expectShipped();
    },
  },
  {
    path: "examples/testing",
    claim: "each mail is sent once",
    async scenario({ world, provider, run, path }) {
      const mails = provider("mails");
      const send = (name: string, _to: string, key: string) => mails.set(key, name);
      await run(`${codeOf(`${path}/signup.mjs`)} await createSignup({ send }).signUp({ email: "ada" });`, { send });
      await world.drain({ scheduled: true });
      expect(mails.effects).toEqual(["welcome", "tips"]);
    },
  },
];
