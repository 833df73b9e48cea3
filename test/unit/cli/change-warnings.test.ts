/** Commands that succeed without the effect that they report. Each test compares the warning with what then runs. */

import { describe, expect, it, onTestFinished } from "vitest";
import { type Handler, Limiter } from "../../../src/index.ts";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { failCalls } from "../../support/fail-calls.ts";
import { hang, problemFixture } from "../features/health/problem-fixture.ts";

const PAGE = "docs/guide/repairing-workflows.md#holding-work";

function setup() {
  const base = problemFixture();
  const { world, queue, advance } = base;
  const limiter = new Limiter("bank", { connection: world.connection, rate: { max: 1, duration: "1h" } });
  onTestFinished(() => limiter.close());
  const ledger: string[] = [];
  const pay = () => void ledger.push("paid");
  const bank = { isDown: true };
  const payOrFail = () => (bank.isDown ? Promise.reject(new Error("down")) : pay());
  const handlers: Record<string, Handler> = {
    refund: pay,
    hang,
    permit: (_, context) => limiter.run(context, pay),
    sleep: (_, { step }) => step.sleep("cool-off", "1h").then(pay),
    backoff: (_, { step }) => step.run("pay", payOrFail, { attempts: 2, backoff: "1h" }),
    blocked: (_, { step }) => step.run("pay", payOrFail),
    approval: (_, { step }) => step.wait("approve").then(pay),
    approvalOrSleep: (_, { step }) =>
      step.race("first", { sent: () => step.wait("approve"), late: () => step.sleep("late", "1h") }).then(pay),
    call: (_, { step }) => step.call("check", { queueName: "checks", name: "check" }).then(pay),
    limitedStep: (_, context) => context.step.run("pay", () => limiter.run(context, pay)),
    undo: (_, { step }) => step.run("charge", () => {}, { undo: pay }).then(() => step.wait("approve")),
  };
  return {
    ...base,
    ledger,
    bank,
    holdLimiter: () => limiter.pauseFor("1h"),
    start: () =>
      base.start(handlers, { attempts: 1, concurrency: 9, workflows: { blocked: { ifExhausted: "block" } } }),
    async add(this: void, name: string, options = {}) {
      const { id } = await queue.add(name, {}, options);
      await advance("1s");
      return id;
    },
    /** Runs a command on the queue, and returns its warnings. */
    async warningsOf(this: void, command: string, ...args: string[]) {
      const { code, out, err } = await base.cli(command, "work", ...args, "--json");
      expect({ code, json: JSON.parse(out) }).toMatchObject({ code: 0, json: { queue: "work" } });
      return err;
    },
  };
}

describe("delay", () => {
  it.each([
    ["sleep", undefined],
    ["backoff", undefined],
    ["permit", undefined],
    ["approval", 'step "approve" waits for a message'],
    ["approvalOrSleep", 'step "approve" waits for a message'],
    ["call", 'step "check" waits for a child job'],
    ["limitedStep", 'step "pay" waits for a permit'],
    ["blocked", "it is blocked"],
  ])("warns only if it does not hold the job: %s", async (name, reason) => {
    const { world, queue, ledger, bank, start, add, advance, holdLimiter, warningsOf } = setup();
    await holdLimiter();
    start();
    const id = await add(name);
    const warnings = await warningsOf("delay", id, "1d");
    bank.isDown = false;
    if (name.startsWith("approval")) await queue.send(id, "approve");
    if (name === "call") world.worker("checks", () => {}, { heartbeatInterval: "30s", lease: "5m" });
    await advance("2h");
    expect({ ledger, warnings }).toEqual(
      reason === undefined
        ? { ledger: [], warnings: "" }
        : {
            ledger: ["paid"],
            warnings: expect.stringMatching(`^warning: this will not hold the job: ${reason}.*${PAGE}\n$`),
          },
    );
  });
});

