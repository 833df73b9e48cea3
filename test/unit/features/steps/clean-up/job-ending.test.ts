/** What a job waits for once its handler has ended, and whether it is then retried, blocked or undone. */

import { describe, expect, it, vi } from "vitest";
import { EchoMQError, Limiter, UnrecoverableError } from "../../../../../src/index.ts";
import { always, failing } from "../step-functions.ts";
import { asUndoneEarlier } from "../undone-earlier.ts";
import { awaitPayment, type Code, startOrder, type Tools, versioned } from "./order-fixture.ts";

const ONCE = { attempts: 1 };

describe("a handler that returns", () => {
  it("waits for a shield that it has not awaited", async () => {
    const order = await startOrder(({ step, pause, effect }) => {
      void step.shield((own) => pause(1000).then(() => own.run("audit", effect("audit"))));
    });
    expect([(await order.after("2s")).state, order.done]).toEqual(["completed", ["audit"]]);
  });

  it("does not wait for the fallback of a branch that has lost", async () => {
    const order = await startOrder(({ step, pause }) =>
      Promise.race([
        step.run("air", failing("full"), ONCE).catch(() => step.run("sea", () => pause(3000))),
        step.run("road", () => pause(100)),
      ]),
    );
    expect((await order.after("1s")).state).toBe("completed");
  });

  it("after a cancellation waits for the clean-up of a parallel branch", async () => {
    const order = await startOrder(({ step, effect }) =>
      Promise.race([
        step
          .wait("packed")
          .catch(() => step.shield(() => step.sleep("settle", "1m").then(() => step.run("unpack", effect("unpack"))))),
        step.wait("paid").catch(() => {}),
      ]),
    );
    await order.cancel();
    expect([(await order.after("2m")).state, order.done]).toEqual(["dead", ["unpack"]]);
  });

  it("is blocked if it leaves a stored result unread that led to a further step", async () => {
    const quotes = ({ step }: Tools) => ["air", "sea"].map((name) => step.run(name, () => {}));
    const order = await startOrder(versioned((tools) => Promise.all(quotes(tools)).then(() => awaitPayment(tools))));
    order.deploy(versioned((tools) => Promise.race(quotes(tools))));
    await order.queue.send(order.id, "paid");
    expect((await order.after("10s")).blocked).toMatchObject({ expected: "charge" });
  });
});

it("a job is retried if it throws the cancellation of another job", async () => {
  const error = new EchoMQError("cancelled", "The export was cancelled");
  const order = await startOrder(({ charge }) => charge().then(() => Promise.reject(error)));
  expect([(await order.after(10)).state, order.done, order.errors]).toEqual(["scheduled", [], [error]]);
});

it("a cancelled job whose replay throws before its stored steps keeps its attempts", async () => {
  const code: Code = (tools) =>
    awaitPayment(tools).catch(() => tools.step.shield((step) => step.run("mail", tools.effect("mail"))));
  const order = await startOrder(code);
  order.deploy(vi.fn(code).mockImplementationOnce(({ charge }) => charge().then(failing("no database"))));
  await order.cancel();
  expect([(await order.after("5s")).cleanUp, order.done]).toEqual(["done", ["mail", "refund"]]);
});

describe("a cancelled job that does not match its code", () => {
  const renamed: Code = ({ step, charge }) => charge().then(() => step.wait("settled"));

  it.each([
    ["has version 0", awaitPayment, renamed],
    ["needs a later version", versioned(({ step }) => step.wait("paid"), 2), () => "older code"],
  ])("is blocked if it %s", async (title, first, next) => {
    const order = await startOrder(first);
    if (title === "has version 0") await order.asVersionZero();
    order.deploy(next);
    await order.cancel();
    expect([(await order.after("2s")).state, await order.queue.getBlockedCount(), order.done]).toEqual([
      "scheduled",
      1,
      [],
    ]);
  });

  it("dies if the code throws an UnrecoverableError before its undo", async () => {
    const order = await startOrder(versioned(awaitPayment));
    order.deploy(versioned(() => Promise.reject(new UnrecoverableError("no tenant"))));
    await order.cancel();
    expect(await order.after("1s")).toMatchObject({ state: "dead", deathReason: "cancelled", cleanUp: "failed" });
  });
});

