/** The demo's workflow. Its orders wait for a review, sleep, retry a step, call another job or are refunded. */

import { sleep } from "../../core/support/sleep.ts";
import { type Engine, type Handler, Queue, type StepContext, UnrecoverableError, Worker } from "../../index.ts";
import type { MailService } from "./mail-service.ts";

const ORDER_EVERY_MS = 30_000;

/** What happens to each order, in turn. */
const FATES = ["approved", "unreviewed", "flaky", "declined", "approved", "lost"] as const;

interface Order {
  readonly order: number;
  readonly fate: (typeof FATES)[number];
}

/**
 * Starts the worker and its producer. Every wait has a timeout and every outage ends, so the number of jobs is bounded.
 */
export async function startOrderWorkflow(connection: Engine, mail: MailService): Promise<void> {
  const { clock } = connection.ports;
  const work = (ms: number) => sleep(clock, ms);
  const fulfil: Handler = async (job, { step }) => {
    const { order, fate } = job.data as Order;
    await step.run("reserve-stock", () => work(1200).then(() => ({ warehouse: "Rotterdam", items: 1 + (order % 4) })), {
      undo: () => work(800),
    });
    const payment = await step.run(
      "charge-card",
      async ({ attempt }) => {
        await work(2500);
        if (fate === "declined") throw new UnrecoverableError(`Card declined for order ${order}`);
        if (fate === "flaky" && attempt < 3) throw new Error("The payment provider returned 503 Service Unavailable");
        return { payment: `pay_${order}`, cents: (order * 731) % 20_000, currency: "EUR" };
      },
      { undo: () => work(2000) },
    );
    await step.run("send-receipt", () => mail.send());
    await step.sleep("cool-off", "2m");
    const reply = await step.wait("review", { for: ["approve", "reject"], timeout: "30m" });
    if (reply?.name !== "approve") return await step.run("refund", () => work(2000).then(() => payment));
    await step.call("send-invoice", { queueName: "emails", name: "invoice", data: { order } });
    // Takes longer than the gap between shipped orders, so one is nearly always running.
    await step.run("pack", () => work(110_000));
    const book = async ({ attempt }: StepContext) => {
      await work(1500);
      if (fate === "lost" && attempt < 5)
        throw Object.assign(new Error("The courier's API did not respond"), { code: "ETIMEDOUT" });
      return { tracking: `NL${order}` };
    };
    return await step.run("book-courier", book, { commit: true, undo: () => work(1000) });
  };
  const queue = new Queue("orders", { connection });
  await queue.setRetention({ removeOnComplete: 100 });
  const options = { concurrency: 6, attempts: 3, backoff: "30s", heartbeatInterval: "8s", removeOnFail: 100 } as const;
  const workflows = { "fulfil-order": {} };
  new Worker("orders", fulfil, { connection, ...options, workflows }).on("error", () => {});
  const place = async (order: number) => {
    const fate = FATES[order % FATES.length] ?? "approved";
    clock.after(ORDER_EVERY_MS, () => void place(order + 1));
    if ((await queue.count()) > 200) return;
    const { id } = await queue.add("fulfil-order", { order, fate }, { jobId: `order-${order}` });
    if (fate !== "unreviewed") clock.after(150_000, () => void queue.send(id, "approve", { by: "ada" }));
  };
  await place(7200);
}