describe("promote", () => {
  it.each([
    ["sleep", undefined],
    ["backoff", undefined],
    ["blocked", undefined],
    ["approvalOrSleep", undefined],
    ["approval", 'step "approve" waits for a message'],
    ["call", 'step "check" waits for a child job'],
    ["limitedStep", 'step "pay" waits for a permit'],
    ["permit", "it needs a permit"],
  ])("warns only if the job goes on waiting: %s", async (name, reason) => {
    const { ledger, bank, start, add, advance, holdLimiter, warningsOf } = setup();
    await holdLimiter();
    start();
    const id = await add(name);
    bank.isDown = false;
    const warnings = await warningsOf("promote", id);
    await advance("1m");
    expect({ ledger, warnings }).toEqual(
      reason === undefined
        ? { ledger: ["paid"], warnings: "" }
        : { ledger: [], warnings: `warning: this does not end the job's wait: ${reason}\n` },
    );
  });

  it("warns that a job still follows the one with its deduplication ID", async () => {
    const { queue, start, add, warningsOf } = setup();
    start();
    const options = { deduplication: { id: "d", keepLastIfActive: true } };
    await add("hang", options);
    const id = await add("refund", options);
    expect(await warningsOf("promote", id)).toContain("it runs after an earlier job");
    expect(await queue.getState(id)).toBe("scheduled");
  });
});

describe.each([
  ['the queue "work"', []],
  ['the lane "t4" of the queue "work"', ["--lane", "t4"]],
])("while %s is paused", (pause, flags) => {
  it.each([
    ["sleep", (id: string) => ["promote", id]],
    ["undo", (id: string) => ["cancel", id]],
    ["undo", () => ["search", "--lane", "t4", "--cancel", "--yes"]],
  ])("a change that needs a worker says so (%s, %#)", async (name, argumentsOf) => {
    const { ledger, start, add, advance, warningsOf } = setup();
    start();
    const id = await add(name, { lane: "t4" });
    await warningsOf("pause", ...flags);
    const [command = "", ...args] = argumentsOf(id);
    expect(await warningsOf(command, ...args)).toContain(`warning: still paused: ${pause}.`);
    await advance("1m");
    expect(ledger).toEqual([]);
    await warningsOf("resume", ...flags);
    await advance("1m");
    expect(ledger).toEqual(["paid"]);
  });

  it("a retried clean-up does not refund yet", async () => {
    const { queue, ledger, start, add, advance, warningsOf } = setup();
    start();
    const id = await add("undo", { lane: "t4" });
    await queue.cancel(id, "stuck", { force: true });
    await warningsOf("pause", ...flags);
    expect(await warningsOf("retry", id, "--clean-up")).toContain(`warning: still paused: ${pause}.`);
    await advance("1m");
    expect(ledger).toEqual([]);
  });

  it("a step that is completed by hand does not let its workflow go on", async () => {
    const { queue, start, add, advance, warningsOf } = setup();
    start();
    const id = await add("blocked", { lane: "t4" });
    await warningsOf("pause", ...flags);
    expect(await warningsOf("complete-step", id, "pay")).toContain(`warning: still paused: ${pause}.`);
    await advance("1m");
    expect(await queue.getState(id)).toBe("pending");
  });

  it("a cancellation that removes jobs does not warn", async () => {
    const { add, warningsOf } = setup();
    const [id] = [await add("refund", { lane: "t4" }), await add("refund", { lane: "t4" })];
    await warningsOf("pause", ...flags);
    expect(await warningsOf("cancel", id)).toBe("");
    expect(await warningsOf("search", "pending", "--cancel", "--yes")).toBe("");
  });
});

describe("pause", () => {
  it.each([
    [[], "5 jobs"],
    [["--lane", "a"], "2 jobs"],
    [["--lane", "a", "--lane", "b"], "3 jobs"],
    [["--lane", "@hang"], "1 job"],
  ])("counts the active jobs that %j covers", async (flags, count) => {
    const { start, add, warningsOf } = setup();
    start();
    for (const lane of ["a", "a", "b", "c", undefined]) await add("hang", { lane });
    expect(await warningsOf("pause", ...flags)).toMatch(
      new RegExp(`^warning: still active: ${count}\\..*workflow`, "m"),
    );
  });

  it("counts a job in the lane of its name once", async () => {
    const { queue, start, add, warningsOf } = setup();
    await queue.lane("@hang").limit(5);
    start();
    await add("hang");
    expect(await warningsOf("pause", "--lane", "@hang")).toMatch(/^warning: still active: 1 job\./);
  });

  it("succeeds in silence if its user may not read the queue", async () => {
    const { world, queue, start, add, warningsOf } = setup();
    start();
    await add("hang", { lane: "a" });
    const error = new EchoMQError("permission", "NOPERM");
    failCalls(world.connection, "command", { error, only: ([command]) => command === "HMGET" });
    expect(await warningsOf("pause", "--lane", "@hang")).toBe("");
    expect(await queue.lane("@hang").counts()).toMatchObject({ isPaused: true });
  });
});

