/** Advice on blocked workflows. */

import { expect } from "vitest";
import { QUEUE, type Scenario, SHIP } from "./desk.ts";

export const BLOCKED: Scenario[] = [
  {
    name: "a blocked order goes on by itself, at once, or is given up",
    covers: ["The next retry follows", "is retried every", "To give it up", "List them:", "all steps:"],
    async run({ ledger, down, start, add, advance, cli, status, follow }) {
      down.add("ship");
      start();
      const id = await add("order");
      expect(await follow(await cli("doctor"), "--blocked")).toContain(id);
      expect(await follow(await cli("job", id), "steps")).toContain("ship is down");
      await follow(await status(), "explain");
      down.clear();
      await advance("10m");
      expect(ledger).toEqual(["charge", "ship"]);
      for (const command of ["--promote", "cancel"]) {
        down.add("ship");
        await add("order");
        down.clear();
        await follow(await status(), command);
      }
      expect(ledger).toEqual(["charge", "ship", "charge", "ship", "charge", "refund"]);
    },
  },
  {
    name: "an old alert neither ships an order that was cancelled since, nor cuts a later sleep short",
    covers: [],
    async run({ ledger, down, work, start, add, advance, cli, status, follow }) {
      start({
        async order(_, { step }) {
          await step.run(SHIP, work("ship"));
          await step.sleep("nap", "3d");
          await step.run("mail", work("mail"));
        },
      });
      for (const meanwhile of [(id: string) => cli("cancel", id), () => advance("11m")]) {
        down.add("ship");
        const id = await add("order");
        const alert = await status();
        down.clear();
        await meanwhile(id);
        const before = [...ledger];
        await follow(alert.slice(alert.indexOf("at once with")), id);
        expect(ledger).toEqual(before);
      }
      expect(ledger).toEqual(["ship"]);
    },
  },
  {
    name: "a step that is done by hand is done once",
    covers: [
      "first run `echomq pause",
      "by hand, …. Afterwards",
      "complete-step",
      "goes on without calling",
      "No retry runs while",
    ],
    async run({ queue, ledger, down, start, add, advance, status, follow }) {
      down.add("ship");
      start();
      const id = await add("order");
      const alert = await status();
      await follow(alert, "pause");
      down.clear();
      await advance("11m");
      await status();
      ledger.push("by-hand");
      await follow(alert, "complete-step");
      await follow(alert, "resume");
      expect(ledger).toEqual(["charge", "by-hand"]);
      expect(await queue.getState(id)).toBe("completed");
    },
  },
  {
    name: "a blocked refund is announced as an undo, and can be done by hand",
    covers: ["complete-undo"],
    async run({ queue, ledger, down, start, add, advance, cli, status, follow }) {
      down.add("ship").add("refund");
      start();
      const id = await add("order");
      await cli("cancel", id);
      await advance("6h");
      const alert = await status();
      expect(alert).toContain('blocked at the undo of step "charge"');
      expect(alert).not.toMatch(/echomq cancel|complete-step/);
      await follow(alert, "pause");
      down.clear();
      await advance("11m");
      ledger.push("by-hand");
      await follow(alert, "complete-undo");
      await follow(alert, "resume");
      expect(ledger).toEqual(["charge", "by-hand"]);
      expect(await queue.getJob(id)).toMatchObject({ state: "dead", cleanUp: "done" });
    },
  },
  {
    name: "a handler that throws between steps has no step to do by hand",
    covers: [],
    async run({ down, work, start, add, status }) {
      down.add("ship").add("bug");
      start({ order: (_, { step }) => step.run(SHIP, work("ship"), { attempts: 1 }).catch(work("bug")) });
      await add("order");
      const alert = await status();
      expect(alert).toContain("An error blocks 1");
      expect(alert).not.toContain("by hand");
    },
  },
  {
    name: "orders whose automatic retries have stopped wait for the operator",
    covers: [
      "Its automatic retries have stopped",
      "Once you have checked",
      "`echomq search … --blocked --promote`",
      "waits for a retry, a cancellation",
    ],
    async run({ world, ledger, down, start, add, advance, status, follow }) {
      down.add("ship");
      start();
      await add("order");
      await add("order");
      world.clock.shift(23 * 3_600_000);
      await advance("11m");
      down.clear();
      await advance("11m");
      const alert = await status();
      await follow(alert, "explain");
      expect(ledger).toEqual(["charge", "charge"]);
      await follow(alert, "--id");
      expect(ledger).toEqual(["charge", "charge", "ship"]);
      await follow(alert.slice(alert.indexOf("Once you")), "--promote");
      expect(ledger).toEqual(["charge", "charge", "ship", "ship"]);
    },
  },
  {
    name: "a bulk retry names the commands for the workflows that it cannot reach",
    covers: ["run echomq search … --blocked", "To end a wait for a message", "To repeat a failed clean-up"],
    async run({ ledger, down, work, start, add, cli, follow }) {
      down.add("ship").add("refund");
      start({
        trial: (_, { step }) => step.wait("paid").then(() => step.run("mail", work("mail"))),
        async sale(_, { step }) {
          await step.run("charge", work("charge"), { undo: work("refund"), undoAttempts: 1 });
          await step.run(SHIP, work("ship"));
        },
      });
      const [, sale, trial] = [await add("order"), await add("sale"), await add("trial")];
      down.clear();
      await follow(await cli("retry", "--all"), "--blocked");
      await follow(await cli("search", "--clean-up", "failed", "--retry"), "--clean-up", { values: [sale] });
      await follow(await cli("search", "--waits-for", "paid", "--promote"), "send", { values: [trial, "paid"] });
      expect(ledger).toEqual(["charge", "charge", "ship", "refund", "mail"]);
    },
  },
  {
    name: "the command for a blocked child resumes it, but not once its order is refunded",
    covers: ["--id … --blocked"],
    async run({ ledger, down, work, charge, start, add, cli, status, follow }) {
      start({
        sale: (_, { step }) => charge(step).then(() => step.call("parcel", { queueName: QUEUE, name: "order" })),
        order: (_, { step }) => step.run(SHIP, work("ship")),
      });
      down.add("ship");
      await add("sale");
      down.clear();
      await follow(await status(), "--promote");
      expect(ledger).toEqual(["charge", "ship"]);
      down.add("ship");
      const id = await add("sale");
      down.clear();
      const alert = await status();
      expect(alert).not.toContain("echomq retry");
      await follow(alert, id);
      await cli("cancel", id);
      await follow(alert, "--promote");
      expect(ledger).toEqual(["charge", "ship", "charge", "refund"]);
    },
  },
  {
    name: "matching code frees a workflow",
    covers: ["goes on once matching code"],
    async run({ ledger, work, start, add, advance, status, follow }) {
      let version = 2;
      start({
        async order(_, { step }) {
          await step.version(version);
          await step.sleep("nap", "1m");
          await step.run(SHIP, work("ship"));
        },
      });
      await add("order");
      version = 1;
      await advance("12m");
      await follow(await status(), "explain");
      expect(ledger).toEqual([]);
      version = 2;
      await advance("1h");
      expect(ledger).toEqual(["ship"]);
    },
  },
  {
    name: "an old block does not hide an outage of another step",
    covers: [],
    async run({ down, start, add, advance, status }) {
      down.add("ship");
      start();
      await add("order");
      await advance("1h");
      down.add("charge");
      for (let at = 0; at < 5; at++) await add("order", { attempts: 3, backoff: { type: "fixed", delay: "9m" } });
      await advance("15m");
      expect(await status()).toContain('5 jobs named "order" are retrying');
      await advance("10m");
      expect(await status()).toContain('blocked at step "charge"');
    },
  },
];
