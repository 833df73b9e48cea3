/** Each mistake is found by the expected story, with a hint that fits it, and its corrected twin passes that story. */

import assert from "node:assert/strict";
import { expect, it, vi } from "vitest";
import { checkFaults, type FaultScenario } from "../../../../../src/integrations/testing/index.ts";
import { billing, createFakes, failureOf, jobs, ordering, shop } from "./scenarios.ts";

const paidIfShipped: Parameters<typeof ordering>[1] = ({ paid, rows }) =>
  assert.equal(paid(), rows.has("shipped") ? 30 : 0);

const MISTAKES: [name: string, only: string, hint: string, scenario: (isFixed: boolean) => FaultScenario][] = [
  [
    "a key from the clock",
    "lost-reply at bill/pay.charge",
    "with other arguments",
    (isFixed) => billing(({ pay }, id) => pay.charge(30, isFixed ? id : `${Date.now()}`)),
  ],
  [
    "a swallowed error",
    "error at bill/pay.charge",
    "did not throw the error",
    (isFixed) => billing(({ pay }, id) => (isFixed ? pay.charge(30, id) : pay.charge(30, id).catch(() => {}))),
  ],
  [
    "an error that is swallowed after one repeat",
    "outage at bill/pay.charge",
    "Rethrow the last error",
    (isFixed) =>
      billing(({ pay }, id) =>
        pay
          .charge(30, id)
          .catch(() => pay.charge(30, id))
          .catch(isFixed ? undefined : () => {}),
      ),
  ],
  [
    "a check and a write that another job overtakes",
    "slow at bill/db.set",
    "a value that you read earlier",
    (isFixed) => async (world, tools) => {
      const { db, rows } = createFakes(tools);
      const save = async ({ data }: { data: unknown }) => {
        if (Number((await db.get("version")) ?? 0) < Number(data)) await db.set("version", data);
      };
      world.worker(jobs, save, { concurrency: isFixed ? 1 : 2 });
      await world.queue(jobs).addBulk([1, 2].map((data) => ({ name: "bill", data })));
      await world.drain();
      assert.equal(rows.get("version"), 2);
    },
  ],
  [
    "a call that is not awaited",
    "error at bill/pay.charge",
    "Await the call",
    (isFixed) => billing(({ pay }, id) => (isFixed ? pay.charge(30, id) : void pay.charge(30, id))),
  ],
  [
    "a flag that only finally clears",
    "crash at bill/db.set",
    "left out a call of pay.charge",
    (isFixed) =>
      billing(async ({ db, pay }, id) => {
        if ((await db.get("busy")) === true && !isFixed) return;
        try {
          await db.set("busy", true);
          await pay.charge(30, id);
        } finally {
          await db.set("busy", false);
        }
      }),
  ],
  [
    "a retry that rejects its own row",
    "lost-reply at bill/db.set",
    "an error of its own",
    (isFixed) =>
      billing(async ({ db, pay, rows }, id) => {
        await pay.charge(30, id);
        if (rows.has("invoice") && !isFixed) throw new Error("duplicate key");
        await db.set("invoice", 30);
      }),
  ],
  [
    "an effect outside a step",
    "replay at order/save",
    "outside steps",
    (isFixed) =>
      ordering(async ({ pay, db }, step) => {
        await (isFixed ? step.run("pay", ({ key }) => pay.charge(30, key)) : pay.charge(30));
        await step.run("save", () => db.set("paid", true));
        await step.run("ship", () => db.set("shipped", true));
      }),
  ],
  [
    "a stored token that expires",
    "outage at order/pay/pay.charge",
    "may have expired",
    (isFixed) =>
      ordering(async ({ pay }, step) => {
        const expiresAt = await step.run("login", () => Date.now() + 3_600_000);
        await step.run("pay", async ({ key }) => {
          if (!isFixed && Date.now() > expiresAt) throw new Error("The token has expired");
          await pay.charge(30, key);
        });
      }),
  ],
  [
    "an undo that needs the result",
    "lost-reply at order/pay/pay.charge, then cancel at order/pay",
    "even one without a result",
    (isFixed) =>
      ordering(
        ({ pay, rows }, step) =>
          step
            .run("pay", ({ key }) => pay.charge(30, key).then(() => key), {
              undo: ({ result, stepKey }) => pay.refund(isFixed ? stepKey : (result ?? "")),
            })
            .then(() =>
              step.run("ship", () => void rows.set("shipped", true), { commit: true, undo: () => rows.clear() }),
            ),
        paidIfShipped,
      ),
  ],
  [
    "an undo without a key",
    "cancel at order/pay, then lost-reply at order/undo pay/pay.charge",
    "pay.charge was repeated.",
    (isFixed) =>
      ordering(
        ({ pay, paid }, step) =>
          step.run("pay", ({ key }) => pay.charge(30, key), {
            undo: ({ key, attempt }) => (paid() > 0 || attempt > 1) && pay.charge(-30, isFixed ? key : undefined),
          }),
        ({ paid }) => assert.ok(paid() >= 0),
      ),
  ],
  [
    "a test that counts calls",
    "lost-reply at bill/send",
    "with the same key",
    (isFixed) =>
      async (world, { service }) => {
        const send = service(
          "send",
          vi.fn(async (_key: string) => {}),
        );
        world.worker(jobs, (job) => send(job.id));
        await world.queue(jobs).addAndWait("bill", {});
        expect(isFixed ? new Set(send.mock.calls.flat()) : send.mock.calls).toHaveLength(1);
      },
  ],
  [
    "a mock that replies once",
    "lost-reply at bill/read",
    "mockResolvedValueOnce",
    (isFixed) =>
      async (world, { service }) => {
        const read = service(
          "read",
          vi.fn<() => Promise<number>>()[isFixed ? "mockResolvedValue" : "mockResolvedValueOnce"](1),
        );
        world.worker(jobs, () => read());
        expect(await world.queue(jobs).addAndWait("bill", {})).toBe(1);
      },
  ],
  [
    "a pure step with one attempt",
    "error at order/sum",
    "fails as a whole",
    (isFixed) =>
      ordering(async ({ pay }, step) => {
        const euros = await step.run("sum", () => 30, isFixed ? {} : { attempts: 1 });
        await step.run("pay", ({ key }) => pay.charge(euros, key));
      }),
  ],
  [
    "a mark before the work, all through one method",
    "error at bill/query#3",
    "left out a call of query",
    (isFixed) =>
      async (world, { service }) => {
        const rows = new Set<string>();
        const query = service("query", async (verb: "has" | "add", row: string) => rows[verb](row) === true);
        world.worker(jobs, async () => {
          if (await query("has", "done")) return;
          for (const row of isFixed ? ["invoice", "done"] : ["done", "invoice"]) await query("add", row);
        });
        await world.queue(jobs).addAndWait("bill", {});
        assert.ok(rows.has("invoice"));
      },
  ],
  [
    "a fallback after a call in doubt",
    "lost-reply at order/card/pay.charge, then outage at order/card/pay.charge#2",
    "before you fall back",
    (isFixed) =>
      ordering(async ({ pay }, step, signal) => {
        await step
          .run("card", () => pay.charge(30, "card"), { attempts: 2 })
          .catch(async () => {
            signal.throwIfAborted();
            if (isFixed) await step.run("void", () => pay.refund("card"));
            await step.run("bank", () => pay.charge(30, "bank"));
          });
      }),
  ],
  [
    "a job that a step adds by itself",
    "lost-reply at order/add",
    "step.add",
    (isFixed) => async (world, tools) => {
      const { pay, paid } = createFakes(tools);
      const queue = world.queue(jobs);
      const add = async () => void (await queue.add("bill", {}));
      world.worker(jobs, (job) => pay.charge(30, isFixed ? "order-1" : job.id));
      world.worker(shop, shop.handlers({ order: (_job, { step }) => step.run("add", add) }));
      await world.queue(shop).add("order", {});
      await world.drain();
      assert.equal(paid(), 30);
    },
  ],
  [
    "a refund after an outage",
    "outage at order/save/db.set",
    "The attempts ran out",
    (isFixed) =>
      ordering(async ({ pay, db }, step) => {
        await step.run("pay", ({ key }) => pay.charge(30, key), { undo: ({ stepKey }) => pay.refund(stepKey) });
        await step.run("save", () => db.set("paid", true), isFixed ? {} : { attempts: 3 });
      }),
  ],
];

it.for(MISTAKES)("%s", { timeout: 120_000 }, async ([, only, hint, scenario]) => {
  const { message, details } = await failureOf(scenario(false));
  expect(details["only"], message).toBe(only);
  expect(/^Hint: .*/m.exec(message)?.[0]).toContain(hint);
  await checkFaults(scenario(true), { only });
});
