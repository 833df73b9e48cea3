/** A child that uses up the `attempts` of its definition runs no undo of its callers. */

import { once } from "node:events";
import { describe, expect, it } from "vitest";
import {
  type Context,
  defineQueue,
  type FlowJob,
  type JobOptions,
  type Step,
  UnrecoverableError,
} from "../../../../../src/index.ts";
import { openWorld } from "../../../../support/worlds/test-world.ts";
import { providers } from "../providers.ts";

interface Tools extends Pick<Context, "children"> {
  readonly work: (name: string) => () => void;
  /** A plain job that does the work `ship`. */
  readonly label: (opts?: JobOptions) => FlowJob;
  /** A child workflow. `item` charges and sleeps, `single` has one attempt, and `middle` calls `label`. */
  readonly part: (name: "item" | "single" | "middle" | "picky") => FlowJob;
}

type Code = (step: Step, tools: Tools) => unknown;

interface Setting {
  readonly hasUndo?: boolean;
  readonly ifExhausted?: "block" | "dead";
  /** What `label` throws in the outage. */
  readonly thrown?: unknown;
  /** `label` runs until it is aborted. */
  readonly hangs?: true;
  readonly removeOnFail?: true;
}

/** Places an order that is charged, runs `code`, and sends a mail. `ship` is down for its first minute. */
async function placeOrder(code: Code, setting: Setting = {}) {
  const { hasUndo = true, ifExhausted, hangs, removeOnFail } = setting;
  const { down, done, tries, work } = providers();
  const world = openWorld({ checkedQueue: "orders" });
  const retention = { ...(removeOnFail && { removeOnFail }) };
  const defaultJobOptions = { attempts: 2, backoff: "1s", ...retention } as const;
  const printing = defineQueue("printing", { jobs: { label: {} }, defaultJobOptions });
  const parts = defineQueue("parts", {
    workflows: { item: {}, single: { opts: { attempts: 1 } }, middle: {}, picky: { opts: { attempts: 3 } } },
    defaultJobOptions: retention,
  });
  const orders = defineQueue("orders", { workflows: { order: { ...(ifExhausted && { ifExhausted }) } } });
  const label = (opts?: JobOptions) => printing.job("label", {}, opts) as FlowJob;
  const options = { removeOnComplete: false, heartbeatInterval: "1m", concurrency: 5 } as const;
  function print(): void {
    const { thrown } = setting;
    if ("thrown" in setting && down.has("ship")) throw thrown as Error;
    work("ship")();
  }
  const hang = (_: unknown, { signal }: Pick<Context, "signal">) =>
    once(signal, "abort").then(() => signal.throwIfAborted());
  world.worker(printing, printing.handlers({ label: hangs ? hang : print }), { heartbeatInterval: "1m" });
  const partHandlers = parts.handlers({
    async item(_, { step }) {
      await step.run("charge", () => {}, { undo: work("item refund") });
      await step.sleep("pack", "5m");
    },
    single: (_, { step }) => step.run("ship", print),
    middle: (_, { step }) => step.call("label", label()),
    picky: (_, { step }) => step.run("ship", work("ship"), { attempts: 1 }),
  });
  world.worker(parts, partHandlers, options);
  const handlers = orders.handlers({
    async order(_, { step, children }) {
      await step.run("charge", () => {}, hasUndo ? { undo: work("refund") } : {});
      await code(step, { children, work, label, part: (name) => parts.job(name, {}) as FlowJob });
      await step.run("mail", work("mail"));
    },
  });
  const notices: string[] = [];
  world.worker(orders, handlers, options).on("blocked", (_, __, { message }) => void notices.push(message));
  const queue = world.queue(orders);
  const { id } = await queue.add("order", {});
  /** Lets time pass, and returns what a user sees of the order. */
  async function viewAfter(call?: Promise<unknown>, time: "1m" | "10m" | "20m" = "1m") {
    await call;
    await world.clock.advance(time);
    const { state, blocked } = (await queue.getJob(id))!;
    return { state: blocked === undefined ? state : "blocked", done: done.join() };
  }
  const printer = world.queue(printing);
  const childId = async () => (await printer.searchJobs({})).jobs[0]!.id;
  return { world, queue, printer, id, childId, down, tries, notices, viewAfter, first: await viewAfter() };
}

