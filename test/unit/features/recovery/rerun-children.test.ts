/** A rerun replaces the children of `children.run` whose data has changed, once the old ones are undone. */

import { describe, expect, it } from "vitest";
import { type Context, defineQueue, type FlowJob, type Handler, UnrecoverableError } from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { child, loggedShop } from "../steps/logged-shop.ts";

interface Item {
  readonly price: number;
}

const item = (name: string, price: number, more: Partial<FlowJob> = {}): FlowJob => ({
  queueName: "q",
  name,
  data: { price },
  ...more,
});

/**
 * An order quotes a price, and runs the children of `plan` beside a check that fails at first. So the order is blocked,
 * and its children are at work when it is rerun. With one slot, no worker can wait for a child in its handler.
 */
async function shop(plan: (price: number) => Record<string, FlowJob>, { refundMs = 0 } = {}) {
  const world = openWorld();
  const log: string[] = [];
  const warnings: string[] = [];
  const logger = { ...SILENT, warn: (text: string) => void warnings.push(text) };
  const state = { price: 10, down: new Set(["check"]), results: {} as Record<string, unknown> };
  const work = (name: string, price?: number) => () => {
    if (state.down.has(name)) throw name === "check" ? new Error("HTTP 503") : new UnrecoverableError(`No ${name}`);
    if (price !== undefined) log.push(`${name} ${price}`);
    return price;
  };
  const charge = ({ step }: Context, price: number) =>
    step.run("charge", work("charge", price), {
      async undo() {
        if (refundMs > 0) await new Promise((resolve) => world.clock.after(refundMs, () => resolve(0)));
        work("refund", price)();
      },
    });
  const handlers: Record<string, (job: { data: Item }, context: Context) => unknown> = {
    async order(_, { step, children }) {
      await step.run("reserve", () => {}, { undo: work("release", 0) });
      const price = await step.run("quote", () => state.price);
      const run = children.run(plan(price)).catch((error: Error) => {
        if (Reflect.get(error, "code") === "would_lose_work") log.push("caught");
        throw error;
      });
      // It waits for the same children, and must not take the death of a replaced one for a failure.
      const beside = children.run({ note: item("note", 0) });
      [state.results] = await Promise.all([run, beside, step.run("check", work("check"), { backoff: "1s" })]);
    },
    mail: ({ data }) => work("mail", data.price)(),
    async sale({ data }, context) {
      await charge(context, data.price);
      await context.step.sleep("pack", "30m");
      return await context.step.run("ship", work("ship", data.price));
    },
    note() {},
    async stubborn({ data }, context) {
      await charge(context, data.price);
      await context.step.shield(async (step) => {
        await step.sleep("pack", "30m");
        await step.run("pay", work("pay", data.price), { commit: true });
      });
    },
    async payout({ data }, context) {
      await charge(context, data.price);
      await context.step.run("pay", work("pay", data.price), { commit: true });
      await context.step.sleep("settle", "30m");
      return await context.step.run("ship", work("ship", data.price));
    },
  };
  const workflows = { order: { ifExhausted: "block" } } as const;
  const handler: Handler = ({ name, data }, context) => handlers[name]!({ data: data as Item }, context);
  world.worker("q", handler, { concurrency: 1, logger, workflows, removeOnComplete: true });
  const queue = world.queue("q", { logger });
  const { id } = await queue.add("order", {}, { removeOnComplete: false });
  await world.clock.advance("5m");
  async function rerun(price: number, time: "10m" | "2h" = "2h") {
    state.price = price;
    state.down.delete("check");
    const from = (await queue.getState(id)) === "completed" ? "completed" : "dead";
    expect(await queue.retry(id, { state: from, fromStep: "quote" })).toBe("ok");
    await world.clock.advance(time);
  }
  const order = async () => {
    const job = await queue.getJob(id);
    return job?.blocked?.message ?? job?.state;
  };
  const findings = async () => (await queue.doctor()).findings;
  return { world, queue, id, log, warnings, state, rerun, order, findings };
}

