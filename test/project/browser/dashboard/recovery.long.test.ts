/** An operator recovers from an outage in the dashboard. `ECHOMQ_SCREENSHOTS` names a folder for pictures. */

import { connect, type Handler, Queue, Worker, type WorkerOptions } from "echomq";
import { createDashboard } from "echomq/dashboard";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { asUndoneEarlier } from "../../../unit/features/steps/undone-earlier.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, expectAccessible, runControls, serve, stagesOf, useBrowser } from "./site.ts";

const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

/** A shop whose carrier is down, and that cannot refund Eve. The ledger has each customer's effects. */
function openShop(handler?: Handler, options: WorkerOptions = {}) {
  const lease = connect(`memory:${crypto.randomUUID()}`);
  const connection = lease.engine;
  const ledger: Record<string, string[]> = {};
  const outage = { isOver: false };
  const order: Handler = async ({ data }, { step }) => {
    const call = (name: string, isDown: boolean) => () => {
      if (isDown && !outage.isOver) throw new Error(`Could not ${name}: HTTP 503`);
      ledger[data as string] = [...(ledger[data as string] ?? []), name];
    };
    await step.version(1);
    await step.run("charge", call("charge", false), { undo: call("refund", data === "eve"), undoAttempts: 1 });
    await step.wait("approve");
    await step.run("ship", call("ship", true));
  };
  const queue = new Queue("orders", { connection });
  const worker = new Worker("orders", handler ?? order, {
    connection,
    attempts: 1,
    removeOnComplete: false,
    ...options,
  }).on("failed", () => {});
  const dashboard = createDashboard({ connection, authorize: () => true, onAction() {} });
  onTestFinished(async () => {
    await Promise.all([dashboard.close(), worker.close(), queue.close()]);
    await lease.release();
  });
  return { queue, dashboard, ledger, outage, connection };
}