describe("resume", () => {
  it("names each pause that remains, until the job runs", async () => {
    const { queue, ledger, start, add, advance, warningsOf } = setup();
    const worker = start();
    await advance("1s");
    await warningsOf("workers", "--pause", worker.id);
    for (const target of [queue, ...["a", "b", "c"].map((lane) => queue.lane(lane))]) await target.pause();
    await add("refund", { lane: "a" });
    const remaining = async (...args: [string, ...string[]]) =>
      (await warningsOf(...args)).match(/(?<=still paused: )[^.]*/g);
    expect(await remaining("resume", "--lane", "c")).toEqual(['the queue "work"', "1 worker"]);
    expect(await remaining("workers", "--resume", worker.id)).toEqual(['the queue "work"']);
    expect(await remaining("resume")).toEqual(["2 lanes"]);
    await advance("1m");
    expect(ledger).toEqual([]);
    expect(await warningsOf("resume", "--lane", "a")).toBe("");
    await advance("1m");
    expect(ledger).toEqual(["paid"]);
  });
});

describe("a setting for a job name", () => {
  const SETTINGS = ["pause --lane @refund", "limit @refund 1", "weight @refund 2", "order @refund on"].map(
    (line) => line.split(" ") as [string, ...string[]],
  );

  it.each(SETTINGS.flatMap((args) => ["acme", "@ada"].map((lane) => ({ args, lane }))))(
    "misses the jobs in the lane $lane: $args",
    async ({ args, lane }) => {
      const { ledger, start, add, advance, warningsOf } = setup();
      for (let count = 0; count < 3; count++) await add("refund", { lane });
      expect(await warningsOf(...args)).toMatch(
        new RegExp(
          `^warning: this will not hold or limit "refund" jobs that have a lane, such as "${lane}".*${PAGE}\n$`,
        ),
      );
      start();
      await advance("1s");
      expect(ledger).toHaveLength(3);
    },
  );

  it.each([
    ["--job-name", "refund"],
    ["--lane", "@refund"],
  ])("counts the jobs in a lane against a rate, and does not warn: %s %s", async (...flag) => {
    const { ledger, start, add, advance, warningsOf } = setup();
    for (let count = 0; count < 3; count++) await add("refund", { lane: "acme" });
    expect(await warningsOf("limits", ...flag, "--rate", "1/1h")).toBe("");
    start();
    await advance("1s");
    expect(ledger).toHaveLength(1);
  });

  it.each(SETTINGS.map((args) => ({ args })))(
    "does not warn if only other jobs have a lane: $args",
    async ({ args }) => {
      const { add, warningsOf } = setup();
      await add("refund");
      await add("sleep", { lane: "acme" });
      expect(await warningsOf(...args)).toBe("");
      await add("refund");
      expect(await warningsOf(...args)).toBe("");
    },
  );

  it.each(["limits --job-name refund --rate none", "limit @refund none", "order @refund off"])(
    "is removed without a warning: %s",
    async (line) => {
      const { add, warningsOf } = setup();
      await add("refund", { lane: "acme" });
      expect(await warningsOf(...(line.split(" ") as [string]))).toBe("");
    },
  );

  it("cannot cap the backlog of that name", async () => {
    const { queue, add, warningsOf } = setup();
    await add("refund");
    expect(await warningsOf("limits", "--lane", "@refund", "--max-waiting", "1")).toContain("this cap rejects only");
    await add("refund");
    await add("refund");
    expect((await queue.getOverview()).counts.pending).toBe(3);
  });
});

it("removing a lane's limit says that the default remains", async () => {
  const { queue, add, warningsOf } = setup();
  await add("refund", { lane: "acme" });
  await queue.setLimits({ lanes: { concurrency: 2 } });
  expect(await warningsOf("limit", "acme", "none")).toContain("the lane still has a limit of 2");
  expect(await warningsOf("weight", "acme", "none")).toBe("");
  expect(await warningsOf("limit", "acme", "unlimited")).toBe("");
});