it("repeats the completed children whose data has changed, and keeps the others", async () => {
  const { log, state, rerun, order, warnings, findings } = await shop((price) => ({
    fixed: item("mail", 1),
    quoted: item("mail", price),
  }));
  await rerun(10);
  expect(log).toEqual(["mail 1", "mail 10"]);
  await rerun(9);
  expect([log.slice(2), state.results]).toEqual([["mail 9"], { fixed: 1, quoted: 9 }]);
  expect([await order(), await findings()]).toEqual(["completed", []]);
  expect(warnings.filter((text) => text.includes("each child of children.run"))).toHaveLength(2);
});

it("keeps an unfinished child whose data is the same", async () => {
  const { log, rerun } = await shop((price) => ({ sale: item("sale", price) }));
  await rerun(10);
  expect(log).toEqual(["charge 10", "ship 10"]);
});

describe.each<[string, (price: number) => FlowJob, string[]]>([
  ["workflow", (price) => item("sale", price), []],
  ["workflow with a jobId", (price) => item("sale", price, { opts: { jobId: "sale" } }), []],
  ["workflow below a plain job", (price) => item("mail", price, { children: [item("sale", price)] }), ["mail 9"]],
])("an unfinished %s", (_, jobOf, rest) => {
  const replaced = ["charge 10", "refund 10", "charge 9", "ship 9", ...rest];

  it("is refunded before its successor charges", async () => {
    const { log, state, rerun, order, findings } = await shop((price) => ({ sale: jobOf(price) }), { refundMs: 5000 });
    await rerun(9);
    expect([log, state.results]).toEqual([replaced, { sale: 9 }]);
    expect([await order(), await findings()]).toEqual(["completed", []]);
  });

  it("blocks its parent if its refund fails, until that is repaired", async () => {
    const { world, queue, log, state, rerun, order } = await shop((price) => ({ sale: jobOf(price) }));
    state.down.add("refund");
    await rerun(9, "10m");
    expect([log, await order()]).toEqual([["charge 10"], expect.stringMatching(/has a failed clean-up.*by hand$/)]);
    state.down.clear();
    const [dead] = (await queue.searchJobs({ state: "dead", name: "sale" })).jobs;
    await queue.retry(dead!.id, { cleanUp: true });
    await world.clock.advance("2h");
    expect([log, await order()]).toEqual([replaced, "completed"]);
  });
});

describe("a child that has passed a commit", () => {
  const blockedShop = async () => {
    const site = await shop((price) => ({ sale: item("sale", price), payout: item("payout", price) }));
    const before = site.log.length;
    await site.rerun(9, "10m");
    return { ...site, since: () => site.log.slice(before).sort() };
  };

  it("blocks its parent, which cancels nothing and does not go on when the child completes", async () => {
    const { world, order, since, warnings } = await blockedShop();
    expect(await order()).toMatch(/child "payout".* has passed a commit.* or remove it$/);
    const { length } = warnings;
    await world.clock.advance("1h");
    expect(warnings.slice(length).filter((text) => text.includes("is blocked"))).toEqual([]);
    expect([since(), await order()]).toEqual([
      ["ship 10", "ship 10"],
      expect.stringContaining("has completed instead"),
    ]);
  });

  it("is repeated by a further rerun once it has completed", async () => {
    const { world, rerun, order, state } = await blockedShop();
    await world.clock.advance("1h");
    await rerun(9);
    expect([state.results, await order()]).toEqual([{ sale: 9, payout: 9 }, "completed"]);
  });

  it("is kept by a rerun with its old data", async () => {
    const { rerun, order, since } = await blockedShop();
    await rerun(10);
    expect([since(), await order()]).toEqual([["ship 10", "ship 10"], "completed"]);
  });
});

it("blocks if a cancelled workflow passes a commit in its shield", async () => {
  const { log, rerun, order } = await shop((price) => ({ sale: item("stubborn", price) }));
  await rerun(9);
  expect([log, await order()]).toEqual([["charge 10", "pay 10"], expect.stringContaining("has passed a commit")]);
});

