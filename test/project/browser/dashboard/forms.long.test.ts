/** What the dashboard's forms save, and what they say about it. `ECHOMQ_SCREENSHOTS` names a folder for pictures. */

import { connect, FlowProducer, type Handler, Queue, UnrecoverableError, Worker, type WorkerOptions } from "echomq";
import { createDashboard } from "echomq/dashboard";
import type { Route } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, runControls, serve, stagesOf, useBrowser } from "./site.ts";

const BUCKET = { max: 30, duration: "1h", algorithm: "bucket", burst: 1 } as const;
const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

const eventually = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 30_000 });

describe.skipIf(whyNoChromium())(withReason("the dashboard's forms", whyNoChromium()), () => {
  const newPage = useBrowser();

  async function setup() {
    const lease = connect(`memory:${crypto.randomUUID()}`);
    const connection = lease.engine;
    const queue = new Queue("mail", { connection, logger: SILENT });
    const dashboard = createDashboard({
      connection,
      queues: ["mail"],
      authorize: () => ({ user: "ada" }),
      onAction() {},
    });
    const workers: Worker[] = [];
    onTestFinished(async () => {
      await Promise.all([dashboard, queue, ...workers].map((each) => each.close()));
      await lease.release();
    });
    const url = await serve(dashboard.node);
    const page = await newPage();
    const modal = page.getByRole("dialog");
    const work = (handler: Handler, options: WorkerOptions = {}) => {
      const worker = new Worker("mail", handler, {
        connection,
        logger: SILENT,
        concurrency: 50,
        attempts: 1,
        ...options,
      });
      workers.push(worker);
      return worker;
    };
    const count = async (state: "dead" | "pending") => (await queue.getOverview()).counts[state];
    return {
      ...controls(page),
      page,
      modal,
      queue,
      connection,
      work,
      count,
      stage: stagesOf(page),
      field: (name: string) => modal.locator(`[name=${name}]`),
      open: (view: string, params = {}) =>
        page.goto(`${url}/#/${view}?${new URLSearchParams({ queue: "mail", ...params }).toString()}`),
      async kill(length: number) {
        const jobs = await queue.addBulk(Array.from({ length }, () => ({ name: "send", data: {} })));
        const worker = work(() => Promise.reject(new UnrecoverableError("The mailbox is full")));
        await eventually(() => count("dead")).toBe(length);
        await worker.close();
        return jobs;
      },
    };
  }

  it("save only the changed settings, and refuse to overwrite a colleague's change", async () => {
    const { open, press, submit, see, stage, field, modal, queue } = await setup();
    await queue.setLimits({ rate: BUCKET, lanes: { rate: BUCKET } });
    await queue.setRetention({ removeOnComplete: { count: 10, age: "1d" } });
    await open("lanes");
    await press("Edit limits");
    expect(await field("algorithm").inputValue()).toBe("bucket");
    await queue.setLimits({ rate: { ...BUCKET, max: 5 } });
    await submit("Save", { concurrency: "7" });
    await stage("limits-saved", "Concurrency is 7.", "5 per 1h (token bucket of 1)");

    await press("Edit limits");
    await queue.setLimits({ concurrency: 2 });
    await field("concurrency").fill("9");
    await press("Save");
    await stage("limits-refused", "Concurrency has been changed since this form was opened, and is now 2.");
    await press("Close");

    await press("Edit defaults");
    await queue.setLimits({ lanes: { maxWaiting: 50 } });
    await submit("Save", { concurrency: "3" });
    expect(await queue.limits()).toMatchObject({
      concurrency: 2,
      rate: { max: 5, burst: 1 },
      lanes: { concurrency: 3, maxWaiting: 50, rate: { burst: 1 } },
    });

    await press("Retention");
    await stage("retention", "Kept now: the latest 10 for 1d by default.");
    await queue.setRetention({ removeOnComplete: { count: 10, age: "2d" } });
    await submit("Save", { count: "500" });
    expect(await queue.retention()).toEqual({ removeOnComplete: { count: 500, age: "2d" } });
    await press("Edit limits");
    await modal.getByLabel("Algorithm").waitFor();
    await submit("Save");
    await see("Nothing was changed.");

    await open("activity", { queue: "" });
    await stage("activity", "Default concurrency: 3", "Jobs to keep: 500", "Refused", "and is now 2.");
  });

  it("never read 0 as no limit, and drop no setting of a lane or a job name", async () => {
    const { page, open, press, submit, see, stage, field, queue } = await setup();
    await queue.add("send", {}, { lane: "acme" });
    await queue.setLimits({ lanes: { concurrency: 2, rate: BUCKET } });
    const own = async () => (await queue.lane("acme").status()).own;
    await open("lanes");
    await press("Edit");
    await field("concurrency").fill("0");
    await press("Save");
    await stage("lane-zero", "Enter a whole number of at least 1");
    await field("concurrency").fill("5");
    await field("ordered").selectOption("true");
    await press("Save");
    await see("An ordered lane runs one job at a time");
    expect(await own()).toEqual({});
    await field("ordered").selectOption("");
    await field("maxExempt").check();
    await submit("Save");
    expect(await own()).toEqual({ limit: 5, rate: false });

    await press("Add a limit");
    await field("name").fill("sms ");
    expect(await field("max").evaluate((input: HTMLInputElement) => input.validity.valueMissing)).toBe(true);
    await field("max").fill("9");
    expect(await field("algorithm").locator("option").allTextContents()).toEqual(["Rolling window", "Token bucket"]);
    await field("algorithm").selectOption("bucket");
    await submit("Save");
    await page.locator(".entry", { hasText: "sms" }).getByRole("button", { name: "Edit" }).click();
    await submit("Save", { name: "text" });
    await stage("name-moved", 'Rate limit of "sms" is not set.');
    expect((await queue.limits()).names).toEqual({ text: expect.objectContaining({ max: 9, algorithm: "bucket" }) });

    await open("lanes", { lane: "Acme " });
    await see("No pending jobs or settings");
    await press("Pause lane");
    await stage("lane-unknown", "check its name");
  });

  it("ask before they replace a name's limit, and set the rule for a dead job", async () => {
    const { page, open, press, submit, see, stage, field, queue } = await setup();
    await queue.add("send", {});
    await queue.setLimits({ names: { sms: BUCKET, mail: { max: 5, duration: "1s" } } });
    await open("lanes");
    await page.locator(".entry", { hasText: "mail" }).getByRole("button", { name: "Edit" }).click();
    await field("name").fill("sms ");
    await stage("name-replaced", "Replace the limit that sms already has: 30 per 1h");
    expect(await field("replaces").evaluate((input: HTMLInputElement) => input.form?.checkValidity())).toBe(false);
    await field("replaces").check();
    await submit("Save");
    expect((await queue.limits()).names).toEqual({ sms: expect.objectContaining({ max: 5 }) });

    await press("Edit defaults");
    await field("onDead").selectOption("continue");
    await stage("on-dead", "will start their next jobs too");
    await submit("Save");
    await see("Rule for a dead job is to start the next job.");
    expect((await queue.limits()).lanes).toEqual({ onDead: "continue" });
  });

  it("keep a retention of 0 when only its age changes, and remove it", async () => {
    const { page, open, press, submit, see, stage, queue } = await setup();
    await queue.add("send", {});
    await queue.setRetention({ removeOnComplete: 0 });
    await open("lanes");
    await press("Retention");
    await submit("Save", { age: "1d" });
    expect(await queue.retention()).toEqual({ removeOnComplete: { count: 0, age: "1d" } });
    await page.reload();
    await press("Retention");
    await page.getByLabel("Remove this default").check();
    await stage("retention-removed");
    await submit("Save");
    await see("The default was removed.");
    expect(await queue.retention()).toEqual({ removeOnComplete: undefined });
  });

  it("say how far a bulk action got, and go on from there", async () => {
    const { page, open, press, submit, stage, see, kill, count } = await setup();
    await kill(500);
    let requests = 0;
    await page.route("**/_api/bulk", async (route) => {
      const response = await route.fetch();
      await (++requests === 2 ? route.abort() : route.fulfill({ response }));
    });
    await open("jobs", { state: "dead" });
    await press("Retry all");
    await press("Retry 500 jobs");
    await stage("bulk-failed", "Retried 200 of 500 jobs. Up to 200 more may have been retried");
    expect(await count("pending")).toBe(400);
    await submit("Continue");
    await see("Retried 500 jobs.");
    await open("activity", { queue: "" });
    await stage("activity-bulk", "Retry 400 jobs", "Not repeated", "State: Dead");
  });

  it("name the parents of a bulk action, take only the counted jobs, and offer nothing useless", async () => {
    const { page, open, press, submit, stage, see, queue, connection, work, count } = await setup();
    const child = { name: "send", queueName: "mail", opts: { lane: "acme" } };
    const top = { name: "report", queueName: "mail", opts: { lane: "office" }, children: [child] };
    await new FlowProducer({ connection }).addBulk(Array.from({ length: 4 }, () => top));
    const late = await queue.add("send", {}, { lane: "acme", delay: "1h" });
    await open("jobs", { state: "pending", lane: "acme" });
    await press("Cancel all matching");
    await stage("bulk-parents", "Cancel 4 jobs?", "This also fails 4 parents", "in mail, lane office");
    await queue.promote(late.id);
    await submit("Cancel 4 jobs");
    await see("Cancelled 4 jobs.");
    expect([await late.getState(), await count("dead")]).toEqual(["pending", 4]);

    work(() => {}, { removeOnComplete: false });
    await eventually(() => late.getState()).toBe("completed");
    await open("jobs", { state: "all" });
    const counted = page.waitForResponse(/cancelCount/);
    await page.getByLabel(`Select ${late.id}`).check();
    await (await counted).finished();
    await stage("bulk-nothing-offered");
    expect(await page.getByRole("button", { name: /^Cancel/ }).count()).toBe(0);
    await page.getByLabel("Select this page").check();
    await press("Cancel 5 selected");
    await see("Cancel 4 of 5 jobs?");
  });

  it("count and mark cancelled dead jobs, leave a later form open, and warn before Edit and retry", async () => {
    const { page, open, press, stage, see, kill, modal } = await setup();
    const [job] = await kill(3);
    const held: Route[] = [];
    await page.route("**/_api/cancelJobs", (route) => void held.push(route));
    await open("jobs", { state: "all" });
    await page.getByLabel("Select this page").check();
    await press("Cancel 3 selected");
    await press("Cancel 3 jobs");
    await press("Stop");
    await press("Add job");
    await eventually(async () => held.length).toBe(1);
    await held[0]!.continue();
    await see("Cancelled 3 jobs.");
    await modal.getByText("Add a job to mail").waitFor();
    await press("Close");
    await eventually(() => page.locator(".activity").getByText("cancelled", { exact: true }).count()).toBe(3);
    await open("job", { id: job!.id });
    await press("Edit and retry");
    await stage("edit-cancelled", "The retry overrides the cancellation of 1 job");
  });

  it("warn before a blocked step gets a new key, and offer no message to an order that is cleaning up", async () => {
    const { page, open, press, stage, see, work, queue } = await setup();
    const down = () => Promise.reject(new Error("The carrier is down"));
    work(
      async ({ name }, { step }) => {
        await step.run("charge", () => 1, { undo: down });
        if (name === "blocked") await step.run("ship", down);
        const failure = step.sleep("later", 1).then(() => Promise.reject(new UnrecoverableError("Out of stock")));
        await Promise.all([step.wait("approve"), failure]);
      },
      { workflows: { blocked: { ifExhausted: "block" } } },
    );
    const [blocked, ending] = await queue.addBulk(["blocked", "ending"].map((name) => ({ name, data: {} })));
    await eventually(async () => (await queue.getJob(blocked!.id))?.blocked?.reason).toBe("failing");
    await open("job", { id: blocked!.id });
    await see("Try now");
    await press("Retry from here");
    await stage("retry-blocked", "choose Try now on that job's own page");
    await press("Close");
    await open("job", { id: ending!.id });
    await see("Cleaning up");
    await runControls(page).row("approve").click();
    await stage("cleaning-up");
    expect(await page.getByRole("button", { name: "Send message" }).count()).toBe(0);
  });

  it("do not pass off the lost reply to an earlier request as the result of a new one", async () => {
    const { page, open, press, submit, see, field, modal, queue, count } = await setup();
    async function loseReply(route: Route) {
      await route.fetch();
      await route.abort("connectionreset");
    }
    const concurrency = async () => (await queue.limits()).concurrency;
    async function save() {
      await press("Edit limits");
      await field("concurrency").fill("20");
      await press("Save");
    }
    await open("lanes");
    await page.route("**/_api/setLimits", loseReply, { times: 1 });
    await save();
    await modal.getByRole("alert").waitFor();
    expect(await modal.textContent()).toContain("Your change may have been applied");
    await press("Close");
    await queue.setLimits({ concurrency: 137 });
    await see("137");
    await save();
    await page.locator(".toast:not(:empty), dialog [role=alert]").waitFor();
    expect(await page.locator(".toast").textContent()).toBe("");
    await see("Nothing was changed now");
    expect(await concurrency()).toBe(137);
    await submit("Save");
    expect(await concurrency()).toBe(20);

    await queue.upsertJobScheduler("yearly", { pattern: "0 9 1 1 *" });
    await open("schedulers");
    await page.route("**/_api/changeScheduler", loseReply, { times: 1 });
    await press("Run now");
    await see(/^The dashboard server is not responding. Your change may have been applied/);
    await page.clock.setFixedTime(Date.now() + 3_600_000);
    await press("Run now");
    await see("Nothing was changed now");
    await press("Run now");
    await eventually(() => count("pending")).toBe(2);
  });

  it("show that a scheduler has ended, and offer no Skip", async () => {
    const { page, open, see, queue } = await setup();
    await (
      await queue.upsertJobScheduler("once", { pattern: "0 9 1 1 *", endDate: Date.now() + 366 * 86_400_000 })
    ).skipNext();
    await queue.skipJobScheduler("once");
    await open("schedulers");
    await see("Ended");
    expect(await page.getByRole("button", { name: "Skip" }).count()).toBe(0);
  });
});
