/** The demo's history: half a year of invoices, none of which is still in memory. */

import { sleep } from "../../core/support/sleep.ts";
import { defineQueue, type Engine, Queue, typed, UnrecoverableError, Worker } from "../../index.ts";

/** A month, and how much of each is simulated. The clock skips the rest. */
export const MONTH_MS = 30 * 86_400_000;
export const BILLING_MS = 30_000;
export const MONTHS = 6;

const STORES = ["store-berlin", "store-lagos", "store-lima", "store-osaka"];

const invoices = defineQueue("invoices", {
  workflows: { "bill-month": { data: typed<{ store: string }>(), ifExhausted: "dead" } },
  tags: ({ store }) => [`plan:${store === "store-berlin" ? "enterprise" : "standard"}`],
  history: { age: "400d" },
});

/** Bills each store monthly. One month is free, one fails, and one succeeds when it is retried. */
export async function startInvoices(connection: Engine): Promise<void> {
  const { clock } = connection.ports;
  const startDate = clock.now();
  const queue = new Queue(invoices, { connection });
  const retried = new Set<string>();
  const handlers = invoices.handlers({
    async "bill-month"(job, { step }) {
      const { store } = job.data;
      const month = `${store} ${Math.round((clock.now() - startDate) / MONTH_MS)}`;
      const orders = await step.run("count-orders", () =>
        sleep(clock, 900).then(() => (month === "store-lima 3" ? 0 : 412)),
      );
      await job.log(`${store} has had ${orders} orders`);
      if (orders === 0) return "No invoice: the store has had no orders";
      await step.run("issue-invoice", () => sleep(clock, 1600).then(() => ({ cents: 35 * orders, currency: "EUR" })));
      await step.run("send-invoice", async () => {
        await sleep(clock, 700);
        if (month === "store-osaka 5") throw new UnrecoverableError("The billing address has bounced");
        if (month !== "store-lagos 2" || retried.has(job.id)) return;
        retried.add(job.id);
        clock.after(10_000, () => void queue.retry(job.id));
        throw new UnrecoverableError("The mail service rejected the API key");
      });
      return "Invoice sent";
    },
  });
  const options = { concurrency: 4, heartbeatInterval: "8s", workflowHistory: false, removeOnFail: true } as const;
  new Worker(invoices, handlers, { connection, ...options }).on("error", () => {});
  for (const store of STORES) {
    const template = { name: "bill-month", data: { store }, opts: { lane: store } } as const;
    await queue.upsertJobScheduler(`monthly-${store}`, { every: MONTH_MS, startDate }, template);
  }
}
