/** Which undos run, in what order, and what a rollback or a race throws if one cannot. */

import { describe, expect, it, vi } from "vitest";
import { type Step, UnrecoverableError } from "../../../../../src/index.ts";
import { failing } from "../step-functions.ts";
import { type Code, startOrder, type Tools } from "./order-fixture.ts";

const CHILD = { queueName: "c", name: "book" };

describe("what is undone", () => {
  const hook: Code = ({ step, effect }) => step.onFailure("notice", effect("notice"));
  const commit: Code = ({ step }) => step.run("ship", () => {}, { commit: true });
  const charged: Code = ({ charge }) => charge();
  const withoutUndo: Code = ({ step }) => step.run("look", () => {});
  const failed: Code = ({ step, effect }) =>
    step.run("hold", failing("full"), { attempts: 1, undo: effect("release") }).catch(() => {});
  const called =
    (name: string): Code =>
    ({ step, effect }) =>
      step.call(name, { queueName: "c", name }, { undo: effect(`un${name}`) }).catch(() => {});

  const ENDINGS: Record<string, Code> = {
    death: () => Promise.reject(new UnrecoverableError()),
    rollback: ({ step }) => step.rollback("rejected"),
    completion: () => {},
  };

  const CASES = [
    { name: "a step with an undo", steps: [charged], death: ["refund"], rollback: ["refund"] },
    { name: "a step without one", steps: [withoutUndo], death: [], rollback: [] },
    { name: "a step that has failed", steps: [failed], death: ["release"], rollback: ["release"] },
    { name: "a step before a commit", steps: [charged, commit], death: [], rollback: [] },
    { name: "a step after a commit", steps: [commit, charged], death: ["refund"], rollback: ["refund"] },
    { name: "a hook", steps: [hook, charged], death: ["refund", "notice"], rollback: ["refund"] },
    { name: "a hook before a commit", steps: [hook, charged, commit], death: ["notice"], rollback: [] },
    { name: "a call that has completed", steps: [called("book")], death: ["unbook"], rollback: ["unbook"] },
    { name: "a call whose child has died", steps: [called("lock")], death: [], rollback: [] },
  ];

  it.each(
    CASES.flatMap(({ name, steps, ...undone }) =>
      Object.entries({ ...undone, completion: [] }).map(([ending, done]) => ({ name, steps, ending, done })),
    ),
  )("$name, at a $ending: $done", async ({ steps, ending, done }) => {
    const order = await startOrder(async (tools) => {
      for (const code of [...steps, ENDINGS[ending]!]) await code(tools);
    });
    order.world.worker("c", { book: () => {}, lock: ENDINGS["death"] as () => unknown });
    const { state, cleanUp } = await order.after("10s");
    expect({ state, done: order.done }).toEqual({ state: ending === "death" ? "dead" : "completed", done });
    expect(cleanUp).not.toBe("failed");
  });
});

it.each([
  { ending: "a death", isCancelled: false, error: { message: "declined" } },
  { ending: "a cancellation", isCancelled: true, error: { code: "cancelled" } },
  { ending: "a death with a later cancellation", isCancelled: true, error: { message: "declined" } },
])("a hook gets the error of $ending", async ({ isCancelled, error }) => {
  const hook = vi.fn();
  const order = await startOrder(async ({ step, pause }) => {
    await step.onFailure("notice", hook);
    await step.run("charge", () => {}, { undo: () => pause(1000) });
    if ("code" in error) await step.wait("paid");
    throw new UnrecoverableError("declined");
  });
  if (isCancelled) await order.cancel();
  await order.after("10s");
  expect(hook.mock.calls).toMatchObject([[{ error }]]);
});

it.each([
  { undo: "is slow", first: (pause: Tools["pause"]) => pause(2000), done: ["release", "refund"] },
  { undo: "keeps failing", first: failing("down"), done: ["refund"] },
])("if an undo $undo, what runs is $done", async ({ first, done }) => {
  const order = await startOrder(async ({ step, charge, pause, effect }) => {
    await charge();
    await step.run("hold", () => {}, { undo: () => first(pause).then(effect("release")), backoff: "1s" });
    throw new UnrecoverableError();
  });
  await order.after("2m");
  expect(order.done).toEqual(done);
});

it("a race undoes the step of its loser, and does not run its hook", async () => {
  const order = await startOrder(({ step, effect }) =>
    step.race("route", {
      air: async (own: Step) => {
        await own.onFailure("notice", effect("notice"));
        await own.run("air", () => {}, { undo: effect("air") });
        await own.wait("never");
      },
      sea: (own: Step) => own.sleep("sea", "1s"),
    }),
  );
  expect([(await order.after("2s")).state, order.done]).toEqual(["completed", ["air"]]);
});