it("replaces a child that it has cancelled, even if a further rerun asks for the old data", async () => {
  const { state, log, rerun, order, queue } = await shop((price) => ({
    sale: item("sale", price, { opts: { jobId: "s" } }),
  }));
  state.down.add("refund");
  await rerun(9, "10m");
  state.down.clear();
  await queue.retry("s", { cleanUp: true });
  await rerun(10);
  expect([log, await order()]).toEqual([["charge 10", "refund 10", "charge 10", "ship 10"], "completed"]);
});

it("starts no successor if the parent is cancelled while a child is refunded", async () => {
  const { world, queue, id, log, rerun } = await shop((price) => ({ sale: item("sale", price) }), {
    refundMs: 1_200_000,
  });
  await rerun(9, "10m");
  await queue.cancel(id);
  await world.clock.advance("2h");
  expect(log).toEqual(["charge 10", "refund 10", "release 0"]);
});

it("keeps the deleted children of an earlier release with a warning, and compares those that exist", async () => {
  const { world, id, log, rerun, warnings } = await shop((price) => ({
    gone: item("mail", price),
    kept: item("mail", price + 100, { opts: { removeOnComplete: false } }),
  }));
  const key = `emq:{q}:job:${id}:children`;
  for (const child of (await world.connection.command(["HKEYS", key])) as string[]) {
    const entry = String(await world.connection.command(["HGET", key, child]));
    await world.connection.command(["HSET", key, child, entry.slice(0, entry.lastIndexOf("\0"))]);
  }
  await rerun(9);
  expect(log).toEqual(["mail 10", "mail 110", "mail 109"]);
  expect(warnings.filter((text) => text.includes("cannot be compared"))).toHaveLength(1);
});

it("the rerun of a completed job without steps replaces its changed children too, and its retry does not", async () => {
  const { queue, run, settled, code, done, down, consequences } = loggedShop({});
  let draft = 1;
  code["flow"] = async (_step, work, { children }) => {
    await children.run({ same: child("cover"), changed: { ...child("page"), data: draft } });
    work("bind")();
  };
  down.add("bind");
  const id = await run();
  down.clear();
  draft = 2;
  await settled(queue.retry(id));
  expect([done, consequences()]).toEqual([["cover", "page", "bind"], []]);
  await settled(queue.retry(id, "completed"));
  expect([done.slice(3), consequences()]).toEqual([["page", "bind"], ["repeats_children"]]);
});

it.each([
  ["dead", 9],
  ["dead", 10],
  ["block", 9],
  ["block", 10],
] as const)("the failed child of a later call runs once (%s), with the price %d", async (ifExhausted, mailed) => {
  const sent: unknown[] = [];
  let price = 10;
  const world = openWorld();
  const shop = defineQueue("q", {
    workflows: { order: { ifExhausted } },
    jobs: { mail: { opts: { attempts: 1 } }, proof: {} },
  });
  const handlers = shop.handlers({
    async order(_, { step, children }) {
      const quoted = await step.run("quote", () => price);
      await children.run({ proof: shop.job("proof", quoted) });
      await children.run({ mail: shop.job("mail", Math.max(quoted, mailed)) });
    },
    proof: () => new Promise((resolve) => world.clock.after(60_000, () => resolve(0))),
    mail: ({ data }) => (price === 10 ? Promise.reject(new Error("HTTP 503")) : void sent.push(data)),
  });
  world.worker(shop, handlers, { logger: SILENT, concurrency: 2 });
  const queue = world.queue(shop, { logger: SILENT });
  const { id } = await queue.add("order", {});
  await world.clock.advance("10m");
  expect(await queue.getState(id)).toBe(ifExhausted === "dead" ? "dead" : "scheduled");
  price = 9;
  const retryMails = () => queue.retryJobs({ name: "mail" }, { onSkip() {} });
  await queue.pause();
  await queue.retry(id, { fromStep: "quote" });
  expect(await retryMails()).toBe(0);
  await queue.resume();
  for (const time of ["10s", "10m"] as const) {
    await world.clock.advance(time);
    expect(await retryMails()).toBe(0);
  }
  expect([sent, await queue.getState(id)]).toEqual([[mailed], "completed"]);
});
