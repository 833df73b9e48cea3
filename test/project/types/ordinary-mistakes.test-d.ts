/**
 * Thirty-four ordinary mistakes in the application of three-features.ts. These do not compile. Its test has the other
 * numbers, which throw, warn or are correct code.
 */

// oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-return -- a mistake has the error type

import { test } from "vitest";
import { z } from "zod";
import { defineQueue, type Middleware, Queue, Worker } from "../../../src/index.ts";
import { billing, billingHandlers, createQueues, mail } from "../../unit/features/definition/three-features.ts";

const queues = createQueues("memory:");
const ok = { tenantId: "a", to: "a@b.example", subject: "x" };
const paid = { invoiceId: "1", cents: 1 };
const text = { data: z.object({ t: z.string() }) };
const two = defineQueue("two", { jobs: { send: text, digest: { data: z.object({ n: z.number() }) } } });
declare const withTenant: Middleware<{ tenant: string }, { tenantId: string }>;

test("in a producer", async () => {
  // @ts-expect-error 1: The job's name.
  await queues.mail.add("sned", ok);
  // @ts-expect-error 2: A missing field.
  await queues.mail.add("send", { tenantId: "a", to: "a@b.example" });
  // @ts-expect-error 5: A misspelt unit.
  await queues.mail.add("send", ok, { delay: "3 dayz" });
  // @ts-expect-error 7: The message's name.
  await queues.billing.send("x", "payed", paid);
  // @ts-expect-error 8: The message's data.
  await queues.billing.send("x", "paid", { invoiceId: "1" });
  // @ts-expect-error 13: A job map of another shape.
  void new Queue<{ send: { n: number } }>(mail);
  // @ts-expect-error 14: A job option beside those of the wait.
  await queues.mail.addAndWait("send", ok, { lane: "acme" });
});

test("in a worker", () => {
  // @ts-expect-error 3: The definition's name.
  void new Worker(mails, { send() {} });
  // @ts-expect-error 15: BullMQ's handler.
  void new Worker(mail, { send: async (_job, token: string) => token });
  // @ts-expect-error 16: BullMQ's option.
  void new Worker(mail, { send() {} }, { limiter: { max: 1, duration: 1000 } });
  // @ts-expect-error 17: Another queue's handlers.
  void new Worker(mail, billingHandlers);
  // @ts-expect-error 27: A step in a plain job.
  mail.handlers({ send: (_job, { step }) => step });
  // @ts-expect-error 28: Another result.
  billing.handlers({ trial: async () => "done" as const });
  // @ts-expect-error 34: A field that the data lacks.
  void new Worker(mail, { send: (job) => job.data.too });
});

test("in a workflow", () => {
  billing.handlers({
    async trial(_job, { step }) {
      // @ts-expect-error 22: A Date in a result.
      await step.run("b", async () => ({ id: "t", createdAt: new Date() }));
      // @ts-expect-error 23: A wait for an unknown message.
      await step.wait("w", { for: "payed" });
      // @ts-expect-error 24: A called job's data.
      await step.call("c", mail.job("send", { ...ok, to: 1 }));
      // @ts-expect-error 26: An unknown message to another workflow.
      await step.send("e", billing, "x", "payed", paid);
      return "paid";
    },
  });
});

test("in a definition", () => {
  // @ts-expect-error 9: A Date in the data.
  defineQueue("a", { jobs: { a: { data: z.object({ at: z.date() }) } } });
  // @ts-expect-error 29: A lane from a field that one job lacks.
  defineQueue("b", { jobs: { a: text, b: { data: z.object({ n: z.number() }) } }, lane: (data) => data.t });
  // @ts-expect-error 33: A job option in the wrong place.
  defineQueue("c", { jobs: { a: { data: z.string(), attempts: 3 } } });
});

test("in middleware", () => {
  // @ts-expect-error 30: It is not installed.
  mail.handlers({ send: (_job, { tenant }) => tenant });
  // @ts-expect-error 31: It needs other data.
  two.handlers({ send() {}, digest() {} }, { use: [withTenant] });
  // @ts-expect-error 32: It forgets to call next.
  void ((async () => {}) satisfies Middleware);
});