describe.skipIf(whyNoChromium())(withReason("recovery in the dashboard", whyNoChromium()), () => {
  const newPage = useBrowser();

  it("ships the approved orders, refunds the others, and charges nobody who has cancelled", async () => {
    const { queue, dashboard, ledger, outage, connection } = openShop();
    const reach = (customer: string, state: string) =>
      expect.poll(() => queue.getState(customer), { timeout: 30_000 }).toBe(state);
    const ids: Record<string, string> = {};
    for (const customer of ["ada", "bob", "cy", "di", "eve", "fay", "gil"]) {
      // Only Gil's order is undone by this release, so a bulk retry skips it.
      if (customer === "gil") await asUndoneEarlier({ connection });
      ids[customer] = (await queue.add("order", customer, { jobId: customer })).id;
      await reach(customer, "scheduled");
      await (customer === "fay" ? queue.cancel(customer, "Changed her mind") : queue.send(customer, "approve"));
      await reach(customer, "dead");
    }
    await queue.send("gil", "paid", 5);
    const url = await serve(dashboard.node);
    const page = await newPage();
    const { see, press, submit } = controls(page);
    const openJob = async (customer: string) => {
      await page.goto(`${url}/#/job?queue=orders&id=${ids[customer]}`);
      await page.getByText(customer, { exact: true }).first().waitFor();
    };
    async function stage(name: string, ...texts: string[]) {
      for (const text of texts) await see(text);
      const folder = process.env["ECHOMQ_SCREENSHOTS"];
      if (folder !== undefined) await page.screenshot({ path: `${folder}/${name}.png` });
    }

    await openJob("di");
    await press("Cancel job");
    await submit("Cancel job");
    await page.getByText("Cancelled", { exact: true }).waitFor();
    await press("Retry");
    await stage("cancelled", "overrides the cancellation", "Waits can run again");
    await press("Close");
    outage.isOver = true;

    await page.goto(`${url}/#/failures`);
    // Di and Fay have cancelled, so they are in no group.
    await stage("failures", "5 jobs");
    expect(await page.getByText("Changed her mind").count()).toBe(0);
    await page.locator(".entry", { hasText: "Clean-up failed" }).getByRole("button", { name: "Remove" }).click();
    await stage("remove", "This skips 1 job", "may still be owed");
    expect(await page.getByRole("button", { name: "Remove 0 of 1 job" }).isDisabled()).toBe(true);
    await page.getByLabel("Also remove 1 job").check();
    expect(await page.getByRole("button", { name: "Remove 1 job" }).isDisabled()).toBe(false);
    await press("Close");

    await openJob("ada");
    await press("Retry");
    await press("Retry job");
    await stage("retry", "Undone steps run again in 1 job");
    await page.getByLabel("Redeliver the messages").check();
    await submit("Retry job");
    await reach("ada", "completed");

    await page.goto(`${url}/#/failures`);
    await press("Retry group");
    await stage("group", "This skips 3 jobs", "Messages stay unread in 1 job");
    expect(await page.getByRole("button", { name: "Retry 0 of 3 jobs" }).isDisabled()).toBe(true);
    await expectAccessible(page);
    await page.getByLabel("Redeliver the messages").check();
    await page.getByRole("button", { name: "Close" }).focus();
    await stage("chosen", "This skips 1 job", "Undone steps run again in 2 jobs");
    await submit("Retry 2 of 3 jobs");
    await stage("retried", "Retried 2 jobs.");

    await openJob("eve");
    await press("Remove");
    await see("Undos will never run for 1 job");
    await press("Close");
    await press("Retry clean-up");
    await see("Cleaned up");
    for (const customer of ["bob", "cy"]) await reach(customer, "completed");
    const refunded = ["charge", "refund"];
    const shipped = [...refunded, "charge", "ship"];
    expect(ledger).toEqual({
      ada: shipped,
      bob: shipped,
      cy: shipped,
      di: refunded,
      eve: refunded,
      fay: refunded,
      gil: refunded,
    });
  });

  it("asks before it retries past a refund in a catch block, or removes an order that owes one", async () => {
    const { queue, dashboard } = openShop(async ({ data }, { step }) => {
      await step.run("charge", () => {}, data === "waits" ? { undo() {} } : {});
      if (data === "waits") await step.wait("approve");
      await step
        .run("ship", () => Promise.reject(new Error("HTTP 400")))
        .catch((error: Error) => step.run("refund", () => {}).then(() => Promise.reject(error)));
    });
    const [refunded, waiting] = [await queue.add("order", "refunds"), await queue.add("order", "waits")];
    await expect.poll(() => queue.getJobCounts(), { timeout: 30_000 }).toMatchObject({ dead: 1, scheduled: 1 });
    const url = await serve(dashboard.node);
    const page = await newPage();
    const { press, submit } = controls(page);
    const stage = stagesOf(page);
    await page.goto(`${url}/#/job?queue=orders&id=${refunded.id}`);
    await press("Retry");
    await stage("force-retry", "Earlier results are kept in 1 job");
    await page.getByLabel("Nothing was reversed").check();
    await submit("Retry job");

    await page.goto(`${url}/#/job?queue=orders&id=${waiting.id}`);
    await page.getByText("approve").first().waitFor();
    await press("Remove");
    await stage("force-remove", "Undos will never run for 1 job");
    await press("Remove job");
    expect(await waiting.getState()).toBe("scheduled");
    await page.getByLabel("Give up these undos").check();
    await submit("Remove job");
    expect(await waiting.getState()).toBe("absent");
  });

  it("resumes the blocked orders of one error, and cancels those of another", async () => {
    const down = new Set(["carrier", "mail"]);
    const order: Handler = ({ data }, { step }) =>
      step.run("send", () => {
        if (down.has(data as string)) throw new Error(`The ${data as string} service is down`);
        return data === "odd" ? 1n : 1;
      });
    const { queue, dashboard } = openShop(order, { workflows: { order: { ifExhausted: "block" } }, logger: SILENT });
    for (const data of ["carrier", "carrier", "mail", "odd"]) await queue.add("order", data);
    await expect.poll(() => queue.getBlockedCount(), { timeout: 30_000 }).toBe(4);
    const page = await newPage();
    const { press, submit } = controls(page);
    const pressIn = (cause: string, name: string) => page.locator(".entry", { hasText: cause }).getByText(name).click();
    const stage = stagesOf(page);
    await page.goto(`${await serve(dashboard.node)}/#/failures`);
    await stage("blocked", "Blocked workflows by cause", "retries have stopped for 1");

    await pressIn("BigInt", "Resume group");
    await stage("late", "may outlive the provider's idempotency key");
    await press("Close");
    down.delete("carrier");
    await pressIn("carrier", "Resume group");
    await submit("Resume 2 jobs");
    await pressIn("mail", "Cancel group");
    await submit("Cancel 1 job");
    await expect.poll(() => queue.getJobCounts(), { timeout: 30_000 }).toMatchObject({ completed: 2, dead: 1 });

    await pressIn("BigInt", "Open a job");
    await stage("stopped", "its automatic retries have stopped", "may outlive the provider's idempotency key");
    expect(await page.getByText("Not called by this code").count()).toBe(0);
  });

  it("completes a blocked step and a blocked undo, and says what a cancellation does", async () => {
    const refuse = () => Promise.reject(new Error("HTTP 400"));
    const order: Handler = async (_, { step }) => {
      await step.run("charge", () => {}, { undo: refuse });
      await step.run("ship", refuse);
      await step.sleep("returns", "7d");
    };
    const { queue, dashboard } = openShop(order, { workflows: { order: { ifExhausted: "block" } }, logger: SILENT });
    const url = await serve(dashboard.node);
    const page = await newPage();
    const { press, submit } = controls(page);
    const stage = stagesOf(page);
    const { id } = await queue.add("order", "ada");
    await queue.send(id, "gift-wrap");
    await expect.poll(() => queue.getJob(id), { timeout: 30_000 }).toMatchObject({ blocked: { expected: "ship" } });
    await page.goto(`${url}/#/job?queue=orders&id=${id}`);
    await page.getByRole("treeitem", { name: /ship/ }).click();
    await stage("exits", "Complete step", "Retry from here");
    await press("Complete step");
    await page.getByLabel("Result (JSON)").fill('{"parcel":"P7"}');
    await stage("complete");
    await submit("Complete step");
    await stage("completed", "Completed by", "P7");

    await press("Cancel job");
    await stage("cancel", "The undos of these steps will run");
    expect(await page.getByRole("dialog").locator("code").allTextContents()).toEqual(["charge", "gift-wrap"]);
    await submit("Cancel job");
    // The dashboard refuses a form that was opened while the undo was still running.
    const failedUndo: unknown = expect.objectContaining({ kind: "undo", state: "waiting" });
    await expect.poll(() => queue.getSteps(id), { timeout: 30_000 }).toContainEqual(failedUndo);
    await page.reload();
    await page.getByRole("treeitem", { name: /charge/ }).click();
    await press("Complete undo");
    await submit("Complete undo");
    await stage("undone", "Undone by", "Cleaned up");
  });

  it("says what a cancellation and a rerun do beside a commit and children, and shows an unread answer", async () => {
    const lostReply = () => Promise.reject(new Error("socket hang up"));
    const order: Handler = async ({ name }, { step, children }) => {
      if (name === "page") return;
      await step.run("quote", () => {});
      await step.run("charge", () => {}, { undo() {} });
      await children.run({ invoice: { queueName: "orders", name: "page" } });
      await Promise.all([
        step.shield((step) => step.run("pay-out", lostReply, { commit: true, attempts: 3, backoff: "1h" })),
        step.wait("review", { for: ["approve", "reject"] }),
        step.sleep("trial", "30d"),
      ]);
    };
    const { queue, dashboard } = openShop(order, { logger: SILENT });
    const page = await newPage();
    const [{ press, submit }, { row }, stage] = [controls(page), runControls(page), stagesOf(page)];
    const listed = () => page.getByRole("dialog").locator(".names code").allTextContents();
    const { id } = await queue.add("order", "ada");
    const payOut = (attempts: number): unknown => expect.objectContaining({ name: "pay-out", attempts });
    await expect.poll(() => queue.getSteps(id), { timeout: 30_000 }).toContainEqual(payOut(1));
    await page.goto(`${await serve(dashboard.node)}/#/job?queue=orders&id=${id}`);

    await row("pay-out").click();
    await press("End backoff");
    await stage("end-backoff", "End backoff of pay-out?");
    await submit("End backoff");
    await expect.poll(() => queue.getSteps(id), { timeout: 30_000 }).toContainEqual(payOut(2));
    expect(await queue.getSteps(id)).toContainEqual(expect.objectContaining({ name: "trial", state: "waiting" }));

    await queue.pause();
    await row("review").click();
    await press("Send message");
    await submit("Send", { name: "approve" });
    await stage("answered", "Answered", "Unread answer");
    expect(await page.getByRole("button", { name: "Send message" }).count()).toBe(0);

    await press("Cancel job");
    await stage("cancel-commit", "may already have gone through", "These undos depend on a commit step");
    expect(await listed()).toEqual(["pay-out", "pay-out", "charge", "approve"]);
    await press("Close");

    await queue.cancel(id, "stuck", { force: true });
    await page.reload();
    await row("invoice").waitFor();
    await row("charge").click();
    await press("Retry from here");
    await stage("rerun-children", "These steps will wait for their children again");
    expect(await listed()).toEqual(["pay-out", "charge", "pay-out", "review", "trial", "invoice", "quote"]);
  });

  it("shows why a parent waits for its children", async () => {
    const { queue, dashboard } = openShop(async ({ name }, { step }) => {
      if (name === "ship") throw new Error("Could not ship: HTTP 503");
      const parcel = { queueName: "orders", name: "ship", opts: { attempts: 5, backoff: "1h" } } as const;
      await Promise.all(["a", "b", "c"].map((part) => step.call(`ship-${part}`, parcel)));
    });
    const { id } = await queue.add("order", "ada");
    await expect.poll(() => queue.getRetryingCount(), { timeout: 30_000 }).toBe(3);
    const page = await newPage();
    await page.goto(`${await serve(dashboard.node)}/#/job?queue=orders&id=${id}`);
    await controls(page).see("This job waits for children that are failing");
    const reason = page.getByText(/3 .*failing/).first();
    expect(await reason.textContent()).toContain("HTTP 503");
    const folder = process.env["ECHOMQ_SCREENSHOTS"];
    if (folder !== undefined) await page.screenshot({ path: `${folder}/failing-children.png`, fullPage: true });
  });
});
