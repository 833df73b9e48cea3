/** The run view under a user's hands: the keyboard, the URL, polls, large runs, children and the forms. */

import { setTimeout as sleep } from "node:timers/promises";
import { connect, type Handler, Queue, UnrecoverableError, Worker } from "echomq";
import { createDashboard, type DashboardOptions } from "echomq/dashboard";
import { describe, expect, it, onTestFinished } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { controls, runControls, serve, useBrowser } from "./site.ts";

const HOSTILE = `"><img src=x onerror=alert(1)>`;

const eventually = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 30_000 });

describe.skipIf(whyNoChromium())(withReason("the run view", whyNoChromium()), () => {
  const newPage = useBrowser();

  /** Runs `workflow` until it has the given state, and opens its page. */
  async function setup(workflow: Handler, state: string, options: Partial<DashboardOptions> = {}) {
    const lease = connect(`memory:${crypto.randomUUID()}`);
    const connection = lease.engine;
    const queue = new Queue("q", { connection });
    const worker = new Worker("q", workflow, {
      connection,
      attempts: 2,
      backoff: 0,
      removeOnComplete: false,
    });
    const dashboard = createDashboard({ connection, authorize: () => true, onAction() {}, ...options });
    worker.on("failed", () => {}).on("attempt-failed", () => {});
    onTestFinished(async () => {
      await Promise.all([dashboard.close(), worker.close(), queue.close()]);
      await lease.release();
    });
    const { id } = await queue.add("order", { plan: "pro" });
    await eventually(() => queue.getState(id)).toBe(state);
    const page = await newPage();
    await page.setViewportSize({ width: 1440, height: 900 });
    await page.goto(`${await serve(dashboard.node)}/#/job?queue=q&id=${id}`);
    const param = (name: string) => new URLSearchParams(page.url().split("?")[1]).get(name);
    return { ...controls(page), ...runControls(page), page, queue, id, param };
  }

  it("keeps 2,000 steps under 500 elements, and reaches all of them by keyboard, search and filter", async () => {
    const { page, press, row, labels, selected, param } = await setup(async (_, { step }) => {
      const part = (at: number) =>
        step.run(
          `part-${at}`,
          ({ attempt }) => at === 1500 && attempt === 1 && Promise.reject(new Error("Rate limited")),
        );
      await Promise.all(Array.from({ length: 1999 }, (_each, at) => part(at)));
      await step.wait("approval");
    }, "scheduled");
    const elements = () => page.evaluate<number>("document.querySelectorAll('*').length");
    await eventually(labels).toEqual(["order", "part-0…1998", "part-1500", "approval"]);
    expect([await selected(), param("step")]).toEqual(["approval", "approval"]);
    expect(await elements()).toBeLessThanOrEqual(500);
    await page.getByRole("tree").focus();
    for (const key of ["Home", "j", "ArrowRight", "End", "ArrowUp", "PageUp"]) await page.keyboard.press(key);
    await eventually(selected).toBe("part-1983");
    await row("part-1990").waitFor();
    expect(await elements()).toBeLessThanOrEqual(500);
    await page.reload();
    await eventually(labels).toEqual(["order", "part-0…1998", "part-1500", "part-1983", "approval"]);
    await page.keyboard.type("/rate lim");
    await eventually(labels).toEqual(["order", "part-0…1998", "part-1500"]);
    await page.getByRole("searchbox").fill("");
    await press("Waiting 1");
    await eventually(labels).toEqual(["order", "approval"]);
    await press("Failures 1");
    await eventually(labels).toEqual(["order", "part-0…1998", "part-1500"]);
  });

  it("reads the IDs in a large group's names for an opened group, a link or a search, and not before", async () => {
    const names = Array.from({ length: 120 }, () => `charge-${crypto.randomUUID()}`);
    const [first = "", last = ""] = [names[0], names.at(-1)];
    const { page, see, row, labels, param } = await setup(async ({ data }, { step }) => {
      if (data !== "again") await step.restart("again");
      await Promise.all(names.map((name) => step.run(name, () => `paid ${name}`)));
    }, "completed");
    await eventually(labels).toEqual(["order", "charge-*"]);
    for (const text of ["120 steps since it restarted", /^restarted$/]) await see(text);
    const link = page.url();
    const requests = () => page.evaluate<string[]>("performance.getEntriesByType('resource').map(({ name }) => name)");
    expect(decodeURIComponent((await requests()).join())).not.toContain('"wholeNames":true');
    await row("charge-*").locator(".run-label").click();
    await row(first.replace("charge-", "…")).click();
    await see(`paid ${first}`);
    expect(param("step")).toBe(first);
    for (const query of [`step=${last}`, `search=${last.slice(-12)}`]) {
      await page.goto("about:blank");
      await page.goto(`${link}&${query}`);
      await eventually(labels).toEqual(["order", "charge-*", last.replace("charge-", "…")]);
    }
  });

  it("moves neither the selection nor the scroll position when the run goes on", async () => {
    const { page, see, row, selected, queue, id } = await setup(async (_, { step }) => {
      for (const name of "abcdefghijklmnopqrstuvwxyz") await step.run(name, () => name);
      await step.wait("first");
      await step.wait("second");
    }, "scheduled");
    await see("Waiting for first");
    const scroller = page.locator(".run-scroll");
    await row("first").waitFor();
    expect(await scroller.evaluate((box) => box.scrollTop)).toBeGreaterThan(100);
    await scroller.evaluate((box) => box.scrollTo(0, 70));
    await queue.send(id, "unrelated");
    await queue.send(id, "first");
    for (const text of ["Waiting for second", "28 steps", "1 unread message", "Received"]) await see(text);
    expect([await selected(), await scroller.evaluate((box) => box.scrollTop)]).toEqual(["first", 70]);
  });

  it("links to a child's step, which is redacted, read-only and plain text too", async () => {
    const workflow: Handler = async ({ name }, { step }) => {
      if (name === "order") return await step.call("ship", { queueName: "q", name: HOSTILE });
      await step.run(HOSTILE, ({ attempt }) =>
        attempt === 1 ? Promise.reject(new Error("secret")) : { card: "secret" },
      );
      return await step.wait("scan");
    };
    const { page, see, row, selected } = await setup(workflow, "scheduled", { readOnly: true, redact: ["card"] });
    await see("Waiting for a child job");
    await row("scan").click();
    expect(await page.locator(".run-detail button").count()).toBe(0);
    await row(HOSTILE).click();
    await page.reload();
    await eventually(selected).toBe(HOSTILE);
    for (const text of ['"card": "[redacted]"', "Error: [redacted]"]) await see(text);
    expect(await page.content()).not.toContain("secret");
    expect(await page.locator("body img").count()).toBe(0);
  });

  it("opens on an undo that has failed, and does not count it as its step's work", async () => {
    const workflow: Handler = async (_, { step }) => {
      await step.run("charge", () => sleep(20), {
        undo: () => sleep(1000).then(() => Promise.reject(new Error("Bank down"))),
        undoAttempts: 1,
      });
      await step.run("ship", () => Promise.reject(new UnrecoverableError("No address")));
    };
    const { see, row, selected } = await setup(workflow, "dead");
    for (const text of [/^undo failed$/, /^Undo failed$/]) await see(text);
    expect(await selected()).toBe("charge");
    expect(await row("charge").locator(".run-work").textContent()).toMatch(/^(\d+ms|1(\.\d)?s)$/);
  });

  it("tells apart long names in a group, a timeout and a rollback, and draws grouped calls as calls", async () => {
    const workflow: Handler = async ({ name }, { step }) => {
      if (name === "pdf") return await sleep(200);
      const render = (at: number) => step.call(`render-customer-invoice-${at}`, { queueName: "q", name: "pdf" });
      await Promise.all([1, 2, 3, 4].map(render));
      await step.wait("approval", { timeout: 200 }).catch(() => {});
      return await step.rollback("rejected");
    };
    const { page, see, row, labels } = await setup(workflow, "completed");
    const group = row("render-customer-invoice-1…4");
    await group.locator(".run-bar.is-child").first().waitFor();
    await group.locator(".run-label").click();
    await eventually(async () => (await labels()).slice(2, 6).sort()).toEqual(["…1", "…2", "…3", "…4"]);
    for (const text of ["timed out after", /^rollback$/]) await see(text);
    // The duration of a workflow's last claim is not that of its run.
    expect(await page.locator(".node[aria-current=true] small.clip").textContent()).toBe("q ");
  });

  it("offers the known names in its forms, and starts from the last data", async () => {
    const workflow: Handler = async (_, { step }) => {
      await step.wait("first", { for: ["approve", "reject"] });
      return (await step.wait("second", { for: ["approve", "reject"] })).data;
    };
    const { page, see, press, submit, queue, id } = await setup(workflow, "scheduled");
    await press("Send message");
    await see("Nothing is checked");
    expect(await page.getByRole("heading", { name: "Timeline" }).count()).toBe(0);
    await press("approve");
    await submit("Send", { payload: '{"by":"ada"}' });
    await runControls(page).row("second").click();
    await press("Send message");
    await press("approve");
    await see("Copied from an earlier message");
    await submit("Send");
    await eventually(async () => (await queue.getJob(id))?.returnValue).toEqual({ by: "ada" });
    await page.getByRole("link", { name: "q", exact: true }).first().click();
    await press("Add job");
    await see("Copied from an earlier job");
    expect(await page.getByLabel("Name", { exact: true }).last().inputValue()).toBe("order");
    expect(JSON.parse(await page.locator("textarea").inputValue())).toEqual({ plan: "pro" });
  });
});
