/** Schemas that applications commonly have compile in a definition, and their types tell the truth. */

import type { Context as HonoContext } from "hono";
import * as v from "valibot";
import { expectTypeOf, test } from "vitest";
import { z } from "zod";
import { defineQueue, Queue, typed, Worker } from "../../../src/index.ts";

test("a loose object is plain data", () => {
  const event = z.looseObject({ id: z.string() });
  const messages = { more: v.looseObject({ id: v.string() }) };
  defineQueue("hooks", { workflows: { receive: { data: event, result: event, messages } } }).handlers({
    receive: (job, { step }) => step.run("load", () => event.parse(job.data)),
  });
  // @ts-expect-error its known members are still checked
  defineQueue("hooks", { jobs: { receive: { data: z.looseObject({ at: z.date() }) } } });
});

test("callers get a result and progress as they arrive, and handlers pass the schema's output", async () => {
  const sent = z.object({ at: z.coerce.date(), opens: z.array(z.coerce.date()).optional(), id: z.literal(1) });
  interface Arrived {
    at: string;
    opens?: string[] | undefined;
    id: 1;
  }
  const jobs = { send: { result: sent, progress: sent } };
  const mail = defineQueue("mail", { jobs });
  void new Worker(mail, mail.handlers({ send: () => sent.parse({}) }));
  void new Worker(mail, { send: () => sent.parse({}) });
  const queue = new Queue(mail);
  expectTypeOf(await queue.addAndWait("send", {})).toEqualTypeOf<Arrived>();
  expectTypeOf((await queue.getJob("id"))?.progress).toEqualTypeOf<Arrived | undefined>();
  defineQueue("drip", { workflows: { drip: {} } }).handlers({
    async drip(_job, { step }) {
      expectTypeOf(await step.call("send", mail.job("send", {}))).toEqualTypeOf<Arrived>();
    },
  });

  const keeping = new Queue(defineQueue("mail", { jobs, codecKeeps: typed<Date>() }));
  expectTypeOf(await keeping.addAndWait("send", {})).toEqualTypeOf<z.output<typeof sent>>();
  expectTypeOf((await keeping.getJob("id"))?.progress).toEqualTypeOf<Arrived | undefined>();
});

test("a job without data can say so", async () => {
  const jobs = { tick: { data: z.void() }, count: { data: z.void(), result: z.number() } };
  const queue = new Queue(defineQueue("q", { jobs }));
  await queue.add("tick", undefined);
  await queue.add("tick");
  expectTypeOf(await queue.addAndWait("count", undefined)).toEqualTypeOf<number>();
});

declare const c: HonoContext;
declare const either: "pay" | "stop";

test("a request's body is the data of the message that is named", async () => {
  const messages = { pay: z.object({ cents: z.number() }), stop: z.object({ why: z.enum(["late", "fraud"]) }) };
  const orders = defineQueue("orders", { workflows: { order: { messages, replies: { pay: z.boolean() } } } });
  const queue = new Queue(orders);
  await queue.send("id", "pay", await c.req.json());
  await queue.send("id", "stop", await c.req.json(), { ifDead: "keep" });
  await queue.send("id", "stop", { why: "late" });
  await queue.ask("id", "pay", await c.req.json());
  await queue.sendToJobs({ tag: "a" }, "pay", await c.req.json(), { key: "k" });
  await new Queue("orders").send("id", "pay", await c.req.json());
  // @ts-expect-error the data fits only one of the names
  await queue.send("id", either, { cents: 1 });
});