const BLOCKED = { state: "blocked", done: "" };
const SHIPPED = { state: "completed", done: "ship,mail" };
const REFUNDED = { state: "dead", done: "refund" };

const WAYS: Record<string, (opts?: JobOptions) => Code> = {
  "step.call":
    (opts) =>
    (step, { label }) =>
      step.call("label", label(opts)),
  "children.run":
    (opts) =>
    (_, { children, label }) =>
      children.run({ label: label(opts) }),
};

describe.each(Object.keys(WAYS))("a child of %s", (way) => {
  const call = WAYS[way]!;

  it.each<[string, Setting]>([
    ["throws an error", {}],
    ["throws a string", { thrown: "down" }],
    ["is deleted", { removeOnFail: true }],
    ["throws a string and is deleted", { thrown: "down", removeOnFail: true }],
  ])("that %s blocks its order, and a retry ships that", async (_, setting) => {
    const { queue, id, down, notices, viewAfter, first } = await placeOrder(call(), setting);
    expect([first, notices.length]).toEqual([BLOCKED, 1]);
    expect((await queue.explain(id)).text).toMatch(/automatic retries have stopped: .*down/);
    expect([await viewAfter(queue.retry(id)), notices.length]).toEqual([BLOCKED, 2]);
    down.clear();
    expect([await viewAfter(queue.retry(id)), notices.length]).toEqual([SHIPPED, 2]);
  });

  it("gets only its attempts, and frees its order if it is retried alone", async () => {
    const { printer, childId, down, tries, viewAfter } = await placeOrder(call());
    expect([await viewAfter(undefined, "20m"), tries]).toEqual([BLOCKED, ["ship", "ship"]]);
    down.clear();
    expect(await viewAfter(printer.retry(await childId()))).toEqual(SHIPPED);
  });

  it("lets a blocked order be cancelled", async () => {
    const { queue, id, viewAfter } = await placeOrder(call());
    expect(await viewAfter(queue.cancel(id))).toEqual(REFUNDED);
  });

  it.each<[string, Setting, JobOptions?]>([
    ["has attempts in the call", {}, { attempts: 2 }],
    ["has attempts in the call and is deleted", { removeOnFail: true }, { attempts: 2 }],
    ["is rejected", { thrown: new UnrecoverableError("No") }],
    ["is rejected and deleted", { thrown: new UnrecoverableError("No"), removeOnFail: true }],
    ["misses its deadline", {}, { backoff: "1h", deadline: "10s" }],
    ["misses its deadline and is deleted", { removeOnFail: true }, { backoff: "1h", deadline: "10s" }],
    ["works for an order that is set to die", { ifExhausted: "dead" }],
  ])("that %s refunds", async (_, setting, opts) => {
    expect((await placeOrder(call(opts), setting)).first).toEqual(REFUNDED);
  });

  it("refunds nothing while its own retry waits for a worker", async () => {
    const { queue, id, printer, childId, down, viewAfter } = await placeOrder(call());
    await printer.pause();
    await printer.retry(await childId());
    down.clear();
    expect((await viewAfter(queue.retry(id))).done).toBe("");
    expect(await viewAfter(printer.resume())).toEqual(SHIPPED);
  });

  it.each<[string, Setting]>([
    ["waits", {}],
    ["runs", { hangs: true }],
    ["runs, and it is deleted", { hangs: true, removeOnFail: true }],
  ])("refunds if an operator cancels it while it %s", async (_, setting) => {
    const { printer, childId, viewAfter } = await placeOrder(call({ backoff: "1h" }), setting);
    expect(await viewAfter(printer.cancel(await childId(), "out of paper"))).toEqual(REFUNDED);
  });

  it.each([
    [undefined, "dead"],
    ["block", "blocked"],
  ] as const)("leaves an order with nothing to undo and ifExhausted %s %s", async (ifExhausted, state) => {
    const { first } = await placeOrder(call(), { hasUndo: false, ...(ifExhausted && { ifExhausted }) });
    expect(first).toEqual({ state, done: "" });
  });

  it("does not undo a sibling", async () => {
    const code: Code = (step, tools) => Promise.all([step.call("item", tools.part("item")), call()(step, tools)]);
    const { queue, id, down, viewAfter, first } = await placeOrder(code, { hasUndo: false });
    down.clear();
    expect([first, await viewAfter(queue.retry(id), "10m")]).toEqual([BLOCKED, SHIPPED]);
  });
});

