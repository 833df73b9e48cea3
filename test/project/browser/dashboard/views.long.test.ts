/** The views with many jobs and long names: their layout, their polling and their search boxes. */

import { createDashboard } from "echomq/dashboard";
import { createTestWorld } from "echomq/testing";
import type { Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, expectAccessible, serve, useBrowser } from "./site.ts";

const LONG = "customer-0b6f3c1e-7a52-4d0f-9c3b-5e8a1d2f4b67-monthly-invoice-reconciliation-for-the-european-region";

const many = (length: number, more: object = {}) => Array.from({ length }, () => ({ name: "job", data: {}, ...more }));

/** The text of every heading, column and control that ends beyond the window or its table's frame. */
const outOfView = (page: Page) =>
  page.evaluate(`[...document.querySelectorAll("main :is(h1, h2, th, button, .button, input)")]
    .filter((each) => each.checkVisibility() && each.getBoundingClientRect().right >
      (each.closest(".scroll, .card") ?? document.documentElement).getBoundingClientRect().right + 1)
    .map((each) => each.textContent)`);

describe.skipIf(whyNoChromium())(withReason("the dashboard's views", whyNoChromium()), () => {
  const newPage = useBrowser();

  async function setup() {
    const world = createTestWorld();
    const dashboard = createDashboard({ connection: world.connection, authorize: () => true, onAction() {} });
    onTestFinished(() => dashboard.close().then(() => world.close()));
    const [url, page] = await Promise.all([serve(dashboard.node), newPage()]);
    await page.setViewportSize({ width: 1280, height: 720 });
    async function open(view: string, params: Record<string, string> = {}) {
      await page.goto("about:blank");
      await page.goto(`${url}/#/${view}?${new URLSearchParams(params).toString()}`);
      await page.locator("main .card").first().waitFor();
      await expect.poll(() => page.locator(".skeleton").count(), { timeout: 30_000 }).toBe(0);
    }
    async function enter(label: string, text: string) {
      await page.getByLabel(label, { exact: true }).fill(text);
      await page.keyboard.press("Enter");
    }
    const rows = () => page.locator("[data-row] strong").allTextContents();
    const expectRows = (...names: string[]) => expect.poll(rows, { timeout: 30_000 }).toEqual(names);
    return { world, page, open, enter, expectRows, ...controls(page) };
  }

  it("long names push nothing out of view", async () => {
    const { world, page, open } = await setup();
    const [queue, lane, name] = [LONG, `lane-${LONG}`, `name-${LONG}`];
    const jobs = world.queue(queue);
    world
      .worker(queue, async ({ data }, { step }) => {
        if (data === "calls") await step.call(name, { queueName: `idle-${queue}`, name });
        throw new Error(`Cannot reach ${LONG}`);
      })
      .on("failed", () => {});
    await jobs.add(name, "calls", { lane, jobId: LONG, priority: 5 });
    await jobs.add(name, "dies", { lane, attempts: 1, jobId: `dead-${LONG}` });
    await jobs.add(name, "retries", { lane, attempts: 2, backoff: "1h" });
    await jobs.lane(lane).rate({ max: 1000, duration: "1m" });
    await jobs.upsertJobScheduler(
      LONG,
      { pattern: "0,15,30,45 8-18 * * MON-FRI", tz: "America/Argentina/Buenos_Aires" },
      { name },
    );
    await jobs.runJobScheduler(LONG);
    await world.clock.advance("11s");
    const views: [string, Record<string, string>?][] = [
      ...["overview", "jobs", "failures", "flows", "schedulers", "workers"].map((view): [string] => [view]),
      ...["all", "scheduled", "dead"].map((state): [string, Record<string, string>] => ["jobs", { queue, state }]),
      ...["lanes", "schedulers", "workers", "metrics"].map((view): [string, Record<string, string>] => [
        view,
        { queue },
      ]),
      ["jobs", { lane, search: LONG }],
      ["job", { queue, id: (await jobs.getJob(LONG))!.id }],
    ];
    for (const [view, params] of views) {
      await open(view, params);
      expect.soft(await outOfView(page), page.url()).toEqual([]);
      expect.soft(await page.evaluate("document.documentElement.scrollWidth"), page.url()).toBe(1280);
    }
  });

  it("a rerun of many steps shows its warnings without scrolling", async () => {
    const { world, page, open, see } = await setup();
    world.worker(
      "q",
      async (_, { step }) => {
        for (let n = 0; n < 25; n++) await step.run(`${String.fromCharCode(97 + n)}-charge`, () => n, { undo() {} });
      },
      { removeOnComplete: false },
    );
    const { id } = await world.queue("q").add("order", {});
    await world.drain();
    await open("job", { queue: "q", id });
    await page.locator(".run-label", { hasText: "a-charge" }).first().click();
    await page
      .getByRole("button", { name: /^(?:Retry|Rerun) from/ })
      .first()
      .click();
    await see("25 in all");
    await see("Completed work is not undone");
    expect(await page.getByRole("dialog").evaluate((dialog) => dialog.scrollHeight - dialog.clientHeight)).toBe(0);
    await expectAccessible(page);
  });

  it("a queue with more workflows than it counts polls at its stated rate", async () => {
    const { world, page, open, see } = await setup();
    world.worker("q", (_, { step }) => step.wait("approval"), { concurrency: 200 });
    await world.queue("q").addBulk(many(2100));
    await world.clock.advance(10);
    const asked: string[] = [];
    page.on("request", (request) => asked.push(/_api\/(\w+)/.exec(request.url())?.[1] ?? ""));
    await open("jobs", { queue: "q", state: "scheduled" });
    await see("Estimated from an even sample");
    // The list is polled every two seconds, and the counts every 10 and 15.
    await page.waitForResponse(/_api\/jobs\?/);
    await page.waitForResponse(/_api\/jobs\?/);
    for (const name of ["stepCounts", "waitCounts"])
      expect(asked.filter((each) => each === name).length).toBeLessThanOrEqual(2);
  });

  it("Failures says that it is still counting until it has counted every dead job", async () => {
    const { world, page, open, see } = await setup();
    // Their errors exceed the budget of one request, which is renewed only when the clock moves.
    world
      .worker("q", () => Promise.reject(new Error("down ".repeat(600))), { concurrency: 200 })
      .on("failed", () => {});
    await world.queue("q").addBulk(many(6000, { opts: { attempts: 1 } }));
    await world.drain();
    await open("failures");
    await see(/^Still counting: 5,\d+ of 6,000 jobs so far$/);
    expect(await page.locator(".tally b").textContent()).toMatch(/\+$/);
    await world.clock.advance("2s");
    await see(/^6,000 jobs$/);
    expect(await page.locator(".tally b").textContent()).toBe("6,000");
  });

  it("Back restores a search box, and every box finds an exact ID", async () => {
    const { world, page, open, enter, expectRows, see } = await setup();
    for (const name of ["alpha", "beta"]) await world.queue("q").add(name, {}, { jobId: `id-of-${name}` });
    await open("jobs");
    for (const name of ["alpha", "beta"]) {
      await enter("Queue, name or ID", name);
      await expectRows(name);
    }
    await page.goBack();
    await expectRows("alpha");
    expect(await page.getByLabel("Queue, name or ID").inputValue()).toBe("alpha");
    for (const [view, label] of [
      ["overview", "Filter queues"],
      ["jobs", "Tag"],
      ["flows", "Queue, name or ID"],
      ["schedulers", "Scheduler ID or job name"],
    ] as const) {
      await open(view);
      await enter(label, "id-of-beta");
      await page.getByRole("link", { name: "Open the job with this ID" }).click();
      await see("Payload");
    }
  });

  it("a queue's search takes what an operator pastes", async () => {
    const { world, page, open, enter, expectRows } = await setup();
    const queue = world.queue("q");
    world.clock.shift(30_000);
    const alpha = await queue.add("alpha", { order: 1, note: "id-of-beta" }, { tags: ["a"] });
    await queue.add("beta", { order: 2 }, { tags: ["b"], jobId: "id-of-beta", delay: "1h" });
    await open("jobs", { queue: "q", state: "all" });
    await enter("Search jobs", '  "order": 2');
    await expectRows("beta");
    await enter("Search jobs", alpha.id);
    await expectRows("alpha");
    await enter("Search jobs", "id-of-beta");
    await expectRows("beta");
    await page.getByRole("link", { name: "Use “Payload contains” instead" }).click();
    await expectRows("alpha");
    await open("jobs", { queue: "q", state: "all" });
    await page.getByLabel("Search in").selectOption("tag");
    await enter("Search jobs", "a ");
    await expectRows("alpha");
    await enter("Search jobs", "b");
    await expectRows("beta");
    await open("jobs", { queue: "q", state: "all", name: "alpha" });
    await page.getByText("More filters").click();
    const minute = new Date(world.clock.now() - new Date(world.clock.now()).getTimezoneOffset() * 60_000);
    for (const label of ["From", "Until"]) await page.getByLabel(label).fill(minute.toISOString().slice(0, 16));
    await Promise.all([page.waitForResponse(/_api\/jobs\?.*until/), page.keyboard.press("Enter")]);
    await expectRows("alpha");
  });
});
