/** Pages follow the store, and nothing moves under the pointer. `ECHOMQ_SCREENSHOTS` names a folder for pictures. */

import { describe, expect, it } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { eventually, openMailSite } from "./mail-site.ts";
import { useBrowser } from "./site.ts";

describe.skipIf(whyNoChromium())(withReason("the dashboard's live pages", whyNoChromium()), () => {
  const newPage = useBrowser();
  const setup = async () => await openMailSite(await newPage());

  it.each(["hover", "focus"] as const)("keeps rows in their places during a %s, with fresh values", async (hold) => {
    const { page, queue, open, see, stage } = await setup();
    const add = (lane: string, length: number) =>
      queue.addBulk(Array.from({ length }, () => ({ name: "send", data: {}, opts: { lane } })));
    await add("acme", 3);
    await add("bolt", 2);
    const gone = await queue.add("send", {}, { lane: "cork" });
    await open("lanes");
    const lanes = () => page.locator("tbody [data-row]").allTextContents();
    await eventually(lanes).toEqual(["acme", "bolt", "cork"]);
    await page.getByRole("button", { name: "Pause lane" }).first()[hold]();

    await Promise.all([add("bolt", 75), add("dune", 90), gone.remove()]);

    await see("77");
    await page.locator("tr.left").waitFor();
    await eventually(lanes).toEqual(["acme", "bolt", "cork", "dune"]);
    expect(await page.locator("tr.left").getByRole("button").count()).toBe(0);
    if (hold === "hover") await page.mouse.down().then(() => page.mouse.up());
    else await page.keyboard.press("Enter");
    await eventually(() => page.locator(".toast").innerText()).toMatch(/^Lane acme · Queue mail\nThe lane was paused/);
    expect((await queue.lane("acme").status()).isPaused).toBe(true);
    if (hold === "focus") await stage("held-rows", "The list has changed.");
    await page.getByRole("heading", { name: "mail" }).click();
    await eventually(lanes).toEqual(["dune", "bolt", "acme"]);
  });

  it("keeps the rows below a scheduler in place when its row shrinks, and names it in a confirmation", async () => {
    const { page, queue, open, see, modal, submit, stage } = await setup();
    await queue.upsertJobScheduler("digest", { every: "1h" });
    await queue.upsertJobScheduler("report", { every: "2h", offset: "90m" });
    await open("schedulers");
    const [first, second] = [page.locator("tbody tr").first(), page.locator("tbody tr").last()];
    const place = async () => ({
      id: await second.locator("strong").first().innerText(),
      ...(await second.boundingBox()),
    });
    const { id, y } = await place();

    await first.getByRole("button", { name: "Pause scheduler" }).click();

    await see("Resume scheduler");
    expect(await place()).toMatchObject({ id, y });
    await second.getByRole("button", { name: "Remove" }).click();
    await modal.getByText(`Scheduler ${id} · Queue mail`).waitFor();
    await stage("named-confirmation");
    await submit("Remove scheduler");
    expect(await page.locator(".toast").innerText()).toBe(`Scheduler ${id} · Queue mail\nThe scheduler was removed.`);
  });

  it("keeps a table under the pointer when the cards above it grow", async () => {
    const { page, queue, open, see } = await setup();
    await queue.add("send", {}, { lane: "acme" });
    await open("lanes");
    const button = page.getByRole("row", { name: "acme" }).getByRole("button", { name: "Pause lane" });
    await button.hover();
    const place = await button.boundingBox();

    const rate = { max: 1, duration: "1s" } as const;
    await queue.setLimits({ names: Object.fromEntries([..."abcdef"].map((name) => [`job-${name}`, rate])) });

    await see("job-f");
    expect(await button.boundingBox()).toEqual(place);
    await page.mouse.move(0, 0);
    await eventually(() => page.evaluate("document.querySelector('main').style.marginTop")).toBe("");
  });

  it("says which key is damaged, and repairs it in the doctor", async () => {
    const { page, queue, engine, open, see, press, modal, submit, stage } = await setup();
    await queue.add("send", {});
    await engine.command(["SET", "emq:{mail}:dead", "oops"]);
    await open("jobs");
    await stage("damaged-key", "A key of mail has the wrong type");
    await page.getByRole("link", { name: "Overview" }).click();
    await stage("damaged-overview", "Cannot read");
    expect(await page.locator("main").textContent()).not.toContain("WRONGTYPE");
    const refused = page.waitForResponse(/_api\/queue\?/);
    await page.getByRole("link", { name: "Open the doctor" }).click();
    expect((await refused).ok()).toBe(false);
    await press("Run check");
    await stage("damaged-doctor", "Repair");
    expect(await page.getByText("Could not load this view").count()).toBe(0);
    await press("Repair");
    await modal.getByRole("checkbox").check();
    await submit("Repair");
    await see("No problems");
    await page.getByText("A key of mail has the wrong type").waitFor({ state: "detached" });
  });

  it("marks an unreadable scheduler, and removes it", async () => {
    const { page, queue, engine, open, submit, stage } = await setup();
    for (const id of ["digest", "report"]) await queue.upsertJobScheduler(id, { pattern: "0 9 * * *" });
    await engine.command(["HSET", "emq:{mail}:cron:digest", "rule", '{"pattern":"0 9 * * *","tz":"Mars/Base"}']);
    await open("schedulers");
    await stage("unreadable-scheduler", "Unreadable", "Mars/Base", "report");
    const buttons = page.getByRole("row").filter({ hasText: "Unreadable" }).getByRole("button");
    expect(await buttons.allTextContents()).toEqual(["Remove"]);
    await buttons.click();
    await submit("Remove scheduler");
    expect((await queue.getJobSchedulers()).schedulers.map(({ id }) => id)).toEqual(["report"]);
  });

  it("shows a payload that a colleague has changed, and retries none that it has not shown", async () => {
    const { page, queue, open, see, press, work } = await setup();
    const ran: unknown[] = [];
    work(({ data }) => (ran.push(data) === 1 ? Promise.reject(new Error("down")) : undefined));
    const job = await queue.add("send", { to: "first" });
    await eventually(() => job.getState()).toBe("dead");
    await open("job", { id: job.id });
    await see('"first"');

    await job.updateData({ to: "second" });
    await see('"second"');

    const polls = Promise.withResolvers<void>();
    await page.route("**/_api/content?*", (route) => polls.promise.then(() => route.continue()));
    await job.updateData({ to: "third" });
    await press("Retry");
    await see("The payload has been changed since it was shown.");
    expect(await job.getState()).toBe("dead");
    polls.resolve();
    await see('"third"');
    await press("Retry");
    await see(`Job send ${job.id} · Queue mail`);
    await eventually(async () => ran).toEqual([{ to: "first" }, { to: "third" }]);
  });

  it("refuses a rerun whose payload has changed behind its dialog", async () => {
    const { queue, open, see, press, work, modal, submit } = await setup();
    const ran: unknown[] = [];
    work(({ data }) => void ran.push(data), { removeOnComplete: false });
    const job = await queue.add("send", { to: "first" });
    await open("job", { id: job.id });
    await see('"first"');
    await press("Run again");

    await job.updateData({ to: "second" });
    await see('"second"');
    await modal.getByRole("button", { name: "Run again" }).click();

    await see("The payload has been changed since it was shown.");
    await press("Close");
    await press("Run again");
    await submit("Run again");
    await eventually(async () => ran).toEqual([{ to: "first" }, { to: "second" }]);
  });

  it("gathers a search's matches on one page, and finds those that arrive later", async () => {
    const { page, queue, open, see, press, stage } = await setup();
    const data = (at: number) => ({ to: at % 2100 === 0 ? "ada" : "other" });
    await queue.addBulk(Array.from({ length: 4300 }, (_, at) => ({ name: "send", data: data(at) })));
    await open("jobs", { state: "pending", payload: "ada" });
    await see("This long search is repeated");
    expect(await page.locator("tbody tr").count()).toBe(3);
    await stage("long-search");

    // The match comes before the last part of the search, and no poll finds it.
    await press("Live");
    await open("jobs", { state: "pending", name: "late" });
    await see("No matching jobs");
    await queue.add("late", {}, { lifo: true });
    await eventually(() => press("Search").then(() => page.locator("tbody tr").count())).toBe(1);
  });

  it("polls a short payload search, and finds a jobId that is entered as a tag or name", async () => {
    const { page, queue, open, see, press } = await setup();
    await queue.add("send", {}, { jobId: "order-7" });
    await open("jobs", { state: "pending", payload: "ada" });
    await see("No matching jobs");
    await queue.add("late", { to: "ada" });
    await see("late");

    for (const field of ["tag", "name"]) {
      await open("jobs", { state: "pending" });
      await page.getByLabel("Search in").selectOption(field);
      await page.getByLabel("Search jobs").fill("order-7");
      await press("Search");
      await page.getByRole("link", { name: "Open the job with this ID" }).click();
      await see("Details");
    }
  });
});
