/** Which database a client gets, and what happens without one. */

import { existsSync } from "node:fs";
import { expect, it, onTestFinished, vi } from "vitest";
import { Archiver, BatchWorker, defineQueue, Queue, Worker } from "../../../../src/index.ts";
import { checkFaults } from "../../../../src/integrations/testing/index.ts";
import { errorOf } from "../../../support/errors.ts";
import { archiveWorld, billing, closed, handlersOf, lastingStore } from "../../../support/history/archive-world.ts";
import { sqliteDatabase } from "../../../support/history/databases.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const mail = defineQueue("mail", { jobs: { run: {} }, history: { age: "400d" } });

function setVariable(value: string | undefined): void {
  vi.stubEnv("ECHOMQ_HISTORY", value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

it.each([
  [{}, "needs an age"],
  [{ age: 400 }, "could be seconds or milliseconds"],
  [{ age: "400" }, "could be seconds or milliseconds"],
  [{ age: "0s" }, "history.age"],
  [{ age: "1y" }, "Use days"],
  [{ age: "1d", required: "no" }, "history.required"],
  [{ age: "1d", maxBacklogBytes: 1 }, "history.maxBacklogBytes"],
  [{ age: "1d", url: "sqlite:a.db" }, 'no option "url"'],
  ["postgres://app:hunter2@db/app", "put the database in ECHOMQ_HISTORY"],
  [true, '{ age: "400d" }'],
  [null, '{ age: "400d" }'],
])("a definition refuses the history %j", async (history, cause) => {
  const { message } = await errorOf(() => defineQueue("mail", { jobs: { run: {} }, history }));
  expect(message).toContain(cause);
  expect(message).not.toContain("hunter2");
});

it.each([
  [undefined, "invalid_option", /Set ECHOMQ_HISTORY/],
  [" \r", "invalid_option", /Set ECHOMQ_HISTORY/],
  ["history.db", "invalid_option", /Invalid ECHOMQ_HISTORY/],
  ["postgres://app@db.invalid/app", "missing_peer", /npm install pg/],
])("with the variable %j, only a producer works, until it reads", async (value, code, message) => {
  setVariable(value);
  const options = { connection: lastingStore() };
  const refusal = { code, message: expect.stringMatching(message) };
  expect(await errorOf(() => new Worker(mail, () => {}, options))).toMatchObject(refusal);
  expect(await errorOf(() => new BatchWorker(mail, () => {}, options))).toMatchObject(refusal);
  expect(await errorOf(() => new Archiver(mail, options))).toMatchObject(refusal);
  const queue = closed(new Queue(mail, options));
  expect(await queue.getState((await queue.add("run", {})).id)).toBe("pending");
  expect(await errorOf(queue.getJob("unknown"))).toMatchObject({ ...refusal, code: "history_unavailable" });
  const other = closed(new Queue("other", options));
  expect([await other.getJob("unknown"), await other.eraseHistory({ tag: "t" })]).toEqual([undefined, 0]);
});

it("a worker's definition may come with its handlers, and the option alone turns nothing on", async () => {
  const database = sqliteDatabase();
  const world = await archiveWorld(database);
  await world.worker.close();
  const worker = closed(new Worker("billing", handlersOf(billing()), world.options));
  await world.end("run");
  await worker.close();
  expect(await world.count()).toBe(1);
  expect(() => new Worker("other", () => {}, world.options)).toThrow(/Declare history/);
  expect(() => new Archiver(defineQueue("other", { jobs: { run: {} } }), world.options)).toThrow(/needs a definition/);
});

it("each test world has a database of its own, which outlasts its clients and expires rows on virtual time", async () => {
  const { history, path } = sqliteDatabase();
  setVariable(history as string);
  const [world, other] = [openWorld(), openWorld()];
  const worker = world.worker(defineQueue("mail", { jobs: { run: {} }, history: { age: "1d" } }), () => "sent");
  const first = world.queue(mail);
  const { id } = await first.add("run", {});
  await world.advance("1h");
  await first.close();
  const queue = world.queue(mail);
  expect([await queue.getState(id), await other.queue(mail).getState(id)]).toEqual(["completed", "absent"]);
  await world.advance("26h");
  await worker.close();
  expect([await queue.getState(id), existsSync(path)]).toEqual(["absent", false]);
});

it("memory: and the workers of checkFaults do not use the variable either", { tags: "slow" }, async () => {
  const { history, path } = sqliteDatabase();
  setVariable(history as string);
  const options = { connection: "memory:open-history" };
  const worker = closed(new Worker(mail, () => "sent", options));
  const queue = closed(new Queue(mail, options));
  const job = await queue.add("run", {});
  await job.result();
  await worker.close();
  expect(await queue.getState(job.id)).toBe("completed");
  await checkFaults(async (world) => {
    world.worker(mail, () => "sent");
    const own = world.queue(mail);
    const { id } = await own.add("run", {});
    await world.advance("1h");
    expect(await own.result(id)).toBe("sent");
  });
  expect(existsSync(path)).toBe(false);
});
