/**
 * Commands that only rare paths need. The documented users have them, and a user without them loses nothing.
 *
 * @module-tag slow
 */

import { expect, it, onTestFinished } from "vitest";
import { defineQueue, type Handler, Queue, UnrecoverableError, Worker } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { startServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { PASSWORD, rulesWith } from "./access-lines.ts";

const ITEMS = Array.from({ length: 30 }, (_, at) => `item-${at}`);
const ADD = { name: "cart", data: 1 };

async function setup() {
  const server = await startServer({ tcp: true });
  onTestFinished(() => server.stop());
  /** Applies the documented rules, without one permission if it is given. */
  const applyRules = async (without?: string) => {
    for (const rule of rulesWith(["Steps"]))
      await server.command(...rule.map((word) => (without === undefined ? word : word.replace(without, "+ping"))));
  };
  const as = (username: string) => ({
    connection: { url: server.url, username, password: PASSWORD },
    logger: new RecordingLogger(),
  });
  return { server, applyRules, as, admin: { connection: server.url, logger: new RecordingLogger() } };
}

it("a worker drops the expiry that release 0.7.0 gave the history's index", async () => {
  const { server, applyRules, as } = await setup();
  const index = "emq:{mail}:gindex:history";
  await applyRules();
  await server.command("ZADD", index, "1", "entry");
  await server.command("PEXPIRE", index, "600000");
  const worker = new Worker("mail", () => {}, as("worker"));
  onTestFinished(() => worker.close());
  await until(async () => (await server.command("PTTL", index)) === -1);
  expect([await server.command("ZCARD", index), await server.command("ACL", "LOG")]).toEqual([1, []]);
});

it("a worker without RENAME leaves a job's unread messages where they are, until it has the rule", async () => {
  const { applyRules, as, admin } = await setup();
  await applyRules("+rename");
  await using queue = new Queue("mail", admin);
  for (const item of ITEMS) await queue.send("cart", "item", item, { key: item, add: ADD });
  const handled = new Set<unknown>();
  const takeOne: Handler = async (_, { step }) => void handled.add((await step.wait("item")).data);
  const options = { ...as("worker"), lease: "1s", heartbeatInterval: 100, crashLimit: 100 } as const;
  const worker = new Worker("mail", takeOne, options);
  onTestFinished(() => worker.close());
  await until(() => options.logger.lines.length > 0);
  expect(options.logger.lines[0]?.message).toMatch(/needs RENAME .* has changed nothing/);
  await applyRules();
  await until(() => handled.size === ITEMS.length);
  expect([...handled]).toEqual(ITEMS);
  expect((await queue.doctor()).findings).toEqual([]);
});

it("a sender without RENAME cannot pass on the messages of a dead job, and can with the rule", async () => {
  const { applyRules, as, admin } = await setup();
  await applyRules("+rename");
  await using queue = new Queue("mail", as("sender"));
  await using other = new Queue("mail", admin);
  for (const item of ITEMS) await other.send("cart", "item", item, { key: item, add: ADD });
  const handled: unknown[] = [];
  const takeOne: Handler = async (_, { step }) => void handled.push((await step.wait("item")).data);
  // The first job passes its messages on. The second has inherited them, and so keeps them.
  const failing = new Worker("mail", () => Promise.reject(new UnrecoverableError("No cart")), admin);
  await until(async () => (await other.getJobCounts("dead")).dead === 2);
  await failing.close();
  const worker = new Worker("mail", takeOne, admin);
  onTestFinished(() => worker.close());
  const send = () => queue.send("cart", "item", "last", { add: ADD });
  await expect(send()).rejects.toMatchObject({ code: "permission" });
  expect(await other.getState("cart")).toBe("dead");
  await applyRules();
  await send();
  await until(() => handled.includes("last"));
  expect(handled).toEqual([...ITEMS, "last"]);
});

it.each(["+evalsha_ro", "+hstrlen"])("a user without %s cancels plain jobs one by one", async (permission) => {
  const { server, applyRules, as } = await setup();
  await applyRules(permission);
  await using queue = new Queue("mail", as("worker"));
  await queue.addBulk(ITEMS.map(() => ({ ...ADD, opts: { tags: ["a"] } })));
  expect(await queue.cancelJobs({ tag: "a" })).toBe(ITEMS.length);
  expect(await server.command("ZCARD", "emq:{mail}:pending")).toBe(0);
});

it("a user who may not list lanes cancels by a definition's tag outside them, and is told so", async () => {
  const { applyRules, as, admin } = await setup();
  await applyRules();
  const options = as("worker");
  await using queue = new Queue(defineQueue("mail", { jobs: { cart: {} }, tags: () => ["a"] }), options);
  await using byName = new Queue("mail", admin);
  await byName.add("cart", {});
  expect([await queue.cancelJobs({ tag: "a" }), options.logger.messages("warn")]).toEqual([1, []]);
  await byName.add("cart", {}, { lane: "acme" });
  expect(await queue.cancelJobs({ tag: "a" })).toBe(0);
  expect(options.logger.messages("warn")).toEqual([expect.stringContaining("permissions to list lanes")]);
});
