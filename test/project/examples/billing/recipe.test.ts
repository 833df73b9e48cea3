/**
 * The recipe shows the example's code, and what it says holds on virtual time.
 *
 * @module-tag slow
 */

import { describe, expect, it, vi } from "vitest";
import { readText } from "../../tidy/repository.ts";
import { FOLDER, startWorld } from "./billing-code.ts";

const BLOCKS = [...readText("docs/recipes/billing.md").matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```$/gms)];

it("each block of the recipe is part of the file that it names", () => {
  expect(BLOCKS).toHaveLength(5);
  for (const [, file, code] of BLOCKS) expect(readText(`${FOLDER}/${file}`)).toContain(code);
});

describe("a month", () => {
  async function subscribeAda() {
    const { code, world, services } = await startWorld("2027-01-31T07:00Z");
    const queue = world.queue(code.billing);
    world.worker(code.billing, code.billingHandlers(services));
    await code.subscribe(queue, { customer: "ada", startDate: "2027-01-31 09:00", tz: "Europe/Berlin" });
    const invoice = (month = 0) => [...services.payments.invoices.keys()][month]!;
    return {
      ...services,
      world,
      queue,
      invoice,
      pay: (id = invoice()) => code.receivePayment(queue, services.payments.pay(id)),
      notices: () => [...services.mailer.mails.values()].map(({ subject }) => subject),
      result: async () => (await queue.getJob(invoice()))?.returnValue,
    };
  }

  it.each([
    { days: 4, notices: [], result: "paid" },
    { days: 6, notices: ["reminder"], result: "paid" },
    { days: 20, notices: ["reminder", "warning", "suspension"], result: "paid late" },
  ])("that is paid after $days days gets the notices $notices", async ({ days, notices, result }) => {
    const app = await subscribeAda();
    await app.world.advance(`${days}d`);
    expect(app.db.suspensions.size).toBe(result === "paid" ? 0 : 1);
    expect(await Promise.all([app.pay(), app.pay()])).toEqual(["sent", "duplicate"]);
    await app.world.advance(`${25 - days}d`);
    expect([app.notices(), await app.result(), app.db.suspensions.size]).toEqual([notices, result, 0]);
  });

  it("takes a webhook that arrives before the invoice's own reply", async () => {
    const app = await subscribeAda();
    const create = app.payments.createInvoice.bind(app.payments);
    app.payments.createInvoice = async (id, invoice) => {
      await create(id, invoice);
      await app.pay(id);
    };
    await app.world.advance("2h");
    expect(await app.result()).toBe("paid");
  });

  it("sends no reminder if the payment's webhook is lost", async () => {
    const app = await subscribeAda();
    await app.world.advance("1d");
    app.payments.pay(app.invoice());
    await app.world.advance("5d");
    expect([app.notices(), await app.result()]).toEqual([[], "paid"]);
  });

  it("drops a reminder that is being retried when the payment arrives", async () => {
    const app = await subscribeAda();
    const send = vi.spyOn(app.mailer, "send").mockRejectedValue(new Error("HTTP 503"));
    await app.world.advance("123h");
    expect(send).toHaveBeenCalled();
    await app.pay();
    send.mockRestore();
    await app.world.advance("1h");
    expect([app.notices(), await app.result()]).toEqual([[], "paid"]);
  });

  it("that is unpaid does not delay the next, whose payment leaves the account suspended", async () => {
    const app = await subscribeAda();
    await app.world.advance("29d");
    await app.pay(app.invoice(1));
    await app.world.drain();
    expect([...app.db.suspensions.keys()]).toEqual([app.invoice(0)]);
  });

  it("without an invoice says why", async () => {
    const app = await subscribeAda();
    app.db.plans.set("ada", { name: "free", cents: 0 });
    await app.world.advance("27d");
    const { jobs } = await app.queue.searchJobs({ tag: "customer:ada" });
    expect((await app.queue.getJob(jobs[0]!.id))?.returnValue).toBe("no invoice: the plan is free");
  });
});