it.each([
  ["failed", 5000],
  ["cancelled", 20_000],
])("the undos of a %s job wait %i ms for a branch that a limiter holds up for 20 seconds", async (reason, ms) => {
  const order = await startOrder(awaitPayment, { ...ONCE, timeout: "1h" });
  await using limiter = new Limiter("api", { connection: order.world.connection, concurrency: 1, maxWait: "1m" });
  await limiter.pauseFor("20s");
  order.deploy(async (tools) => {
    await awaitPayment(tools).catch(() => {});
    await Promise.all([limiter.run(tools.context, () => {}), Promise.reject(new Error("bug"))]);
  });
  await (reason === "cancelled" ? order.cancel() : order.queue.send(order.id, "paid"));
  await order.after(ms - 100);
  expect(order.done).toEqual([]);
  await order.after(200);
  expect(order.done).toEqual(["refund"]);
  expect((await order.after("2s")).deathReason).toBe(reason);
});

describe("a retry of a job that threw its own error after a fallback", () => {
  it("redoes an undone fallback first, and the next retry reopens the failure", async () => {
    const courier = vi.fn().mockRejectedValueOnce(new Error("no driver"));
    const order = await startOrder(
      ({ step, effect }) =>
        step.run("courier", courier).catch(async () => {
          await step.run("notify", effect("notify"));
          await step.run("post", effect("post"), { undo: effect("recall") });
          throw new Error("too late");
        }),
      ONCE,
    );
    for (const state of ["dead", "completed"]) {
      await asUndoneEarlier(order.world);
      await order.queue.retry(order.id);
      expect((await order.after("1s")).state).toBe(state);
    }
    expect(order.done).toEqual(["notify", "post", "recall", "post", "recall"]);
  });

  it("reopens nothing if the replay throws before its stored steps", async () => {
    const courier = vi.fn(failing("no driver"));
    const code: Code = ({ step }) =>
      step.run("courier", courier).catch(() => step.run("post", () => {}).then(failing("bug")));
    const order = await startOrder(code, ONCE);
    order.deploy(vi.fn(code).mockRejectedValueOnce(new Error("no database")));
    await order.queue.retry(order.id);
    expect((await order.after(10)).blocked?.message).toContain("no database");
    expect(courier).toHaveBeenCalledOnce();
  });

  it("reopens nothing if the job is cancelled before it runs", async () => {
    const { queue, id, after, cancel } = await startOrder(
      ({ step }) =>
        step.run("courier", failing("no driver")).catch(() => step.run("post", () => {}).then(failing("bug"))),
      ONCE,
    );
    await queue.pause();
    await queue.retry(id);
    await cancel();
    await queue.resume();
    expect((await after("1s")).deathReason).toBe("cancelled");
    expect(await queue.getSteps(id)).toMatchObject([{ state: "failed" }, { state: "completed" }]);
  });

  it("reopens the failure that led to the error, although another branch failed later", async () => {
    const courier = vi.fn().mockRejectedValueOnce(new Error("no driver"));
    const order = await startOrder(
      ({ step }) =>
        Promise.all([
          step.run("courier", courier).catch(() => step.sleep("grace", "5s").then(failing("too late"))),
          step
            .sleep("later", "1s")
            .then(() => step.run("mail", failing("down")))
            .catch(() => step.run("text", () => {})),
        ]),
      ONCE,
    );
    expect((await order.after("10s")).state).toBe("dead");
    await order.queue.retry(order.id);
    expect((await order.after("10s")).state).toBe("completed");
  });

  it("also reopens an earlier failure that another branch rethrows before the reopened step has run", async () => {
    const [courier, stock] = [vi.fn(), vi.fn()];
    for (const work of [courier, stock]) work.mockRejectedValueOnce(new Error("down"));
    const order = await startOrder(
      ({ step }) =>
        Promise.all([
          always(step.run("stock", stock), () => step.sleep("cool down", "2s")),
          step.sleep("later", "1s").then(() => step.run("courier", courier)),
        ]).catch(() => step.sleep("grace", "5s").then(failing("too late"))),
      ONCE,
    );
    expect((await order.after("10s")).state).toBe("dead");
    await order.queue.retry(order.id);
    expect((await order.after("10s")).state).toBe("completed");
  });
});

