// Timers are faked before the package loads, as with `fakeTimers.enableGlobally`.
jest.useFakeTimers();

const { runEverywhere, runJob } = require("./run-job.cjs");
const { Redis } = require("ioredis");
const { Queue, Worker } = require("echomq");

test("runs jobs", async () => {
  expect(await runEverywhere({ Queue, Worker })).toEqual([42, 42, 42]);
});

test("runs a delayed job in memory when time advances", async () => {
  const options = { connection: "memory:" };
  const handler = jest.fn();
  const queue = new Queue("delayed", options);
  const worker = new Worker("delayed", handler, options);
  const completed = new Promise((resolve) => worker.once("completed", resolve));
  await queue.add("later", {}, { delay: "1m" });
  await jest.advanceTimersByTimeAsync(59_000);
  expect(handler).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(2000);
  await completed;
  expect(handler).toHaveBeenCalledTimes(1);
  await worker.close();
  await queue.close();
});

test("runs jobs on ioredis, and on a client that connected under real timers", async () => {
  const url = process.env.VALKEY_URL;
  jest.useRealTimers();
  const client = new Redis(url);
  await client.ping();
  jest.useFakeTimers();
  for (const connection of [{ url, client: "ioredis" }, client]) {
    expect(await runJob({ Queue, Worker }, { connection })).toBe(42);
  }
  await client.quit();
});
