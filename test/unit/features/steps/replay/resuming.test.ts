/** What a resumed job repeats and keeps, and how limits and the end of its handler affect its steps. */

import { describe, expect, it } from "vitest";
import { DelayedError, Limiter, type StepContext } from "../../../../../src/index.ts";
import { codeOf, throwing } from "../../../../support/errors.ts";
import { failing } from "../step-functions.ts";
import { child, type Flow, type Tools, tracedFlow } from "../traced-flow.ts";

const failsOnce =
  ({ note }: Tools, name: string) =>
  ({ attempt }: StepContext) => {
    note(name);
    if (attempt === 1) throw new Error("down");
  };

describe("step.isReplaying", () => {
  it.each<[string, Flow]>([
    ["a rollback", ({ step }) => step.run("a", () => {}, { undo: () => {} }).then(() => step.rollback("back"))],
    ["a Promise.race", ({ step }) => Promise.race([step.sleep("a", 0), step.wait("never")])],
    ["a caught failure", ({ step }) => step.run("a", failing("down"), { attempts: 1 }).catch(() => {})],
  ])("is true after %s until the place at which the job has waited or failed", async (_, first) => {
    const t = await tracedFlow(
      async (tools) => {
        const { step, note, job } = tools;
        await first(tools);
        if (!step.isReplaying) note("before");
        await step.sleep("rest", 10);
        if (!step.isReplaying) note("after");
        if (job.attempt === 1) throw new Error("down");
      },
      { job: { backoff: 20 } },
    );
    expect(await t.traceAfter(50)).toBe("before@0 after@10 after@30");
  });

  it("is false in a function that is retried", async () => {
    const t = await tracedFlow((tools) =>
      tools.step.run("pay", (own) => failsOnce(tools, String(tools.step.isReplaying))(own), { backoff: 10 }),
    );
    expect(await t.traceAfter(10)).toBe("false@0 false@10");
  });
});

describe("a queue's rate limit", () => {
  it.each<[string, string, Flow]>([
    ["holds a retry back", "pay@10 pay@510", (tools) => tools.step.run("pay", failsOnce(tools, "pay"))],
    [
      "does not shorten a longer backoff",
      "a@10 b@10 a@510 b@1210",
      (tools) =>
        Promise.all([
          tools.step.run("a", failsOnce(tools, "a")),
          tools.step.run("b", failsOnce(tools, "b"), { backoff: 1200 }),
        ]),
    ],
    [
      "does not hold back the retry of an undo",
      "refund@10 refund@20",
      (tools) =>
        tools.step.run("pay", () => {}, { undo: failsOnce(tools, "refund") }).then(() => tools.step.rollback("back")),
    ],
  ])("%s", async (_, trace, flow) => {
    const t = await tracedFlow(flow, { job: { delay: 10, backoff: 10 } });
    await t.queue.setLimits({ rate: { max: 1, duration: 500 } });
    expect(await t.traceAfter(1300)).toBe(trace);
  });

  it("does not hold back a retry until the end of a sleep beside it", async () => {
    const t = await tracedFlow(
      (tools) => Promise.all([tools.step.sleep("nap", "1h"), tools.step.run("pay", failsOnce(tools, "pay"))]),
      { job: { delay: 10, backoff: 30_000 } },
    );
    await t.queue.setLimits({ rate: { max: 10, duration: 500 } });
    expect(await t.traceAfter(31_000)).toBe("pay@10 pay@30010");
  });

  it("does not hold back a retry in the shield of a cancelled job", async () => {
    const t = await tracedFlow((tools) => tools.step.shield((own) => own.run("pay", failsOnce(tools, "pay"))), {
      job: { delay: 10, backoff: 30 },
    });
    await t.queue.setLimits({ rate: { max: 1, duration: 500 } });
    await t.pass(20);
    await t.cancel();
    expect(await t.traceAfter(100)).toBe("pay@10 pay@40");
  });
});

it("a step that has had its permit keeps its backoff, and delays no timer while it waits for one", async () => {
  const t = await tracedFlow(
    (tools): Promise<unknown> =>
      Promise.all([
        tools.step.run("pay", (own) => lock.run(tools.context, () => failsOnce(tools, "pay")(own)), { backoff: 300 }),
        tools.step.sleep("short", 1490).then(() => tools.act("early")),
        tools.step.sleep("long", 2090).then(() => tools.act("late")),
      ]),
    { job: { delay: 10 } },
  );
  const lock = new Limiter("lock", { connection: t.world.connection, concurrency: 1 });
  t.world.worker("holder", (_, context) =>
    lock.run(context, () => new Promise<void>((resolve) => t.world.clock.after(2000, resolve))),
  );
  await t.world.queue("holder").add("hold", {});
  expect(await t.traceAfter(2500)).toBe("early@1500 pay@2000 late@2100 pay@2300");
  await lock.close();
});