it("a retry repeats the failed step of a catch block, and only the next reopens the caught failure", async () => {
  const [ship, refund] = [vi.fn(), vi.fn()];
  for (const work of [ship, refund]) work.mockRejectedValueOnce(new Error("down"));
  const order = await startOrder(
    ({ step }) =>
      step.run("ship", ship).catch(async (error: unknown) => {
        try {
          await step.run("refund", refund);
        } finally {
          await step.run("mail", () => {});
        }
        throw error;
      }),
    ONCE,
  );
  for (const state of ["dead", "completed"]) {
    await order.queue.retry(order.id);
    expect([(await order.after("1s")).state, refund.mock.calls.length]).toEqual([state, 2]);
  }
});

it("a bulk retry takes a job that died at a step, although it had used a fallback before", async () => {
  const order = await startOrder(async ({ step }) => {
    await step.run("card", failing("declined")).catch(() => step.run("invoice", () => {}));
    await step.run("ship", failing("down"));
  }, ONCE);
  expect(await order.queue.retryJobs({}, { dryRun: true })).toBe(1);
});

it("a plain retry repeats a failed refund that the catch block swallowed, and keeps the cancellation", async () => {
  const refund = vi.fn().mockRejectedValueOnce(new Error("declined"));
  const order = await startOrder(
    ({ step }) => step.wait("paid").catch(() => step.shield(() => step.run("refund", refund)).catch(() => {})),
    ONCE,
  );
  await order.cancel();
  await order.after("1s");
  await order.queue.retry(order.id);
  expect(await order.after("1s")).toMatchObject({ state: "dead", lastError: "withdrawn" });
  expect(refund).toHaveBeenCalledTimes(2);
});

it("a parallel catch block can wait for a limiter before each of its steps", async () => {
  const order = await startOrder(({ step, context, effect }) =>
    Promise.all([
      step.wait("paid"),
      step.wait("packed").catch(async () => {
        for (const name of ["unpack", "restock", "mail"]) {
          await limiter.run(context, () => {});
          await step.shield(() => step.run(name, effect(name)));
        }
      }),
    ]),
  );
  await using limiter = new Limiter("api", { connection: order.world.connection, rate: { max: 1, duration: 500 } });
  await order.cancel();
  expect([(await order.after("5s")).state, order.done]).toEqual(["dead", ["unpack", "restock", "mail"]]);
});

it("a replay that hangs after a stored step gets no more than the job's timeout", async () => {
  const order = await startOrder(awaitPayment, { timeout: "2s", backoff: "1h" });
  order.deploy((tools) => tools.charge().then(() => tools.pause(2500)));
  await order.queue.send(order.id, "paid");
  await order.after("3s");
  expect(order.errors).toMatchObject([{ code: "job_timeout" }]);
});

it.each<[string, number, (error: Error) => unknown]>([
  ["its own error", 0, failing("bug")],
  ["a step's failure", 1, (error) => Promise.reject(error)],
])("a job without undos that dies of %s needs %i more journal writes", async (_, writes, fail) => {
  const order = await startOrder(
    ({ step, pause }) => step.run("ship", failing("down")).catch((error: Error) => pause(100).then(() => fail(error))),
    ONCE,
  );
  const act = vi.spyOn(order.world.connection, "act");
  expect((await order.after("1s")).state).toBe("dead");
  expect(act.mock.calls.filter(([command]) => command === "SSAVE")).toHaveLength(writes);
});
