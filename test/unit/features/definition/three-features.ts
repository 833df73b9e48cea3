/**
 * Mail, webhooks and a 14-day trial for many tenants: definitions, handlers and wiring. three-features.test.ts runs
 * them, and counts the lines below the imports.
 */

// biome-ignore-all format: the line count must not depend on the formatter

import * as v from "valibot";
import { z } from "zod";
import { type ConnectionInput, defineQueue, Queue, RateLimitError, typed, UnrecoverableError, Worker } from "../../../../src/index.ts";
import { services } from "./three-features-services.ts";

export const mail = defineQueue("mail", {
  jobs: { send: { data: z.object({ tenantId: z.string(), to: z.email(), subject: z.string(), locale: z.string().default("en") }) } },
  lane: (data) => data.tenantId, defaultJobOptions: { timeout: "30s" },
});
export const webhooks = defineQueue("webhooks", {
  jobs: { deliver: { data: v.object({ tenantId: v.string(), type: v.string(), payload: v.unknown() }) } },
  lane: (data) => data.tenantId, defaultJobOptions: { attempts: 12, timeout: "15s" },
});
const paid = z.object({ invoiceId: z.string(), cents: z.number() });
export const billing = defineQueue("billing", {
  workflows: { trial: { data: z.object({ tenantId: z.string() }), result: typed<"paid" | "expired">(), messages: { paid } } },
  lane: (data) => data.tenantId,
});

export const mailHandlers = mail.handlers({ send: (job) => services.sendMail(job.data.to, `[${job.data.locale}] ${job.data.subject}`, job.id) });
export const webhookHandlers = webhooks.handlers({ async deliver(job, { signal }) {
  const { hookUrl } = await services.tenant(job.data.tenantId);
  const response = await services.fetch(hookUrl, { method: "POST", headers: { "idempotency-key": job.id }, body: JSON.stringify(job.data), signal });
  await response.body?.cancel();
  if (response.status === 429) throw new RateLimitError(Number(response.headers.get("retry-after") ?? 30) * 1000, { scope: "lane" });
  if (response.status === 410) throw new UnrecoverableError("The endpoint is gone");
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
} });
export const billingHandlers = billing.handlers({ async trial({ data: { tenantId } }, { step }) {
  const tenant = await step.run("load", () => services.tenant(tenantId));
  const notify = (name: string, subject: string) => step.add(name, mail.job("send", { tenantId, to: tenant.owner, subject }));
  await step.run("start", () => services.setPlan(tenantId, "trial"));
  await notify("welcome", "Welcome");
  let paid = await step.wait("payment", { for: "paid", timeout: "11d" });
  if (!paid) {
    await notify("reminder", "Three days left");
    paid = await step.wait("last-payment", { for: "paid", timeout: "3d" });
  }
  if (!paid) return step.run("expire", () => services.setPlan(tenantId, "expired")).then(() => "expired" as const);
  await step.run("upgrade", () => services.setPlan(tenantId, "paid"));
  await notify("receipt", `Receipt ${paid.data.invoiceId}`);
  return "paid";
} });

export const createQueues = (connection: ConnectionInput) => ({ mail: new Queue(mail, { connection }),
  webhooks: new Queue(webhooks, { connection }), billing: new Queue(billing, { connection }) });
export const configure = (queues: ReturnType<typeof createQueues>) => queues.webhooks.setLimits({ lanes: { concurrency: 2, rate: { max: 5, duration: "1s" } } });
export const createWorkers = (connection: ConnectionInput) => [
  new Worker(mail, mailHandlers, { connection, concurrency: 20 }),
  new Worker(webhooks, webhookHandlers, { connection, concurrency: 50 }),
  new Worker(billing, billingHandlers, { connection, concurrency: 20 }),
];
