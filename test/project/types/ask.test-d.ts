/** `queue.ask` and `step.reply` are typed by a definition or a job map. */

import { expectTypeOf, test } from "vitest";
import { defineQueue, Queue, type Step, typed, Worker, type Workflow } from "../../../src/index.ts";

const carts = defineQueue("carts", {
  jobs: { plain: {} },
  workflows: {
    cart: {
      data: typed<{ customer: string }>(),
      messages: {
        add: typed<{ sku: string }>(),
        list: typed<undefined>(),
        ping: typed<undefined>(),
        close: typed<1>(),
      },
      replies: { add: typed<number>(), list: typed<string[]>(), ping: typed<undefined>() },
    },
    audit: { messages: { stop: typed<number>() } },
  },
});

test("a definition types the caller", async () => {
  const queue = new Queue(carts);
  const add = { name: "cart", data: { customer: "ada" } } as const;
  expectTypeOf(await queue.ask("id", "add", { sku: "tea" }, { add, key: "k", timeout: "5s" })).toEqualTypeOf<number>();
  expectTypeOf(await queue.ask("id", "list")).toEqualTypeOf<string[]>();
  // @ts-expect-error The data is missing.
  await queue.ask("id", "add");
  // @ts-expect-error It has no reply.
  await queue.ask("id", "close", 1);
  // @ts-expect-error A dead job keeps no ask.
  await queue.ask("id", "list", undefined, { ifDead: "keep" });
  // @ts-expect-error The job's data is wrong.
  await queue.ask("id", "list", undefined, { add: { name: "cart", data: 1 } });
});

test("a definition types the workflow", () => {
  carts.handlers({
    plain() {},
    async cart(_, { step }) {
      expectTypeOf(step).toExtend<Step>();
      const message = await step.wait("next", { for: ["add", "list", "ping", "close"] });
      if (message.name === "add") await step.reply("total", message, 1);
      if (message.name === "ping") await step.reply("pong", message);
      // @ts-expect-error That is the reply to another message.
      if (message.name === "list") await step.reply("items", message, 1);
      // @ts-expect-error The value is missing.
      if (message.name === "add") await step.reply("total", message);
      // @ts-expect-error It has no reply.
      if (message.name === "close") await step.reply("closed", message, 1);
    },
    async audit(_, { step }) {
      // @ts-expect-error The workflow declares no replies.
      await step.reply("stopped", await step.wait("stop"), 1);
    },
  });
  // @ts-expect-error JSON would change it.
  defineQueue("q", { workflows: { clock: { messages: { now: typed<1>() }, replies: { now: typed<Date>() } } } });
});

test("a pattern has one reply for all its names", async () => {
  const orders = defineQueue("orders", {
    workflows: { order: { messages: { "approve-*": typed<string>() }, replies: { "approve-*": typed<boolean>() } } },
  });
  orders.handlers({ order: async (_, { step }) => step.reply("done", await step.wait("approve-1"), true) });
  expectTypeOf(await new Queue(orders).ask("id", "approve-1", "ada")).toEqualTypeOf<boolean>();
});

test("a job map declares replies, and a queue without types takes a type argument", async () => {
  interface Jobs {
    cart: Workflow<{ id: string }, { messages: { add: string }; replies: { add: number } }>;
  }
  void new Worker<Jobs>("q", async (_, { step }) => step.reply("total", await step.wait("add"), 1));
  expectTypeOf(await new Queue<Jobs>("q").ask("id", "add", "tea")).toEqualTypeOf<number>();
  expectTypeOf(await new Queue("q").ask("id", "any")).toBeUnknown();
  expectTypeOf(await new Queue("q").ask<number>("id", "any", 1, { add: { name: "a" } })).toEqualTypeOf<number>();
});
