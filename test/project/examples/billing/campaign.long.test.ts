/** The recipe's campaign, on virtual time. */

import { describe, expect, it } from "vitest";
import { type Edit, startWorld } from "./billing-code.ts";

describe("a campaign of 50 mails, at 10 a day, that starts late on a Thursday", () => {
  async function startSale(edit?: Edit) {
    const { code, world, services } = await startWorld("2027-01-07T15:50Z", edit);
    const quota = code.createQuota(10, world.connection);
    world.worker(code.campaigns, code.campaignHandlers({ ...services, quota }), { concurrency: 5 });
    const queue = world.queue(code.campaigns);
    const customers = Array.from({ length: 50 }, (_, number) => `customer-${number}`);
    const add = () => code.startCampaign(queue, "sale", customers);
    await add();
    function sentByHour() {
      const sent: Record<string, number> = {};
      for (const { at } of services.mailer.mails.values()) {
        const hour = new Date(at).toISOString().slice(5, 13);
        sent[hour] = (sent[hour] ?? 0) + 1;
      }
      return sent;
    }
    return { ...services, world, add, sentByHour, cancel: () => code.cancelCampaign(queue, "sale") };
  }

  it("sends the quota at each opening, and nothing at night or at the weekend", async () => {
    const app = await startSale();
    await app.world.advance("5d");
    expect(app.sentByHour()).toEqual({ "01-07T15": 10, "01-08T08": 10, "01-11T08": 10, "01-12T08": 10 });
    expect(await app.db.countSent("sale")).toBe(40);
  });

  it("would leave the next morning without mail, with a window of 24 hours", async () => {
    const app = await startSale(['duration: "12h"', 'duration: "24h"']);
    await app.world.advance("23h");
    expect(app.sentByHour()).toEqual({ "01-07T15": 10 });
  });

  it("adds no job when it is started again, and sends nothing once it is cancelled", async () => {
    const app = await startSale();
    await app.world.advance("20h");
    await app.add();
    expect(await app.cancel()).toBe(30);
    await app.world.advance("5d");
    expect(await app.db.countSent("sale")).toBe(20);
  });
});
