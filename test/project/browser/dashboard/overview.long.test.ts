/** The overview's list of problems. The incidents are staged on virtual time. */

import { defineQueue } from "echomq";
import { createDashboard } from "echomq/dashboard";
import { createTestWorld } from "echomq/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, expectAccessible, serve, useBrowser } from "./site.ts";

const HOSTILE = "<img src=x onerror=alert(1)>";
const ONCE = { opts: { attempts: 1 } };
const ORDERS = defineQueue("orders", {
  jobs: { [HOSTILE]: ONCE },
  workflows: { order: { ...ONCE, ifExhausted: "block" } },
});
const SCREENS = [
  ["dark", 390],
  ["dark", 1280],
  ["light", 390],
  ["light", 1280],
] as const;

describe.skipIf(whyNoChromium())(withReason("the overview", whyNoChromium()), () => {
  const newPage = useBrowser();

  async function setup() {
    const world = createTestWorld();
    const dashboard = createDashboard({ connection: world.connection, authorize: () => true });
    onTestFinished(() => dashboard.close().then(() => world.close()));
    const [url, page] = await Promise.all([serve(dashboard.node), newPage()]);
    await world.queue("reminders").add("remind", {}, { delay: "1d" });
    return { world, page, url, ...controls(page) };
  }

  it("lists every problem with a link to its job or page", async () => {
    const { world, page, url, see } = await setup();
    const fail = () => Promise.reject(new Error("HTTP 503"));
    const orders = world.queue("orders");
    world
      .worker(ORDERS, ORDERS.handlers({ order: (_, { step }) => step.run("ship", fail), [HOSTILE]: fail }))
      .on("failed", () => {});
    const { id } = await orders.add("order", {});
    await orders.add(HOSTILE, {});
    await world.queue("billing").upsertJobScheduler("invoices", { every: "5m" });
    await world.clock.advance("20m");
    await world.queue("mail").add("welcome", {});
    await page.goto(url);
    await see("Needs attention");
    const problems = [...(await world.queue("billing").getProblems()), ...(await orders.getProblems())];
    expect(await page.locator(".problems .muted").allTextContents()).toEqual(
      problems.map(({ message }) => message.replaceAll("`", "")),
    );
    await expectAccessible(page, SCREENS);
    for (const [name, target] of [
      ["billing: No workers", "#/workers?queue=billing"],
      ["orders: Jobs dying", "#/failures?queue=orders"],
      ["orders: Blocked jobs", `#/job?queue=orders&id=${id}`],
    ] as const)
      expect(await page.getByRole("link", { name }).getAttribute("href")).toBe(target);
    await page.getByRole("link", { name: "orders: Blocked jobs" }).click();
    await see("HTTP 503");
  });

  it("says that there are no problems, and still shows at once that a job has no worker", async () => {
    const { world, page, url, see } = await setup();
    await world.queue("mail").add("welcome", {});
    await page.goto(url);
    await page.getByRole("heading", { name: "Overview" }).locator("..").getByText("No problems").waitFor();
    await see("1 job waiting, and no worker is running");
    await page.getByRole("row", { name: /reminders No problems/ }).waitFor();
    await expectAccessible(page, SCREENS);
  });
});
