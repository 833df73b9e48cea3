/** The replay that collects the undos of a dying job. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { EchoMQError, type Handler, snooze, UnrecoverableError } from "../../../../../src/index.ts";
import { WorkerFixture } from "../../worker/worker-fixture.ts";
import { setToDie } from "../set-to-die.ts";
import { failing, untilAborted } from "../step-functions.ts";
import { awaitPayment, type Code, startOrder, versioned } from "./order-fixture.ts";

/** An order that was charged by `first`, and whose undos `next` has to declare. */
async function collecting(first: Code, next: Code, timeout = 0) {
  const order = await startOrder(first, { attempts: 1, timeout });
  await order.after("10s");
  order.deploy(next);
  await order.collectUndos();
  return order;
}

const rejecting = (error: Error) => () => Promise.reject(error);

describe("a replay that throws before an undo", () => {
  it("fails the clean-up at once with an UnrecoverableError", async () => {
    const replay = vi.fn(rejecting(new UnrecoverableError("no tenant")));
    const order = await collecting(awaitPayment, replay);
    const { cleanUp, lastError } = await order.after("1s");
    expect([cleanUp, lastError]).toEqual([
      "failed",
      expect.stringMatching(/no longer declares its undo \(its replay threw: .*no tenant\)/),
    ]);
    expect(replay).toHaveBeenCalledOnce();
  });

  it.each([
    ["an ordinary error", 4, new Error("no tenant")],
    ["a cancellation", 1, new EchoMQError("cancelled", "no tenant")],
  ])("blocks the job with %s in attempt %i", async (_, runs, error) => {
    const replay = vi.fn(rejecting(error));
    const order = await collecting(awaitPayment, replay);
    let job = await order.after(10);
    for (let turn = 0; turn < 100 && job.blocked === undefined; turn++) job = await order.after(200);
    expect(job.blocked?.message).toContain("no tenant");
    expect(replay).toHaveBeenCalledTimes(runs);
  });

  it("can snooze even in its last attempt", async () => {
    const replay = vi.fn(awaitPayment);
    for (let count = 0; count < 3; count++) replay.mockRejectedValueOnce(new Error("no database"));
    const order = await collecting(awaitPayment, replay.mockRejectedValueOnce(snooze("1s")));
    expect([(await order.after("1m")).cleanUp, order.done]).toEqual(["done", ["refund"]]);
  });

  it("blocks the job until it gets further", async () => {
    const order = await collecting(versioned(awaitPayment), versioned(failing("no tenant")));
    expect((await order.after("20s")).blocked?.message).toContain("no tenant");
    order.deploy(versioned(awaitPayment));
    expect([await order.after("1m"), order.done]).toMatchObject([{ cleanUp: "done", blocked: undefined }, ["refund"]]);
  });
});

it("a replay that returns before an undo blocks the job at once", async () => {
  const order = await collecting(awaitPayment, () => "skipped");
  expect(await order.after(10)).toMatchObject({ cleanUp: "running", blocked: { expected: "charge" } });
});

describe("a replay that pauses before an undo", () => {
  const pausing = (ms: number) => versioned((tools) => tools.pause(ms).then(() => awaitPayment(tools)));

  it("may use nearly all of the job's timeout", async () => {
    const order = await collecting(pausing(0), pausing(4900), 5000);
    expect([(await order.after("5s")).cleanUp, order.done]).toEqual(["done", ["refund"]]);
  });

  it("fails after that timeout, and is tried again", async () => {
    const order = await collecting(pausing(0), vi.fn(pausing(0)).mockImplementationOnce(pausing(5500)), 5000);
    expect([(await order.after("10s")).cleanUp, order.done]).toEqual(["done", ["refund"]]);
    expect(order.errors[0]).toMatchObject({ code: "job_timeout", details: { timeoutMs: 5000 } });
    expect(order.errors[0]?.message).toContain("did not reach the steps that it must undo");
  });

  it("has its signal aborted at the timeout, also in the run that blocks the job", async () => {
    const signals: AbortSignal[] = [];
    const hanging = versioned(({ context }) => {
      signals.push(context.signal);
      return untilAborted(context);
    });
    const order = await collecting(pausing(0), hanging, 5000);
    await order.after(4900);
    expect(signals).toMatchObject([{ aborted: false }]);
    await order.after(200);
    expect(signals[0]?.reason).toMatchObject({ code: "job_timeout", details: { timeoutMs: 5000 } });
    // Three more attempts, each after a second of backoff.
    expect((await order.after("18s")).blocked).toBeDefined();
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true, true]);
    order.deploy(pausing(0));
    expect([(await order.after("2m")).cleanUp, order.done]).toEqual(["done", ["refund"]]);
  });

  it("uses no attempt if it has waited for the server", async () => {
    const saving = versioned(async (tools) => {
      await tools.pause(100);
      await tools.context.children.results();
      await awaitPayment(tools);
    });
    const order = await collecting(saving, saving, 5000);
    await order.after(50);
    order.world.faults.outage("7s");
    expect([(await order.after("1m")).cleanUp, order.done]).toEqual(["done", ["refund"]]);
    expect(order.errors).toMatchObject([{ code: "cancelled" }]);
  });
});

