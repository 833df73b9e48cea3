import { statSync } from "node:fs";
import { connect, EventStream, FlowProducer, type Handler, Queue, Worker } from "echomq";
import { createDashboard, type DashboardOptions } from "echomq/dashboard";
import { describe, expect, it, onTestFinished } from "vitest";
import { bytesOf } from "../../../../src/protocol/bytes.ts";
import { startServer } from "../../../support/server/start-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { behindProxy, controls, expectAccessible, runControls, serve, useBrowser } from "./site.ts";

const HOSTILE = `"><img src=x onerror=alert(1)></script>`;
const NAME = `é/../%2F%20?a=b&#${HOSTILE}`;
const BASE = bytesOf(`emq:{${NAME}}:`);

const eventually = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 30_000 });

describe.skipIf(whyNoChromium()).each(["Valkey behind a proxy", "embedded"])(
  withReason("the dashboard (%s)", whyNoChromium()),
  (kind) => {
    const newPage = useBrowser();

    async function setup(options: Partial<DashboardOptions> = {}) {
      const server = kind === "embedded" ? undefined : await startServer();
      const lease = connect(server?.url ?? `memory:${crypto.randomUUID()}`);
      const connection = lease.engine;
      onTestFinished(async () => {
        await lease.release();
        await server?.stop();
      });
      function own<Thing extends { close(): Promise<unknown> }>(thing: Thing) {
        onTestFinished(async () => void (await thing.close()));
        return thing;
      }
      const queue = own(new Queue(NAME, { connection }));
      await (await queue.add("register", {})).remove();
      const direct = await serve(
        own(createDashboard({ connection, authorize: () => ({ user: "operator" }), onAction() {}, ...options })).node,
      );
      const url = server ? await behindProxy(direct) : `${direct}/`;
      const page = await newPage();
      const open = (view: string, params = {}) =>
        page.goto(`${url}#/${view}?${new URLSearchParams({ queue: NAME, ...params }).toString()}`);
      const count = async (state: "dead" | "pending" | "scheduled") => (await queue.getOverview()).counts[state];
      async function fail(messages: string[]) {
        const jobs = await queue.addBulk(
          messages.map((message) => ({ name: HOSTILE, data: { message }, opts: { lane: HOSTILE } })),
        );
        const worker = new Worker<Record<string, { message: string }>>(
          NAME,
          async (job, { log }) => {
            await log(`logged ${HOSTILE}`);
            throw new Error(job.data.message, { cause: new Error(`root ${HOSTILE}`) });
          },
          { connection, attempts: 1, concurrency: 20 },
        ).on("failed", () => {});
        await eventually(() => count("dead")).toBe(messages.length);
        await worker.close();
        return jobs.map(({ id }) => id);
      }
      return { ...controls(page), ...runControls(page), page, open, queue, connection, own, count, fail, server };
    }

    it("shows a scheduler's last job and skips, and the attempts of steps apart from those of jobs", async () => {
      const { page, open, see, queue, connection, own, count } = await setup();
      const scheduler = await queue.upsertJobScheduler("nightly", { every: "365d" });
      await scheduler.skipNext();
      await scheduler.runNow();
      const handler: Handler = async (_, { step }) => {
        await step.version(1);
        await step.run("read", () => 1);
        await step.run(
          "send",
          () =>
            Promise.reject(
              new Error("the mail server has refused the message because the recipient's mailbox is full"),
            ),
          { attempts: 3, backoff: 0 },
        );
      };
      const worker = own(new Worker(NAME, handler, { connection }))
        .on("failed", () => {})
        .on("attempt-failed", () => {});
      await eventually(() => count("dead")).toBe(1);
      await worker.close();
      await open("schedulers");
      await see("mailbox is full");
      await see("it was skipped on request");
      await expectAccessible(page);
      await open("metrics");
      await see(/Failure rate\s*100%/);
      await see(/Step failure rate\s*75%/);
    });

    it("shows a job's output as it is written", async () => {
      const { page, open, see, row, queue, connection, own } = await setup();
      let goOn!: () => void;
      const handler: Handler = (_, { step, output }) =>
        step.run("draft", async () => {
          await output(HOSTILE);
          await new Promise<void>((resolve) => (goOn = resolve));
          await output(" and more");
        });
      own(new Worker(NAME, handler, { connection }));
      await open("job", { id: (await queue.add("ask", {})).id });
      await see(HOSTILE);
      await row("draft").locator(".run-bar.is-work").waitFor();
      if (kind !== "embedded") await expectAccessible(page);
      goOn();
      await see(`${HOSTILE} and more`);
      expect(await page.locator("body img, body script").count()).toBe(0);
    });

    it("links a job's tags to their jobs in all queues", async () => {
      const { page, open, see, queue, connection, own } = await setup();
      const { id } = await queue.add("drip", {}, { tags: [HOSTILE, "user:7"] });
      await own(new Queue("billing", { connection })).add("invoice", {}, { tags: [HOSTILE], delay: "1h" });
      await open("job", { id });
      await page.getByRole("link", { name: HOSTILE, exact: true }).click();
      await see("Open jobs");
      expect(await page.getByLabel("Tag", { exact: true }).inputValue()).toBe(HOSTILE);
      await page.getByRole("row", { name: /invoice/ }).waitFor();
      expect(await page.locator("body img, body script").count()).toBe(0);
    });

    it("shows hostile text as text in every view, accessibly", async () => {
      const { page, open, see, press, queue, connection, own, fail } = await setup();
      const [id] = await fail([HOSTILE]);
      const node = { name: HOSTILE, queueName: NAME, data: {} };
      await own(new FlowProducer({ connection })).add({ ...node, children: [{ ...node, queueName: "other" }, node] });
      await queue.upsertJobScheduler(HOSTILE, { pattern: "0 9 1 1 *" });
      await queue.lane(HOSTILE).limit(2);
      await own(new EventStream(NAME, "ledger", { connection })).append({ a: "1" });
      await connection.command(["XGROUP", "CREATE", `${BASE}stream:ledger`, HOSTILE, "0"]);
      own(new Worker("idle", async () => {}, { connection }));
      const all = { queue: "" };
      for (const [view, params, text] of [
        ["overview", all, "Needs attention"],
        ["jobs", { state: "dead" }, `Error: ${HOSTILE}`],
        ["jobs", { ...all, state: "dead" }, `Error: ${HOSTILE}`],
        ["job", { id }, `logged ${HOSTILE}`],
        ["failures", all, "Retry group"],
        ["metrics", {}, "100%"],
        ["lanes", {}, "Pause lane"],
        ["flows", all, "0 of 3 jobs completed"],
        ["schedulers", all, "0 9 1 1 *"],
        ["workers", all, "Pause worker"],
        ["streams", all, "1 behind"],
        ["activity", all, "No changes yet"],
        ["doctor", {}, "Run check"],
      ] as const) {
        await open(view, params);
        await see(text);
        expect(await page.locator("body img, body script").count()).toBe(0);
        if (kind !== "embedded") await expectAccessible(page);
      }
      await press("Add job");
      await expectAccessible(page);
    });

    it("keeps the direction of its own text beside job text, and edits the exact payload", async () => {
      const { page, open, see, press, fail } = await setup();
      const [id] = await fail(["bad \u202Efile", "שלום"]);
      for (const [view, params] of [
        ["jobs", { state: "dead" }],
        ["failures", {}],
        ["job", { id }],
      ] as const) {
        await open(view, params);
        await see("bad \\u202efile");
        if (view === "jobs") await page.locator("bdi:visible", { hasText: "שלום" }).first().waitFor();
        expect(await page.locator("body").textContent()).not.toContain("\u202E");
      }
      await press("Edit and retry");
      expect(JSON.parse(await page.locator("textarea").inputValue())).toEqual({ message: "bad \u202Efile" });
    });

    it("adds, explains, promotes, edits, retries and removes a job", async () => {
      const { page, open, see, press, submit, queue, count, fail } = await setup();
      const [id, other] = await fail(["first", "second"]);
      await open("jobs");
      await press("Add job");
      await see("Nothing is checked");
      await submit("Add job", { name: "big", payload: '{"n": "12345678901234567891"}', delay: "1h" });
      for (const text of ["12345678901234567891", "Why this job is not running", "delayed until"]) await see(text);
      await press("Run now");
      await eventually(() => count("pending")).toBe(1);
      await press("Remove");
      await submit("Remove job");
      for (const text of ["This job is not stored", "No completed jobs are stored"]) await see(text);
      await open("job", { id });
      await see(`root ${HOSTILE}`);
      await press("Edit and retry");
      await see("Nothing is checked");
      await page.locator("textarea").fill("{oops");
      await press("Save and retry");
      await see("not valid JSON");
      await page.locator("textarea").fill("[ 9007199254740993 ]");
      await press("Save and retry");
      await see("write it as a string");
      await submit("Save and retry", { payload: "[ 1.0 ]" });
      expect(new TextDecoder().decode((await queue.getJob(id!))!.payload)).toBe("[1.0]");
      await see("Run 1 failed");
      await open("job", { id: other });
      await press("Retry");
      await eventually(() => count("pending")).toBe(2);
      await open("activity", { queue: "" });
      for (const text of ["Edit job", "The payload was not accepted.", "operator"]) await see(text);
    });

    it("searches, and changes exactly the confirmed jobs in bulk", async () => {
      const { page, open, see, press, submit, queue, count, fail } = await setup();
      await fail([...Array.from({ length: 230 }, (_, at) => `Order ${at + 400} timed out`), "needle", "other"]);
      await open("jobs", { state: "dead" });
      await page.getByText("Next page").click();
      await see("First page");
      await page.keyboard.press("/");
      await page.keyboard.type("needle\n");
      await see("Remove all matching");
      await page.reload();
      await press("Remove all matching");
      await submit("Remove 1 job");
      await see("No matching jobs");
      await open("failures");
      await press("Retry group");
      await submit("Retry 230 jobs");
      expect([await count("dead"), await count("pending")]).toEqual([1, 230]);
      await page.getByText("timed out").waitFor({ state: "detached" });
      await press("Remove");
      await submit("Remove 1 job");
      await see("No failed jobs");
      const delayed = await queue.addBulk([1, 2, 3].map((data) => ({ name: "later", data, opts: { delay: "1h" } })));
      await open("jobs", { state: "scheduled" });
      await page.getByLabel(`Select ${delayed[1]!.id}`).check();
      await press("Promote 1 selected");
      await submit("Promote 1 job");
      expect(await delayed[1]!.getState()).toBe("pending");
      await press("Remove all");
      await see("Remove 2 jobs?");
      const late = await queue.add("unconfirmed", {}, { delay: "10m" });
      await submit("Remove 2 jobs");
      expect((await queue.listIds("scheduled")).ids).toEqual([late.id]);
    });

    it("leads from the overview to retrying jobs, retries them now, and follows their lane", async () => {
      const { page, open, see, press, submit, queue, connection, own, count } = await setup();
      let isDown = true;
      const send = () => {
        if (isDown) throw new Error(`down ${HOSTILE}`);
      };
      const options = { connection, attempts: 9, backoff: "1h" } as const;
      own(new Worker(NAME, (job, { step }) => (job.name === "mail" ? send() : step.run(HOSTILE, send)), options));
      await queue.addBulk(["mail", "flow"].map((name) => ({ name, data: {}, opts: { lane: "acme" } })));
      await queue.add("later", {}, { delay: "1h" });
      await eventually(() => queue.getRetryingCount()).toBe(2);
      const rows = () => page.locator("[data-row] strong").allTextContents();
      await open("jobs", { queue: "" });
      await page.getByRole("searchbox", { name: "Lane" }).fill("acme");
      await page.keyboard.press("Enter");
      await press("Retrying");
      await press("Dead");
      await eventually(async () => (await rows()).sort()).toEqual(["flow", "mail"]);
      await expectAccessible(page);
      await open("overview", { queue: "" });
      await page.locator(".stats a", { hasText: "Retrying" }).click();
      await see(`Error: down ${HOSTILE}`.slice(0, 20));
      await expectAccessible(page);
      isDown = false;
      await press("Retry now");
      await submit("Retry 2 jobs");
      await see("No job or step waits for a retry.");
      await eventually(() => count("scheduled")).toBe(1);
    });

    it("edits limits, lanes and schedulers, and repairs the queue", async () => {
      const { page, open, see, press, submit, queue, connection, count } = await setup();
      await queue.add("a", {}, { lane: HOSTILE });
      await open("lanes");
      await see("As the definition, job or worker sets");
      await press("Edit");
      await submit("Save", { concurrency: "3", weight: "2", max: "5", duration: "90s" });
      await see("5 per 90s");
      await press("Pause lane");
      await eventually(() => queue.lane(HOSTILE).counts()).toMatchObject({ limit: 3, weight: 2, isPaused: true });
      await press("Resume lane");
      await eventually(() => queue.lane(HOSTILE).counts()).toMatchObject({ isPaused: false });
      await press("Edit limits");
      await submit("Save", { concurrency: "7" });
      await press("Edit defaults");
      await submit("Save", { concurrency: "4", maxWaiting: "1" });
      await see("full");
      await press("Oldest");
      await press("Edit");
      await page.locator("[name=maxWaitingExempt]").check();
      await submit("Save");
      expect((await queue.lane(HOSTILE).status()).own).toMatchObject({ limit: 3, maxWaiting: false });
      await press("Add a limit");
      await submit("Save", { name: "sms", max: "9" });
      expect(await queue.limits()).toMatchObject({ concurrency: 7, names: { sms: { max: 9 } } });
      for (const isPaused of [true, false]) {
        await press(isPaused ? "Pause queue" : "Resume queue");
        await eventually(() => queue.isPaused()).toBe(isPaused);
      }
      const [, second] = await (await queue.upsertJobScheduler("yearly", { pattern: "0 9 1 1 *" })).preview(2);
      await open("schedulers");
      await press("Pause scheduler");
      await see("Paused");
      await press("Resume scheduler");
      await page.getByRole("button", { name: "Pause scheduler" }).waitFor();
      await press("Run now");
      await eventually(() => count("pending")).toBe(2);
      await press("Skip");
      await submit("Skip run");
      expect((await queue.getJobScheduler("yearly"))!.nextAt).toEqual(second);
      await press("Remove");
      await submit("Remove scheduler");
      await page.mouse.move(0, 0);
      await see("No schedulers");
      await connection.command(["DEL", `${BASE}pending`]);
      await open("doctor");
      await press("Run check");
      await press("Repair");
      await submit("Repair");
      await see("No problems");
      expect(await count("pending")).toBe(2);
    });

    it("keeps completed jobs, cancels a running job and pauses its worker", async () => {
      const { page, open, see, press, submit, queue, connection, own } = await setup();
      await open("jobs", { state: "completed" });
      await press("Keep completed jobs");
      await submit("Save");
      let runs = 0;
      own(
        new Worker(
          NAME,
          {
            quick: async () => `result ${++runs}`,
            slow: (_, { signal }) =>
              new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(new Error("stopped")))),
          },
          { connection },
        ).on("failed", () => {}),
      );
      // A page that is read while its job ends gets a refusal until its next poll.
      const quick = await queue.add("quick", {});
      await eventually(() => quick.getState()).toBe("completed");
      await open("job", { id: quick.id });
      await see("result 1");
      await press("Run again");
      await submit("Run again");
      await see("result 2");
      await open("job", { id: (await queue.add("slow", {})).id });
      await press("Cancel job");
      await submit("Cancel job");
      await see("cancelled while it ran");
      await open("workers");
      for (const isPaused of [true, false]) {
        await press(isPaused ? "Pause worker" : "Resume worker");
        await eventually(() => queue.workers()).toMatchObject([{ isPaused }]);
      }
      await queue.addAndWait("quick", {});
      await open("lanes");
      await press("Retention");
      await page.getByLabel("Number of jobs to keep").fill("1");
      await submit("Save and delete 1 job");
      await see("The latest 1 by default");
      expect(await queue.retention()).toMatchObject({ removeOnComplete: 1 });
    });

    it("sorts queues, finds a job without its queue, and leads from a parent to its child", async () => {
      const { page, open, see, connection, own } = await setup();
      const children = [{ name: "child", queueName: "backlog", data: {}, opts: { jobId: "order-7" } }];
      const parent = { name: "parent", queueName: "a", data: {}, children };
      const flow = await own(new FlowProducer({ connection })).add(parent);
      await open("overview", { queue: "" });
      await page.getByRole("link", { name: "Pending", exact: true }).click();
      await eventually(() => page.locator("[data-row]").allTextContents()).toEqual(["backlog", "a", NAME]);
      await page.keyboard.type("gorder-7\n");
      await see("No worker is registered");
      await open("job", { queue: "", id: flow.job.id });
      await see("It waits for 1 child.");
      await page.locator(".notice a", { hasText: "JOB" }).click();
      await see("No worker is registered");
      await open("job", { id: "order-7" });
      await see("No job has this ID");
    });

    it("leads from a dead flow to the child that failed, and hides everything once the sign-in expires", async () => {
      let isSignedIn = true;
      const signIn = () => new Response(null, { status: 302, headers: { Location: "/login" } });
      const { page, open, see, connection, own } = await setup({ authorize: () => isSignedIn || signIn() });
      const flows = own(new FlowProducer({ connection }));
      const { job } = await flows.add({ name: "report", queueName: "a", children: [{ name: "scan", queueName: "b" }] });
      await flows.add({ name: "waits", queueName: "a", children: [{ name: "pdf", queueName: "unserved" }] });
      own(new Worker("b", () => Promise.reject(new Error("blurred")), { connection, attempts: 1 })).on(
        "failed",
        () => {},
      );
      await eventually(() => job.getState()).toBe("dead");
      await open("flows", { queue: "" });
      await see("pdf has no worker");
      await page.getByRole("link", { name: "Dead", exact: true }).click();
      await eventually(() => page.locator("[data-row] strong").allTextContents()).toEqual(["report"]);
      await page.locator("[data-row]").click();
      await page.locator(".notice a", { hasText: "scan" }).click();
      await see("It is dead: Error: blurred");
      isSignedIn = false;
      await see("Your access has ended");
      expect(await page.locator("body").textContent()).not.toContain("blurred");
    });

    it("takes a workflow through its steps, and leaves it out of bulk actions", async () => {
      const { page, open, see, row, press, submit, queue, connection, own, count } = await setup();
      let runs = 0;
      const workflow: Handler = async (_, { step }) => {
        await step.sleep("nap", "1d");
        const { data } = await step.wait(HOSTILE);
        await step.run("ship", () => (runs++ === 0 ? Promise.reject(new Error(`lost ${HOSTILE}`)) : [data, runs]));
      };
      own(new Worker(NAME, workflow, { connection, attempts: 1, removeOnComplete: false })).on("failed", () => {});
      const { id } = await queue.add("order", {});
      await eventually(() => count("scheduled")).toBe(1);
      await open("jobs", { state: "scheduled" });
      for (const text of ['step "nap" sleeps', "Workflows by step"]) await see(text);
      await press("Remove all");
      for (const text of ["This skips 1 suspended workflow", "Remove 0 jobs?"]) await see(text);
      await open("job", { id });
      await press("End sleep");
      await submit("End sleep");
      await row(HOSTILE).click();
      await see("Accepts");
      await press("Send message");
      await see("Nothing is checked");
      await submit("Send", { payload: JSON.stringify(HOSTILE) });
      await row("ship").click();
      await see("Attempt 1 failed");
      await press("Retry from here");
      if (kind !== "embedded") await expectAccessible(page);
      await see("These steps will run again");
      await submit("Retry from step");
      await see(/,\s+2\s+]/);
      expect(await page.locator("body img, body script").count()).toBe(0);
      if (kind !== "embedded") await expectAccessible(page);
    });

    it("forces a workflow to stop, skips it in a bulk retry, and repeats its clean-up", async () => {
      const { page, open, see, press, submit, queue, connection, own, count } = await setup();
      const workflow: Handler = async (_, { step }) => {
        await step.run("charge", () => 1, { undo() {} });
        await step.wait("review");
      };
      own(new Worker(NAME, workflow, { connection })).on("failed", () => {});
      const { id } = await queue.add("order", {});
      await eventually(() => count("scheduled")).toBe(1);
      await open("job", { id });
      await press("Force cancel");
      await submit("Force cancel");
      await see("Clean-up failed");
      await open("jobs", { state: "dead", cleanUp: "failed" });
      await press("Retry all matching");
      for (const text of ["This skips 1 job", "Retry 0 of 1 job?"]) await see(text);
      await press("Close");
      await open("job", { id });
      await press("Retry clean-up");
      for (const text of ["Cleaned up", "undone"]) await see(text);
      if (kind !== "embedded") await expectAccessible(page);
    });

    it("separates waiting and blocked workflows from delayed jobs", async () => {
      const { page, open, see, queue, connection, own, count } = await setup();
      let name = "review";
      own(new Worker(NAME, (_, { step }) => step.version(1).then(() => step.wait(name)), { connection }));
      await queue.add("later", {}, { delay: "3d" });
      for (const jobId of ["order-1", "order-2"]) await queue.add("order", {}, { jobId });
      await eventually(() => count("scheduled")).toBe(3);
      name = HOSTILE;
      await queue.send("order-2", "review");
      await eventually(() => queue.getBlockedCount()).toBe(1);
      await open("jobs", { state: "scheduled" });
      for (const [tab, text] of [
        ["Delayed", "in 3d"],
        ["Awaiting a message", "order-1"],
        ["Blocked", "order-2"],
      ] as const) {
        await page.locator(".wait-tabs").getByText(tab).click();
        await eventually(() => page.locator("tr:has([data-row])").allTextContents()).toEqual([
          expect.stringContaining(text),
        ]);
      }
      if (kind !== "embedded") await expectAccessible(page);
      await page.locator("[data-row]").click();
      for (const text of ["Expected review", `Called ${HOSTILE}`, "Not called by this code"]) await see(text);
    });

    it("names the pause that holds a called job, and warns when an action does not hold work", async () => {
      const { page, open, see, press, queue, connection, own } = await setup();
      await own(new Queue("refunds", { connection })).lane(HOSTILE).pause();
      const refund = { queueName: "refunds", name: "pay", opts: { lane: HOSTILE } };
      own(new Worker(NAME, (_, { step }) => step.call("refund", refund), { connection }));
      const { id } = await queue.add("ticket", {}, { lane: "acme" });
      await open("job", { id });
      await see(`the lane ${JSON.stringify(HOSTILE)} of the queue "refunds" is paused`);
      await expectAccessible(page);
      await open("lanes", { lane: "@ticket" });
      await press("Pause lane");
      await see('Warning: this will not hold or limit "ticket" jobs that have a lane');
      await press("Resume lane");
      await see("The lane was resumed.");
      await queue.lane("acme").pause();
      await press("Pause queue");
      await press("Resume queue");
      await see("Warning: still paused: 1 lane");
    });

    it("previews and downloads a 16 MiB payload", async () => {
      const { page, open, see, press, queue } = await setup();
      await open("job", { id: (await queue.add("large", "x".repeat(2 ** 24 - 2), { sizeLimit: 2 ** 24 })).id });
      await press("Show preview");
      await see("truncated");
      expect((await page.content()).length).toBeLessThan(100_000);
      const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("Download").click()]);
      expect(statSync(await download.path()).size).toBe(2 ** 24);
    });

    it("works by keyboard for a restricted viewer, remembers the theme and reports an outage", async () => {
      const { page, open, see, press, queue, server } = await setup({ readOnly: true, redact: ["card"] });
      await queue.add("charge", { card: "secret" });
      await open("overview", { queue: "" });
      await press("Use the dark theme");
      await page.reload();
      await see("Read-only");
      expect(await page.getAttribute("html", "data-theme")).toBe("dark");
      await page.keyboard.type("gimg\n");
      await see("charge");
      await page.keyboard.type("j\n");
      await see('"card": "[redacted]"');
      expect(await page.locator("main button").count()).toBe(0);
      await (server ? server.kill() : page.context().setOffline(true));
      for (const text of ["Disconnected", "Showing the last known data"]) await see(text);
      await (server ? server.restart() : page.context().setOffline(false));
      await see(/^Live$/);
    });
  },
);
