/** What the views say about a stuck flow, a waiting lane, a full worker and a late scheduler, on virtual time. */

import { defineQueue, FlowProducer } from "echomq";
import { createDashboard } from "echomq/dashboard";
import { createTestWorld } from "echomq/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { serve, stagesOf, useBrowser } from "./site.ts";

const SYNCS = defineQueue("syncs", {
  jobs: { part: {} },
  workflows: { sync: { ifExhausted: "block", opts: { attempts: 1 } } },
  lane: () => "acme",
});

describe.skipIf(whyNoChromium())(withReason("the dashboard's reasons", whyNoChromium()), () => {
  const newPage = useBrowser();

  async function setup() {
    const world = createTestWorld({ now: Date.parse("2030-03-01T00:00:30Z") });
    const dashboard = createDashboard({ connection: world.connection, authorize: () => true });
    const flows = new FlowProducer({ connection: world.connection });
    onTestFinished(() => Promise.all([dashboard.close(), flows.close()]).then(() => world.close()));
    const [url, page] = await Promise.all([serve(dashboard.node), newPage()]);
    return { world, flows, page, stage: stagesOf(page), open: (path: string) => page.goto(`${url}/#/${path}`) };
  }

  it("show the one stuck child of 200, and the job that holds its lane", async () => {
    const { world, flows, page, stage, open } = await setup();
    await world.queue(SYNCS).lane("acme").ordered(true);
    const fail = () => Promise.reject(new Error("HTTP 503"));
    world.worker(SYNCS, SYNCS.handlers({ part() {}, sync: (_, { step }) => step.run("call", fail) }));
    await world.queue(SYNCS).add("sync", {});
    const pages = Array.from({ length: 199 }, () => ({ name: "page", queueName: "reports", opts: { delay: "1h" } }));
    await flows.add({ name: "report", queueName: "reports", children: [...pages, SYNCS.job("part", {})] });
    await world.clock.advance("1s");
    await open("flows?status=stuck");
    const stuck = page.locator(".node", { hasText: "Stuck" });
    expect(await stuck.locator("strong").textContent()).toBe("part");
    await stage("flow-held", "part is in a held lane", "It waits for sync, which is blocked");
  });

  it("give a name's rate, the slots of a worker, and the local time of an overdue schedule", async () => {
    const { world, page, stage, open } = await setup();
    const bills = world.queue("bills");
    await bills.upsertJobScheduler("rent", { every: "1 month", startDate: "2030-03-31T09:00", tz: "Europe/Berlin" });
    await bills.upsertJobScheduler("sync", { pattern: "0 * * * *" });
    await world.clock.advance("3h");
    const texts = world.queue("texts");
    await texts.setLimits({ names: { sms: { max: 5, duration: "1h" } } });
    await texts.addBulk(Array.from({ length: 8 }, () => ({ name: "sms", data: {}, opts: { lane: "acme" } })));
    world.worker("texts", () => new Promise((resolve) => world.clock.after(5000, () => resolve(0))), {
      concurrency: 6,
    });
    await world.clock.advance(100);
    await open("lanes?queue=texts");
    await stage("lane-name-rate", "Rate-limited for 60m", "by the job name sms");
    await open("workers");
    await stage("worker-load", "5 of 6");
    await open("schedulers");
    await stage("schedulers-overdue", "on day 31 or the month's last day at 09:00", "Overdue: was due");
    expect(await page.getByText("Overdue: was due").count()).toBe(1);
    await world.clock.advance(5000);
  });
});
