/** The mail campaigns of docs/recipes/billing.md. */

import { defineQueue, Limiter, scheduleSlots, snooze } from "echomq";

export const campaigns = defineQueue("campaigns", {
  jobs: { send: { opts: { timeout: "1m" } } },
  tags: ({ campaign }) => [`campaign:${campaign}`],
});

const businessHours = { pattern: "* 9-16 * * MON-FRI", tz: "Europe/Berlin" };
export const createQuota = (max, connection) => new Limiter("mails", { connection, rate: { max, duration: "12h" } });

export const campaignHandlers = ({ db, mailer, quota }) =>
  campaigns.handlers({
    async send({ data: { campaign, customer } }, context) {
      const now = Date.now();
      const [opensAt] = scheduleSlots(businessHours, { from: now - 60_000, count: 1 });
      if (opensAt.getTime() > now) throw snooze(opensAt);
      await quota.run(context, () => mailer.send(`${campaign}/${customer}`, { customer, subject: campaign }));
      await db.markSent(campaign, customer);
    },
  });

export function startCampaign(queue, campaign, customers) {
  return queue.addBulk(
    customers.map((customer) => ({
      name: "send",
      data: { campaign, customer },
      opts: { deduplication: { id: `${campaign}/${customer}`, ttl: "30d" } },
    })),
  );
}

export function cancelCampaign(queue, campaign) {
  return queue.cancelJobs({ tag: `campaign:${campaign}` }, { reason: "campaign cancelled" });
}