it.each([
  { kind: "undo", status: 200, cleanUp: "done" },
  { kind: "undo", status: 404, cleanUp: "done" },
  { kind: "undo", status: 400, cleanUp: "running" },
  { kind: "hook", status: 200, cleanUp: "done" },
  { kind: "hook", status: 404, cleanUp: "running" },
])("if the $kind returns the status $status, the clean-up is $cleanUp", async ({ kind, status, cleanUp }) => {
  const undo = () => new Response(null, { status });
  const order = await startOrder(async ({ step }) => {
    await (kind === "hook" ? step.onFailure("notice", undo) : step.run("charge", () => {}, { undo }));
    throw new UnrecoverableError();
  });
  expect((await order.after("1s")).cleanUp).toBe(cleanUp);
});

it.each([
  { runMs: 2000, cleanUp: "done" },
  { runMs: 100 * 3_600_000, cleanUp: "failed" },
])("after a step that ignores its timeout for $runMs ms, the clean-up is $cleanUp", async ({ runMs, cleanUp }) => {
  const order = await startOrder(({ step, pause, effect }) =>
    step.run("charge", () => pause(runMs), { timeout: "1s", attempts: 1, undo: effect("refund") }),
  );
  expect([(await order.after("2h")).cleanUp, order.done]).toEqual([cleanUp, ["refund"]]);
  await order.after(runMs);
});

it.each([
  { childUndo: "works", undo: () => {}, cleanUp: "done" },
  { childUndo: "fails", undo: failing("down"), cleanUp: "failed" },
])("if a child dies and its undo $childUndo, its parent's clean-up is $cleanUp", async ({ undo, cleanUp }) => {
  const order = await startOrder(({ step, charge }) => charge().then(() => step.call("book", CHILD)));
  order.world.worker("c", (_job, { step }) =>
    step.run("hold", failing("full"), { undo, attempts: 1, undoAttempts: 1 }),
  );
  expect(await order.after("1s")).toMatchObject({ state: "dead", cleanUp });
});

it.each([
  { fromStep: "label", done: ["void"], cleanUp: "failed" },
  { fromStep: "charge", done: ["void", "refund"], cleanUp: "done" },
])("a rerun from $fromStep that dies undoes $done", async ({ fromStep, done, cleanUp }) => {
  const mail = vi.fn(failing("bounced")).mockReturnValueOnce(undefined as never);
  const order = await startOrder(async ({ step, charge, effect }) => {
    await charge();
    await step.run("label", () => {}, { undo: effect("void") });
    await step.run("mail", mail, { attempts: 1 });
  });
  await order.queue.retry(order.id, { state: "completed", fromStep });
  expect([(await order.after("1s")).cleanUp, order.done]).toEqual([cleanUp, done]);
});

it("parallel steps are undone in the reverse order of their start, whenever they ended", async () => {
  const order = await startOrder(async ({ step, pause, effect }) => {
    const book = (name: string, ms: number) => step.run(name, () => pause(ms), { undo: effect(name) });
    await book("visa", 10);
    await Promise.all([book("flight", 10).then(() => book("seat", 10)), book("hotel", 50), book("car", 30)]);
    throw new UnrecoverableError();
  });
  await order.after("1s");
  expect(order.done).toEqual(["seat", "car", "hotel", "flight", "visa"]);
});

it("undos keep the order in which their steps ran after a deploy has swapped them", async () => {
  const booking =
    (...names: string[]): Code =>
    async ({ step, effect }) => {
      for (const name of names) await step.run(name, () => {}, { undo: effect(name) });
      await step.wait("paid");
    };
  const order = await startOrder(booking("flight", "hotel"));
  order.deploy(booking("hotel", "flight"));
  await order.cancel();
  await order.after("1m");
  expect(order.done).toEqual(["hotel", "flight"]);
});

it("a step that was retried is undone in the order of its last attempt", async () => {
  const flight = vi.fn().mockRejectedValueOnce(new Error("busy"));
  const order = await startOrder(async ({ step, effect }) => {
    await Promise.all([
      step.run("flight", flight, { undo: effect("flight"), backoff: "1s" }),
      step.run("hotel", () => {}, { undo: effect("hotel") }),
    ]);
    throw new UnrecoverableError();
  });
  await order.after("2s");
  expect(order.done).toEqual(["flight", "hotel"]);
});

it("a race undoes its loser's shielded step, and nothing of its winner or from before it", async () => {
  const order = await startOrder(async ({ step, charge, effect }) => {
    const book = (own: Step, name: string) => own.run(name, () => {}, { undo: effect(name) });
    await charge();
    await step.race("carrier", {
      air: (own) => book(own, "air").then(() => own.sleep("confirmed", "1s")),
      sea: (own) => own.shield((inner) => book(inner, "sea")).then(() => own.wait("never")),
    });
  });
  expect([(await order.after("2s")).state, order.done]).toEqual(["completed", ["sea"]]);
});

