/**
 * Applications that block their event loop: `stalling-child.mjs PROGRAM URL QUEUE [ARGUMENT]`. Each line is an event.
 */

import { subscribe } from "node:diagnostics_channel";
import { readFileSync, writeSync } from "node:fs";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { defineQueue, Limiter, Queue, Worker } from "echomq";

const [program, connection, name, argument] = process.argv.slice(2);
const say = (line) => void writeSync(1, `${line}\n`);
const logger = {
  debug() {},
  info() {},
  warn: (line) => say(`warning: ${line}`),
  error: (line) => say(`error: ${line}`),
};
const options = { connection, logger };
/** Blocks without using the processor, so that many programs can run at once. */
const block = (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
const forever = () => new Promise(() => {});

const programs = {
  /** Other code blocks for 11 s while five shipments, with a timeout of 10 s, hold permits and wait for the carrier. */
  async shipments() {
    const shop = defineQueue(name, { workflows: { order: { ifExhausted: "block", opts: { timeout: "10s" } } } });
    const carrier = new Limiter(name, { ...options, concurrency: 5 });
    let calls = 0;
    const ship = async ({ signal }) => {
      const response = await fetch(argument, { signal });
      if (++calls === 5) setImmediate(() => block(11_000));
      say(await response.text());
    };
    const order = async (_job, { step }) => {
      await step.run("charge", () => {}, { undo: () => say("refunded") });
      await step.run("ship", (context) => carrier.run(context, () => ship(context)), { attempts: 1 });
    };
    void new Worker(shop, shop.handlers({ order }), { ...options, concurrency: 5 });
    const queue = new Queue(shop, options);
    await Promise.all([1, 2, 3, 4, 5].map((data) => queue.addAndWait("order", data)));
  },

  /** The start-up blocks after its first calls: at once, and again as each of its first sockets begins to connect. */
  async boot() {
    let sockets = 0;
    subscribe("net.client.socket", () => ++sockets <= 2 && setImmediate(() => block(6000)));
    const queue = new Queue(name, options);
    const calls = Promise.all([queue.add("welcome", {}), queue.getJobCounts(), queue.pause()]);
    await nextTurn();
    block(12_000);
    await calls;
    say("stored");
  },

  /** Each of the first 12 turns of the event loop takes 3 s. */
  async slowBoot() {
    const adding = new Queue(name, options).add("welcome", {});
    for (let turn = 0; turn < 12; turn++) {
      block(3000);
      await nextTurn();
    }
    await adding;
    say("stored");
  },

  /** A worker whose handler holds a permit, blocks for 36 s, and then calls a child. */
  async render() {
    const printer = new Limiter(name, { ...options, concurrency: 1 });
    const handler = async (job, { step }) => {
      if (job.name === "upload") return say("uploaded");
      const render = () => {
        say("rendering");
        block(36_000);
        return sleep(1500);
      };
      await step.run("render", (context) => printer.run(context, render));
      return await step.call("upload", { queueName: name, name: "upload", data: {} });
    };
    void new Worker(name, handler, options);
    await forever();
  },

  /** A relay is blocked in the middle of its first batch. */
  async outbox() {
    const { DatabaseSync } = await import("node:sqlite");
    const { Outbox, OutboxRelay, outboxMigration } = await import("echomq/outbox");
    const database = new DatabaseSync(":memory:");
    database.exec(outboxMigration("sqlite"));
    const outbox = new Outbox(name);
    database.exec("BEGIN");
    for (let at = 0; at < 20; at++) outbox.add(database, "welcome", at);
    database.exec("COMMIT");
    const relay = new OutboxRelay({ ...options, database });
    const relayed = new Promise((resolve) => relay.on("relayed", resolve));
    await nextTurn();
    block(Number(argument));
    await relayed;
    await relay.close();
  },

  /** One process serves two queues, and a job of the first runs out of memory. */
  async media() {
    const resize = async () => {
      await sleep(4000);
      for (const rows = []; ;) rows.push(Array.from({ length: 1e6 }, () => 0.5));
    };
    void new Worker(`${name}-images`, resize, { ...options, lease: "5s" });
    void new Worker(`${name}-mail`, () => sleep(12_000), { ...options, lease: "5s" });
    await forever();
  },

  /** Adds a job, blocks until its input ends, and adds another before it has read any socket. */
  async producer() {
    const queue = new Queue(name, options);
    await queue.add("before", {});
    await new Promise((resolve) => process.once("message", resolve));
    say("blocking");
    readFileSync(0);
    await queue.add("after", {});
  },
};

await programs[program]();
process.exit(0);