it.each<[string, Code]>([
  ["is wrapped", (step, { label }) => step.call("label", label()).catch((cause: unknown) => rethrow(cause))],
  [
    "wins a race",
    (step, { label }) =>
      step.race("first", { label: (own) => own.call("label", label()), late: (own) => own.sleep("late", "1d") }),
  ],
  [
    "is beside a shield with further steps",
    (step, { label }) =>
      Promise.all([
        step.call("label", label()),
        step.shield(async (own) => {
          await own.sleep("first", "10s");
          await own.sleep("second", "10s");
        }),
      ]),
  ],
  ["is in a called workflow", (step, { part }) => step.call("middle", part("middle"))],
  ["is that of a workflow with one attempt", (step, { part }) => step.call("single", part("single"))],
  ["is a grandchild's", (step, { label, part }) => step.call("item", { ...part("item"), children: [label()] })],
])("a retry ships an order if the failure %s", async (_, code) => {
  const { queue, id, down, viewAfter } = await placeOrder(code);
  expect(await viewAfter(undefined, "20m")).toEqual(BLOCKED);
  down.clear();
  expect(await viewAfter(queue.retry(id), "10m")).toEqual(SHIPPED);
});

function rethrow(cause: unknown): never {
  throw new Error("No label", { cause });
}

it.each<[string, "picky" | "single", Setting]>([
  ["gives up, and is deleted", "picky", { removeOnFail: true }],
  ["has one attempt, and is rejected in a step", "single", { thrown: new UnrecoverableError("No") }],
])("a child workflow that %s refunds", async (_, name, setting) => {
  expect((await placeOrder((step, { part }) => step.call(name, part(name)), setting)).first).toEqual(REFUNDED);
});

it("a grandchild that an operator cancels refunds", async () => {
  const code: Code = (step, { label, part }) => step.call("item", { ...part("item"), children: [label()] });
  const { printer, childId, viewAfter } = await placeOrder(code, { hangs: true });
  expect(await viewAfter(printer.cancel(await childId(), "out of paper"))).toEqual(REFUNDED);
});

it("a wide fan-out is blocked without a run for each child", async () => {
  const code: Code = (step, { label }) =>
    Promise.all([..."abcdefghijklmnopqrst"].map((name) => step.call(name, label())));
  const { queue, id } = await placeOrder(code);
  expect((await queue.getJob(id))?.attempts).toBeLessThan(20);
});

it("a call whose child an operator removes refunds", async () => {
  const { printer, childId, viewAfter } = await placeOrder(WAYS["step.call"]!({ backoff: "1h" }));
  expect(await viewAfter(printer.remove(await childId()))).toEqual(REFUNDED);
});

it.each([
  [true, BLOCKED, { state: "dead", done: "ship" }],
  [false, REFUNDED, REFUNDED],
])("a cancelled order waits for a shielded call only if it is a commit: %s", async (commit, before, after) => {
  const code: Code = (step, { label }) =>
    step.shield((own) => own.call("label", label({ backoff: "90s" }), { commit }));
  const { queue, id, down, viewAfter } = await placeOrder(code);
  expect(await viewAfter(queue.cancel(id))).toEqual(before);
  down.clear();
  expect(await viewAfter(commit ? queue.retry(id) : undefined)).toEqual(after);
});

