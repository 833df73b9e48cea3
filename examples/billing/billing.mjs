/** The subscriptions of docs/recipes/billing.md. */

import { defineQueue, typed } from "echomq";

export const billing = defineQueue("billing", {
  workflows: { month: { messages: { paid: typed() }, ifExhausted: "block" } },
  tags: ({ customer }) => [`customer:${customer}`],
  defaultJobOptions: { timeout: "1m" },
  history: { age: "400d" },
});

export function subscribe(queue, { customer, startDate, tz }) {
  const repeat = { every: "1 month", startDate, tz, missed: { all: 12 } };
  return queue.upsertJobScheduler(`plan:${customer}`, repeat, { name: "month", data: { customer } });
}

export const billingHandlers = ({ db, payments, mailer }) =>
  billing.handlers({
    async month({ id: invoice, data: { customer }, scheduledAt }, { step }) {
      const { name, cents } = await step.run("plan", () => db.planOf(customer));
      if (cents === 0) return `no invoice: the plan is ${name}`;
      await step.run("invoice", () => payments.createInvoice(invoice, { customer, cents, date: scheduledAt }));

      for (const notice of ["reminder", "warning", "suspension"]) {
        if (await step.wait(`before-${notice}`, { for: "paid", timeout: "5d" })) return "paid";
        const isPaid = await step.run(notice, async ({ key }) => {
          if (await payments.isPaid(invoice)) return true;
          await mailer.send(key, { customer, subject: notice });
          return false;
        });
        if (isPaid) return "paid";
      }

      await step.run("suspend", () => db.suspend(customer, invoice));
      await step.wait("paid");
      await step.run("restore", () => db.restore(customer, invoice));
      return "paid late";
    },
  });

export function receivePayment(queue, event) {
  return queue.send(event.invoice, "paid", {}, { key: event.id });
}