describe("a completed call", () => {
  const booking =
    (undo?: () => void): Code =>
    ({ step }) =>
      step.call("book", CHILD, { undo }).then(() => step.wait("paid"));

  it("fails the clean-up if a deploy has removed its undo", async () => {
    const order = await startOrder(booking(() => {}));
    order.world.worker("c", () => {});
    await order.after(10);
    order.deploy(booking());
    await order.cancel();
    expect((await order.after("1s")).lastError).toMatch(/^Clean-up failed: .*"book" was not undone/);
  });

  it("is undone cleanly although its child has got past a failed clean-up further down", async () => {
    const order = await startOrder(booking(() => {}));
    order.world.worker(
      "c",
      {
        book: (_job, { step }) => step.call("seat", { queueName: "c", name: "seat" }).catch(() => "no seat"),
        seat: (_job, { step }) =>
          step.run("hold", failing("full"), { undo: failing("down"), attempts: 1, undoAttempts: 1 }),
      },
      { removeOnComplete: false },
    );
    await order.after(10);
    await order.cancel();
    expect((await order.after("1s")).cleanUp).toBe("done");
  });
});

it("an undo has its undoAttempts, and the backoff of its step", async () => {
  const undo = vi.fn(failing("down"));
  const order = await startOrder(async ({ step }) => {
    await step.run("charge", () => {}, { undo, attempts: 1, undoAttempts: 2, backoff: "1m" });
    throw new UnrecoverableError();
  });
  expect([(await order.after("50s")).cleanUp, undo.mock.calls.length]).toEqual(["running", 1]);
  expect([(await order.after("20s")).cleanUp, undo.mock.calls.length]).toEqual(["failed", 2]);
});

describe("a rollback", () => {
  it("leaves a step alone that starts while its undos run, also in a replay", async () => {
    const order = await startOrder(async ({ step, pause, effect }) => {
      await step.run("charge", () => {}, { undo: () => pause(2000).then(effect("refund")) });
      const voucher = () => step.run("voucher", () => {}, { undo: effect("void") });
      await Promise.all([step.rollback("rejected"), step.sleep("later", "1s").then(voucher)]);
      await step.sleep("replay", "10s");
    });
    expect([(await order.after("20s")).state, order.done]).toEqual(["completed", ["refund"]]);
  });

  it("leaves a later step alone that is waiting for its next attempt", async () => {
    const voucher = vi.fn().mockRejectedValueOnce(new Error("busy"));
    const order = await startOrder(async ({ step, charge, effect }) => {
      await charge();
      await step.rollback("rejected");
      await step.run("voucher", voucher, { undo: effect("void"), backoff: "10s" });
    });
    expect([(await order.after("20s")).state, order.done]).toEqual(["completed", ["refund"]]);
  });

  it("in each of two parallel catch blocks lets the second go on after the first has thrown", async () => {
    const order = await startOrder(async ({ step, charge, pause, effect }) => {
      const book = (name: string, ms: number) =>
        step.run(name, failing("full"), { attempts: 1 }).catch(async (error: unknown) => {
          await step.rollback(`${name} failed`);
          await step.run(`${name} report`, () => pause(ms));
          await step.run(`${name} mail`, effect(`${name} mail`));
          throw error;
        });
      await charge();
      await Promise.all([book("flight", 10), book("hotel", 100)]);
    });
    expect([(await order.after("1s")).state, order.done]).toEqual(["dead", ["refund", "flight mail", "hotel mail"]]);
  });

  const rejectedAfter =
    (other: Code): Code =>
    (tools) =>
      Promise.all([other(tools), tools.step.wait("reject").then(() => tools.step.rollback("rejected"))]);

  async function rejectedAfterDeploy(first: Code, next: Code) {
    const order = await startOrder(rejectedAfter(first));
    order.deploy(rejectedAfter(next));
    await order.queue.send(order.id, "reject");
    return order;
  }

  it("does not begin if a deploy has removed a step with an undo", async () => {
    const order = await rejectedAfterDeploy(
      ({ charge }) => charge(),
      () => {},
    );
    expect([(await order.after("10s")).blocked?.expected, order.done]).toEqual(["charge", []]);
  });

  it("waits for a slow branch to declare its undo", async () => {
    const order = await rejectedAfterDeploy(
      ({ charge }) => charge(),
      ({ pause, charge }) => pause(20_000).then(charge),
    );
    expect([(await order.after("2m")).state, order.done]).toEqual(["completed", ["refund"]]);
  });
});

describe("a child that does not stop within an hour", () => {
  async function withStuckChild(code: Code) {
    const order = await startOrder(code);
    const worker = order.world.worker("c", (_job, { step }) => step.wait("never"));
    await order.after(10);
    await worker.close();
    return order;
  }

  it("fails the race that it has lost", async () => {
    const order = await withStuckChild(({ step }) =>
      step
        .race("booking", { book: (own: Step) => own.call("book", CHILD), late: (own: Step) => own.sleep("late", "1s") })
        .catch(({ code, details }: { code: string; details: object }) => ({ code, details })),
    );
    const { jobs } = await order.world.queue("c").searchJobs({});
    await order.world.waitForState(order.id, "completed");
    expect((await order.after(0)).returnValue).toEqual({
      code: "step_failed",
      details: { step: "book", childId: jobs[0]?.id },
    });
  });

  it("counts as one failure of its parent's clean-up", async () => {
    const order = await withStuckChild(({ step }) => step.call("book", CHILD));
    await order.cancel();
    await order.world.waitForState(order.id, "dead");
    expect(order.errors).toMatchObject([{ code: "clean_up_failed", details: { failures: 1 } }]);
  });
});
