/** Lasting history in the dashboard: its search, past runs, retries, and an outage of its database. */

import { basename } from "node:path";
import type { Page } from "playwright-core";
import { expect, it } from "vitest";
import { Archiver, defineQueue, type JobOptions, typed, UnrecoverableError } from "../../../../src/index.ts";
import type { DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { enter, type Place } from "./place.ts";
import { controls, expectAccessible, runControls } from "./site.ts";

const HOSTILE = "<img src=x onerror=alert(1)>";
const SHOP = defineQueue("shop", {
  jobs: { receipt: {} },
  workflows: { order: { ifExhausted: "dead" }, review: { messages: { approve: typed() } } },
  history: { age: "400d" },
});

const listed = (page: Page) => page.locator("tbody .ids code:first-child").allTextContents();
const actions = (page: Page) => page.locator("main button[data-acts]").allTextContents();

/** Defines the tests of these pages for one place. */
export function playHistory(place: Place): void {
  const { newPage } = place;

  async function setup() {
    const entered = await enter(place);
    const { world, page } = entered;
    const { connection } = world;
    const ledger: string[] = [];
    const carrier = { isDown: true };
    const handlers = SHOP.handlers({
      receipt: () => "sent",
      review: (_, { step }) => step.wait("approve"),
      async order(job, { step }) {
        await step.run("charge", () => job.log(`Charged ${HOSTILE}`).then(() => ledger.push("charge")));
        return await step.run("ship", () => {
          ledger.push("ship");
          if (carrier.isDown) throw new UnrecoverableError(`No carrier for ${HOSTILE}`);
          return "parcel-7";
        });
      },
    });
    world.worker(SHOP, handlers, { removeOnFail: true, workflowHistory: false }).on("failed", () => {});
    const queue = world.queue(SHOP);
    async function run(name: "order" | "receipt" | "review", opts: JobOptions = {}) {
      const { id } = await queue.add(name, { total: 30 }, opts);
      await world.drain();
      await world.advance("5s");
      return id;
    }
    async function open(options: Partial<DashboardOptions> = {}) {
      await using archiver = new Archiver(SHOP, { connection });
      await archiver.flush();
      return await entered.openDashboard(options);
    }
    return { ...entered, queue, ledger, carrier, run, open, ...controls(page) };
  }

  it("searches by tenant, tag, name and time, apart from the counts and actions of memory", async () => {
    const { world, run, open, page, see, press, stage } = await setup();
    await run("receipt", { jobId: "february", lane: "acme" });
    world.clock?.shift(30 * 86_400_000);
    await run("order", { jobId: "march", lane: "acme", tags: [HOSTILE] });
    await run("receipt", { jobId: "other", lane: "globex", tags: ["plan:pro"] });
    await page.goto(`${await open()}/#/jobs?queue=shop&state=completed&lane=acme`);
    await stage("history-memory", "This page shows only the jobs in memory.", "No matching jobs");
    expect(await page.getByText("No completed jobs are stored").count()).toBe(0);

    await page.getByRole("link", { name: "Search history" }).click();
    await expect.poll(() => listed(page)).toEqual(["march", "february"]);
    expect(await page.getByRole("checkbox").count()).toBe(0);
    expect(await actions(page)).toEqual(["Pause queue", "Add job"]);
    async function search(fields: Record<string, string>, found: string[]) {
      await page.getByRole("link", { name: "Clear" }).click();
      await expect.poll(() => listed(page)).toEqual(["other", "march", "february"]);
      for (const [label, text] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(text);
      await press("Search");
      await expect.poll(() => listed(page)).toEqual(found);
    }
    await search({ Tag: HOSTILE }, ["march"]);
    await search({ Name: "receipt" }, ["other", "february"]);
    // On a real clock, both jobs of that tenant have ended in the period.
    const [from, until, inPeriod] = world.clock
      ? ["2027-03-01T00:00", "2027-03-31T23:59", ["march"]]
      : ["2020-01-01T00:00", "2999-12-31T23:59", ["march", "february"]];
    await search({ "Lane (tenant)": "acme", "Ended from": from, "Ended until": until }, inPeriod);
    await page.reload();
    await expect.poll(() => listed(page)).toEqual(inPeriod);
    expect(await page.getByLabel("Ended until").inputValue()).toBe(until);
    await search({ Name: "none" }, []);
    await stage("history-empty", "No matching jobs in history");
    await page.getByRole("link", { name: "Clear" }).click();
    await see("globex");
    await stage("history-search");
  });

  it("opens each ending from a link, with its own steps, and then reads nothing more", async () => {
    const { world, queue, carrier, run, open, page, see, stage, stagesOn } = await setup();
    const id = await run("order", { jobId: "order-123", lane: "acme" });
    carrier.isDown = false;
    await queue.retry(id);
    await world.drain();
    await page.clock.install();
    await page.goto(`${await open()}/#/job?id=order-123`);
    await stage("history-job", "and has left memory", '"parcel-7"', "Endings of its jobId");
    expect(await actions(page)).toEqual(["Run again"]);

    await page.getByRole("row", { name: /Dead/ }).getByRole("link").click();
    await see("the job as it was on");
    const other = await newPage();
    await other.goto(page.url());
    await stagesOn(other)("history-ending", "shown here", `Charged ${HOSTILE}`, `No carrier for ${HOSTILE}`);
    expect(await runControls(other).selected()).toBe("ship");
    expect([await actions(other), await other.getByText("parcel-7").count()]).toEqual([[], 0]);

    await see("shown here");
    await see(`No carrier for ${HOSTILE}`);
    const reads: string[] = [];
    page.on("request", (sent) => reads.push(basename(new URL(sent.url()).pathname)));
    // The overview is polled as often as a job in memory is.
    for (let polls = 0; polls < 3; polls++) {
      const polled = page.waitForResponse(/overview/);
      await page.clock.runFor(2000);
      await polled;
    }
    expect(new Set(reads)).toEqual(new Set(["overview"]));
  });

  it("retries once, although the reply is lost and another page is out of date", async () => {
    const { world, ledger, network, run, open, page, see, press, stage } = await setup();
    const url = `${await open()}/#/job?queue=shop&id=${await run("order")}`;
    const late = await newPage();
    for (const each of [page, late]) {
      await each.goto(url);
      await controls(each).press("Retry");
    }
    network.losesReply = true;
    await press("Retry job");
    await see("Your change may have been applied");
    // It dies again.
    await world.drain();
    await press("Retry job");
    await see("Your earlier request had been applied, so it was not repeated.");
    await expect.poll(() => page.getByRole("row", { name: /Dead/ }).count()).toBe(2);
    await stage("history-dead", "How this job ended");
    expect(await actions(page)).toEqual(["Retry", "Retry from here"]);

    await controls(late).press("Retry job");
    await controls(late).see("The job has been retried since this was shown.");
    await world.drain();
    expect(ledger).toEqual(["charge", "ship", "ship"]);
  });

  it("asks before it overrides an objection, and asks again for a new one", async () => {
    const { world, ledger, run, open, page, see, press, submit, stage } = await setup();
    const id = await run("order", { jobId: "payout", deduplication: { id: "once" } });
    await page.goto(`${await open()}/#/job?queue=shop&id=${id}`);
    await press("Retry");
    const confirmation = page.getByLabel("run it anyway");
    await confirmation.check();
    await run("receipt", { jobId: "payout" });
    await press("Retry job");
    await stage("history-force", "other risks than those that were shown", "Another job has used its jobId");
    expect([await confirmation.isChecked(), ledger]).toEqual([false, ["charge", "ship"]]);
    await confirmation.check();
    await submit("Retry job");
    await see("The job was requeued.");
    await world.drain();
    expect(ledger).toEqual(["charge", "ship", "ship"]);
  });

  it("says that the database is unreachable, and still removes a job in memory", async () => {
    const { queue, run, open, page, see, press, submit, stage } = await setup();
    await run("order", { jobId: "past" });
    const id = await run("review");
    const url = await open({ history: `sqlite:${tempFolder()}` });
    for (const view of ["job?id=past", "history?queue=shop"]) {
      await page.goto(`${url}/#/${view}`);
      await see("History is unavailable");
      expect(await page.getByText(/No job has|No matching/).count()).toBe(0);
    }
    await stage("history-outage", "Ended from", "Cannot use the history database");
    await page.goto(`${url}/#/job?queue=shop&id=${id}`);
    await stage("history-outage-live", "This workflow waits for a message", "History is unavailable");
    await press("Remove");
    await see("This erases nothing from history");
    await expectAccessible(page);
    await submit("Remove job");
    expect((await queue.getEndings(id)).map(({ ending }) => ending)).toEqual(["removed"]);
    await page.goto(`${await open()}/#/job?queue=shop&id=${id}`);
    await stage("history-removed", "This job is not in the queue", "Removed");
  });

  it("lists a gap as a problem, and warns of it above a search", async () => {
    const { queue, run, open, page, see, stage } = await setup();
    await run("receipt");
    await queue.setHistory("attach");
    await page.goto(await open());
    await page.getByRole("link", { name: "shop: History gap" }).click();
    await see("The database was attached to this store.");
    await stage("history-gap");
  });
}
