/**
 * Gives the application's ioredis client to every class of BullMQ and EchoMQ, and checks that it stays as it was. The
 * process then has to end by itself, so no duplicate of the client may be left open.
 */

const assert = require("node:assert/strict");
const { once } = require("node:events");
const bullmq = require("bullmq");
const echomq = require("echomq");
const { createBackend } = require("echomq/bullmq");
const { Redis } = require("ioredis");

async function useBullMQ(connection, backend, name) {
  bullmq.setDefaultBackendFactory(backend);
  const queue = new bullmq.Queue(name, { connection });
  const events = new bullmq.QueueEvents(name, { connection, lastEventId: "0" });
  const producer = new bullmq.QueueEventsProducer(name, { connection });
  const flows = new bullmq.FlowProducer({ connection });
  const worker = new bullmq.Worker(name, () => connection.get("session"), { connection });
  for (const job of [await queue.add("plain", {}), (await flows.add({ name: "flow", queueName: name })).job])
    assert.equal(await job.waitUntilFinished(events), "signed in");
  await Promise.all([once(events, "custom"), producer.publishEvent({ eventName: "custom" })]);
  await worker.pause();
  await worker.resume();
  return [worker, events, producer, flows, queue];
}

async function useEchoMQ(connection) {
  const options = { connection };
  const limiter = new echomq.Limiter("provider", { ...options, concurrency: 1 });
  const queue = new echomq.Queue("own", options);
  const flows = new echomq.FlowProducer(options);
  const stream = new echomq.EventStream("own", "paid", options);
  const running = [
    new echomq.Worker("own", (_job, context) => limiter.run(context, () => connection.get("session")), options),
    new echomq.BatchWorker("batches", () => {}, options),
    new echomq.QueueEvents("own", options),
    new echomq.Scheduler(["own"], options),
    new echomq.FlowRelay(["own"], options),
    new echomq.StreamConsumer("own", "paid", () => {}, { ...options, group: "readers", from: "start" }),
  ];
  await Promise.all(running.map((part) => part.waitUntilReady()));
  assert.equal(await queue.addAndWait("plain", {}), "signed in");
  await Promise.all([flows.add({ name: "flow", queueName: "batches" }), stream.append({ order: "1" })]);
  return [...running, stream, flows, queue, limiter];
}

async function main(url) {
  const client = new Redis(Number(new URL(url).port), "127.0.0.1", {
    maxRetriesPerRequest: null,
    connectionName: "app",
  });
  await client.set("session", "signed in");
  const state = async () => ({
    socket: (await client.client("INFO")).match(/\b(id|name|flags|db|sub|psub|multi|resp)=\S*/g),
    options: { ...client.options },
  });
  const before = await state();
  const sent = new Set();
  const sendCommand = client.sendCommand.bind(client);
  client.sendCommand = (command, stream) => {
    sent.add(command.name);
    return sendCommand(command, stream);
  };
  const uses = [
    () => useBullMQ(client, createBackend(), "raw"),
    () => useBullMQ(bullmq.createIORedisClient(client), createBackend(), "adapter"),
    () => useBullMQ(client, createBackend({ connection: client }), "backend"),
    () => useEchoMQ(client),
  ];
  for (const use of uses) {
    const parts = await use();
    assert.deepEqual(await state(), before);
    for (const part of parts) await part.close();
    assert.deepEqual(await state(), before);
  }
  assert.deepEqual([...sent].sort(), ["client", "get"], "Nothing that blocks or changes the client was sent on it");
  console.log(`BullMQ ${require("bullmq/package.json").version} left the client ${client.status}`);
  await client.quit();
}

void main(process.argv[2]);