it("a step and its undo each get a new key after a restart", async () => {
  const keys = new Set<string>();
  const use = ({ key }: StepContext) => void keys.add(key);
  await tracedFlow(async ({ step, job }) => {
    await step.run("pay", use, { undo: use });
    await step.rollback("back");
    if (job.data !== "again") await step.restart("again");
  });
  expect(keys.size).toBe(4);
});

it.each<[string, Flow, (undo: () => void) => Flow]>([
  [
    "a function that has only failed",
    ({ step }) => step.run("pay", failing("down")),
    (undo) =>
      ({ step }) =>
        step.run("pay", failing("down"), { undo }),
  ],
  [
    "a call that has completed meanwhile",
    ({ step }) => step.call("pay", child("pay")),
    (undo) =>
      ({ step }) =>
        step.call("pay", child("pay"), { undo }),
  ],
])("an undo that a deploy has given to %s runs", async (_, before, after) => {
  const t = await tracedFlow(before);
  await t.stop();
  t.serveChildren();
  await t.pass(10);
  await t.cancel();
  await t.deploy((tools) => after(tools.effect("refund"))(tools));
  expect(t.trace.at(-1)).toBe("refund@10");
});

it.each([
  ["that the handler leaves behind", "cancelled@10", () => {}],
  ["of a job that is put off", "closing@10", () => Promise.reject(new DelayedError("1h"))],
])("a function %s is aborted", async (_, trace, end) => {
  const t = await tracedFlow(({ step, note }) => {
    void step
      .run(
        "slow",
        ({ signal }) =>
          new Promise((resolve) => signal.addEventListener("abort", () => resolve(note(codeOf(signal.reason))))),
      )
      .catch(() => {});
    return step.sleep("rest", 10).then(end);
  });
  expect(await t.traceAfter(20)).toBe(trace);
});

it("a losing branch that swallows its errors in a loop does not keep the race open", async () => {
  let throws = 0;
  const t = await tracedFlow(({ step }) =>
    step.race("race", {
      won: () => 1,
      async lost() {
        for (let at = 0; at < 200; at++) await step.wait(`item-${at}`).catch(() => throws++);
      },
    }),
  );
  expect(await t.resultAfter(0)).toEqual({ winner: "won", value: 1 });
  expect(throws).toBeLessThan(200);
});

it("a call that refunds in a parallel branch finishes after the handler has thrown", async () => {
  const fail = ({ step }: Tools, name: string) => step.run(name, failing("down"), { attempts: 1 });
  const t = await tracedFlow((tools) =>
    Promise.all([
      fail(tools, "seat").catch(() => tools.step.call("call", child("refund", 50))),
      tools.step.sleep("rest", 10).then(() => fail(tools, "hotel")),
    ]),
  );
  t.serveChildren();
  await t.pass(30);
  expect((await t.stored()).state).not.toBe("dead");
  expect([await t.traceAfter(200), (await t.stored()).state]).toEqual(["refund@50", "dead"]);
});

it("a thrown text, a code and an empty result come back from children", async () => {
  const t = await tracedFlow(({ step }) =>
    Promise.all(
      ["text", "coded", "void", "zero"].map((name) => step.call(name, child(name)).catch(({ cause }: Error) => cause)),
    ),
  );
  t.world.worker("c", {
    text: throwing("card: declined"),
    coded: () => Promise.reject(Object.assign(new Error("a: b\nc"), { name: "Declined", code: "E7" })),
    void: () => {},
    zero: () => 0,
  });
  expect(await t.resultAfter(0)).toMatchObject([
    { name: "Error", message: "card: declined" },
    { name: "Declined", message: "a: b\nc", code: "E7" },
    undefined,
    0,
  ]);
});

it("a reply after a replay goes to the ask of its own message, and is not stored as a result", async () => {
  const t = await tracedFlow(async ({ step }) => {
    const [first, second] = [await step.wait("a"), await step.wait("b")];
    await step.sleep("rest", 10);
    return [await step.reply("to-b", second, 0), await step.reply("to-a", first)];
  });
  const replies = Promise.all([t.queue.ask(t.id, "a"), t.queue.ask(t.id, "b")]);
  expect([await t.resultAfter(100), await replies]).toEqual([
    [undefined, undefined],
    [undefined, 0],
  ]);
  expect(await t.steps()).toContainEqual(expect.objectContaining({ name: "to-b", result: undefined }));
});
