/** The dashboard's page for a tenant: how to reach it, its lists, and what its actions say before and afterwards. */

import type { Page } from "playwright-core";
import { expect, it } from "vitest";
import type { DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { MAIL, ORDERS, openShop } from "../../../unit/integrations/dashboard/tenant-fixture.ts";
import { enter, type Place } from "./place.ts";
import { controls } from "./site.ts";

const HOSTILE = "<img src=x onerror=alert(1)>";

const listed = async (page: Page) => (await page.locator("tbody a[data-row] strong").allTextContents()).sort();
const actions = (page: Page) => page.locator("main button[data-acts]").allTextContents();

/** Defines the tests of that page for one place. */
export function playTenant(place: Place): void {
  async function setup(tenant: string, options: Partial<DashboardOptions> = {}, declined: string[] = []) {
    const { world, page, stage, openDashboard } = await enter(place);
    const shop = openShop(world, declined);
    const order = await shop.seed(tenant);
    await shop.seed("globex");
    const home = await openDashboard({ queues: [ORDERS, MAIL], ...options });
    const follow = (name: string) => page.getByRole("link", { name, exact: true }).click();
    return { world, ...shop, order, home, page, follow, stage, ...controls(page) };
  }

  it("is reached from the navigation and from a job, and lists each group with its reasons", async () => {
    const { order, home, page, follow, press, stage } = await setup(HOSTILE);
    await page.goto(home);
    await follow("Tenant");
    await stage("tenant-choice", "Choose a tenant");
    await page.getByLabel("Lane", { exact: true }).fill(HOSTILE);
    await press("Show");
    await stage("tenant-open", "Mailbox full", "It has been blocked since");
    expect(await listed(page)).toEqual(["blocked", "bounce", "order", "send"]);
    expect(await page.locator("main").innerText()).not.toMatch(/T\d\d:[\d:.]+Z/);
    await follow("Stuck (2)");
    await expect.poll(() => listed(page)).toEqual(["blocked", "bounce"]);
    await follow("Finished");
    await stage("tenant-finished", "No such user", "In history");
    expect(await listed(page)).toEqual(["reject", "send"]);

    for (const [link, buttons] of [
      [HOSTILE, ["Pause", "Cancel all jobs", "Erase tenant"]],
      [`org:${HOSTILE}`, ["Cancel all jobs", "Erase tenant"]],
    ] as const) {
      await page.goto(`${home}/#/job?queue=orders&id=${order}`);
      await follow(link);
      await expect.poll(() => listed(page)).toEqual(["blocked", "bounce", "order", "send"]);
      expect(await actions(page)).toEqual(buttons);
    }
  });

  it("pauses, cancels and erases, and says what it has left and spared", async () => {
    const { world, ledger, home, page, see, press, submit, follow, stage } = await setup("acme");
    await page.goto(`${home}/#/tenant?lane=acme`);
    await press("Pause");
    await submit("Pause lane");
    await see("Lane paused");
    await press("Erase tenant");
    await stage(
      "tenant-erase",
      "Its workflows run no undo until you resume it.",
      "the 2 queues that this dashboard shows",
    );
    await page.getByLabel("to confirm").fill("acm");
    expect(await page.getByRole("button", { name: "Erase", exact: true }).isDisabled()).toBe(true);
    await submit("Erase", { name: "acme" });
    await stage("tenant-left", "because its lane or queue is paused");

    await press("Resume");
    await see("whoever has set it: mail, orders.");
    await submit("Resume lane");
    await world.drain();
    // The dashboard may have cached the list before the undo ran, and its cache expires on the world's clock.
    await world.advance("5s");
    await press("Cancel all jobs");
    await stage("tenant-cancel", "schedulers keep adding jobs", "This skips 1 job");
    expect(await page.getByRole("button", { name: "Cancel 0 of 1 job" }).isDisabled()).toBe(true);
    await press("Close");
    await see("An undo or a shield has added this job.");

    await world.advance("61m");
    await press("Erase tenant");
    await submit("Erase", { name: "acme" });
    await stage("tenant-erased", "The tenant was erased.", "No jobs in memory");
    expect(ledger).toEqual(["charge acme", "charge globex", "refund acme"]);
    await follow("Activity");
    await stage("tenant-activity", "Incomplete", "Pause tenant", "Lane: acme");
  });

  it("offers force only after an erasure has left jobs, and lists what that gave up", async () => {
    const { world, orders, order, home, page, see, press, submit, stage } = await setup("acme", {}, ["acme"]);
    await orders.cancelJobs({ lane: "acme" });
    await world.drain();
    await page.goto(`${home}/#/tenant?tag=org:acme`);
    await press("Erase tenant");
    expect(await actions(page)).not.toContain("Erase with force");
    await submit("Erase", { name: "org:acme" });
    await see("a refund may still be owed");
    await press("Erase with force");
    await stage("tenant-force", "will never run");
    await submit("Give up and erase", { name: "org:acme" });
    await stage("tenant-forced", "Removed by force: 1 job", order);
  });

  it("warns of a refund in the dialogs of its queue and of its own page", async () => {
    const { world, orders, order, home, page, see, press } = await setup("acme");
    await orders.cancel(order);
    await world.drain();
    await page.goto(`${home}/#/jobs?queue=mail&state=scheduled&lane=acme`);
    await page.getByRole("button", { name: /^Cancel all/ }).click();
    await see("Also cancel 1 job whose undos or refunds then never run");
    await press("Close");
    await page.getByRole("link", { name: /^refund/ }).click();
    await press("Remove");
    await see("you may be giving up a refund");
  });

  it("shows a read-only viewer no action, and no field for a hidden tag", async () => {
    const { home, page, see } = await setup("acme", { readOnly: true, redact: true });
    await page.goto(`${home}/#/tenant?lane=acme`);
    await see("It has been blocked since");
    expect([await actions(page), await page.getByLabel("Tag").count()]).toEqual([[], 0]);
    expect(await page.locator("main").innerText()).not.toContain("ada@example.com");
  });
}