it("a workflow with nothing to undo does not wait for the plain siblings of a failed child", async () => {
  const code: Code = (step, { label }) =>
    Promise.all([step.call("a", label()), step.call("b", label({ delay: "1h" }))]);
  expect((await placeOrder(code, { hasUndo: false })).first).toEqual({ state: "dead", done: "" });
});

it.each([
  ["another item's commit", "charge-b", "blocked"],
  ["its own commit", "reserve-a", "dead"],
])("an order with a step that %s covers", async (_, name, state) => {
  const code: Code = async (step, { label }) => {
    for (const each of ["charge-a", name]) await step.run(each, () => {}, { undo() {} });
    await step.run("ship-a", () => {}, { commit: true });
    await step.call("label", label());
  };
  expect((await placeOrder(code, { hasUndo: false })).first).toEqual({ state, done: "" });
});

it("one retry repeats all the failed children of a fan-out", async () => {
  const code: Code = (step, { label }) => Promise.all(["a", "b", "c"].map((name) => step.call(name, label())));
  const { queue, id, down, notices, viewAfter, first } = await placeOrder(code);
  down.clear();
  expect([first, notices.length]).toEqual([BLOCKED, 1]);
  expect(await viewAfter(queue.retry(id))).toEqual({ state: "completed", done: "ship,ship,ship,mail" });
});

it.each<[string, Code, object]>([
  ["catches the error", (step, { label }) => step.call("label", label()).catch(() => {}), { ...SHIPPED, done: "mail" }],
  [
    "rejects the order",
    (step, { label }) =>
      step.call("label", label()).catch((cause: unknown) => Promise.reject(new UnrecoverableError("No", { cause }))),
    REFUNDED,
  ],
  ["sets a deadline", (step, { label }) => step.call("label", label({ backoff: "1h" }), { deadline: "9s" }), REFUNDED],
  ["calls a workflow that gives up", (step, { part }) => step.call("picky", part("picky")), REFUNDED],
  [
    "limits a grandchild",
    (step, { label, part }) => step.call("item", { ...part("item"), children: [label({ attempts: 2 })] }),
    REFUNDED,
  ],
])("an order that %s is not blocked", async (_, code, view) => {
  expect((await placeOrder(code)).first).toEqual(view);
});

describe.each<[string, Code]>([
  [
    "a finally block",
    (step, { label, work }) =>
      step.call("label", label()).finally(() => step.shield((own) => own.run("unlock", work("unlock")))),
  ],
  [
    "a step after allSettled",
    async (step, { label, work }) => {
      const [result] = await Promise.allSettled([step.call("label", label()), step.sleep("other", "10s")]);
      await step.run("unlock", work("unlock"));
      if (result.status === "rejected") throw result.reason as Error;
    },
  ],
])("if %s has followed the failure", (_, code) => {
  const blocked = { state: "blocked", done: "unlock" };

  it("only a retry with fromStep goes on", async () => {
    const { queue, id, down, viewAfter, first } = await placeOrder(code);
    down.clear();
    expect([first, await viewAfter(queue.retry(id))]).toEqual([blocked, blocked]);
    expect((await queue.getJob(id))?.blocked).toMatchObject({ stopped: "expired", expected: "label" });
    expect((await queue.explain(id)).text).toContain('retry with fromStep "label"');
    const done = "unlock,ship,unlock,mail";
    expect(await viewAfter(queue.retry(id, { fromStep: "label" }))).toEqual({ state: "completed", done });
  });

  it("a cancellation refunds, and does not repeat that step", async () => {
    const { queue, id, viewAfter } = await placeOrder(code);
    expect(await viewAfter(queue.cancel(id))).toEqual({ state: "dead", done: "unlock,refund" });
    expect((await queue.getJob(id))?.cleanUp).toBe("done");
  });
});
