/** The overview's list of problems. The incidents are staged on virtual time. */

import { defineQueue, RateLimitError } from "echomq";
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
    expect(await page.locator(".problem p").allTextContents()).toEqual(
      problems.map(({ message }) => message.replaceAll("`", "")),
    );
    expect(await page.locator(".problem code:visible").count()).toBe(0);
    await page.locator("summary", { hasText: "An error blocks 1 workflow." }).click();
    await see(`echomq explain orders ${id}`);
    await see("If this dashboard shows another one, add --url");
    expect(await page.getByRole("link", { name: /^Blocked\s*1$/ }).getAttribute("href")).toBe("#/failures");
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

  it("folds a long list of problems, and does not call a queue that a 429 has stopped a backlog", async () => {
    const { world, page, url, see } = await setup();
    for (let at = 0; at < 8; at++) await world.queue(`idle-${at}`).add("job", {});
    await world.queue("texts").addBulk(Array.from({ length: 101 }, () => ({ name: "summarize", data: {} })));
    world.worker("texts", () => Promise.reject(new RateLimitError("1h")));
    await world.clock.advance("11m");
    await page.goto(url);
    await see("2 more");
    expect(await page.locator(".problem:visible").count()).toBe(6);
    await page.getByRole("row", { name: /texts Rate-limited/ }).waitFor();
  });

  it("gives no second verdict on a missing worker that is not a problem yet", async () => {
    const { world, page, url } = await setup();
    await world.queue("mail").add("welcome", {});
    await page.goto(url);
    await page.getByRole("heading", { name: "Overview" }).locator("..").getByText("No problems").waitFor();
    await page
      .getByRole("row", { name: /mail No problems/ })
      .locator(".bad", { hasText: "0" })
      .waitFor();
    await page.getByRole("row", { name: /reminders No problems/ }).waitFor();
    await expectAccessible(page, SCREENS);
  });
});