it("an undo can use the handler's signal although the replay times out after declaring it", async () => {
  const pausing =
    (ms: number): Code =>
    async ({ step, pause, effect, context: { signal } }) => {
      await step.run("charge", () => {}, { undo: () => effect(signal.aborted ? "aborted" : "refund")() });
      await pause(ms);
      await step.run("invoice", () => {});
      await step.wait("paid");
    };
  const order = await collecting(versioned(pausing(0)), versioned(pausing(8000)), 5000);
  expect([(await order.after("10s")).cleanUp, order.done]).toEqual(["done", ["refund"]]);
});

it("a replay that waits at an unknown step is blocked after a second", async () => {
  const order = await collecting(
    versioned(awaitPayment),
    versioned(({ step }) => step.wait("review")),
  );
  expect((await order.after(900)).blocked).toBeUndefined();
  expect((await order.after(200)).blocked).toMatchObject({ expected: "charge", called: "review" });
});

it.each<[string, Code]>([
  ["has removed a later step", ({ charge }) => charge()],
  ["throws after the last undo", ({ charge }) => charge().then(failing("bug"))],
  ["hangs after the last undo", ({ charge, pause }) => charge().then(() => pause(500))],
])("the undos run at once although new code %s", async (_, next) => {
  const order = await collecting(versioned(awaitPayment), versioned(next));
  expect([(await order.after(10)).cleanUp, order.done]).toEqual(["done", ["refund"]]);
});

it("an undo sees the results of later steps, although the replay is slow to reach them", async () => {
  const code: Code = async ({ step, pause, effect }) => {
    let invoice = "no invoice";
    await step.run("charge", () => {}, { undo: () => effect(`refund ${invoice}`)() });
    await pause(3000);
    invoice = await step.run("invoice", () => "invoice 7");
    await step.wait("paid");
  };
  const order = await collecting(code, code);
  await order.after("4s");
  expect(order.done).toEqual(["refund invoice 7"]);
});

describe("a parallel branch", () => {
  const chargeAfter =
    (ms: number): Code =>
    ({ step, pause, charge }) =>
      Promise.all([step.wait("paid"), ms === 0 ? charge() : pause(ms).then(charge)]);

  it.each([
    ["was slow in the first run too", chargeAfter(5000), chargeAfter(5000)],
    ["has become slow", versioned(chargeAfter(0)), versioned(chargeAfter(5000))],
    ["takes less than a second", chargeAfter(0), chargeAfter(900)],
  ])("is waited for if it %s", async (_, first, next) => {
    const order = await collecting(first, next);
    expect([(await order.after("6s")).cleanUp, order.done]).toEqual(["done", ["refund"]]);
  });
});

describe("after its workers have crashed", () => {
  /** Runs an order whose code after the charge ends its worker while `crashes` says so. Returns what the undo saw. */
  async function refundsAfter(crashes: (run: number) => boolean) {
    const world = new WorkerFixture();
    onTestFinished(() => world.closeAll());
    const refunds: object[] = [];
    let runs = 0;
    function start(): void {
      const engine = world.otherEngine();
      const order: Handler = async (_job, { step }) => {
        let variable = "unset";
        variable = await step.run("charge", () => "pay-1", {
          undo: ({ result }) => refunds.push({ result, variable }),
        });
        if (!crashes(++runs)) return;
        engine.setState("closed");
        start();
        await new Promise(() => {});
      };
      world.workerOn(engine, { order }, { lease: 500, crashLimit: 2, ...setToDie("order") });
    }
    start();
    await world.add({ name: "order" });
    await world.advance(60_000);
    return refunds;
  }

  it("the first replay delivers every result", async () => {
    expect(await refundsAfter((run) => run <= 2)).toEqual([{ result: "pay-1", variable: "pay-1" }]);
  });

  it("the next stops before the code that crashes", async () => {
    expect(await refundsAfter(() => true)).toEqual([{ result: "pay-1", variable: "unset" }]);
  });
});
