/** Runs the main features through the public API, to check a server or a restriction. */

import { expect, onTestFinished } from "vitest";
import {
  type ConnectionInput,
  EventStream,
  Queue,
  QueueEvents,
  StreamConsumer,
  Worker,
} from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { type ServerOptions, startServer, type TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";

/** Closes the value when the test ends. */
export function closing<Value extends { close(): Promise<unknown> }>(value: Value): Value {
  onTestFinished(async () => void (await value.close()));
  return value;
}

/** Starts a server that ends with the test. */
export async function ownServer(options?: ServerOptions): Promise<TestServer> {
  const server = await startServer(options);
  onTestFinished(() => server.stop());
  return server;
}

/** Checks a retry, its result, events, reads and a stream. Leaves the worker and the stream consumer idle. */
export async function everydayUse(connection: ConnectionInput, name = "mail"): Promise<void> {
  const options = { connection, logger: new RecordingLogger() };
  const seen: string[] = [];
  // The second listener extends the marker of the first.
  for (let n = 0; n < 2; n++) {
    const events = closing(new QueueEvents(name, options));
    events.on("completed", () => seen.push("event"));
    await events.waitUntilReady();
  }
  const queue = closing(new Queue(name, options));
  const { id } = await queue.add("a", 21, { attempts: 2, backoff: 1, removeOnComplete: false });
  expect((await queue.getJobCounts()).pending).toBe(1);
  closing(new Worker(name, (job) => (job.attempt === 1 ? Promise.reject(new Error("once")) : 42), options));
  expect(await queue.result(id)).toBe(42);
  await closing(new EventStream(name, "paid", options)).append({ n: "1" });
  closing(new StreamConsumer(name, "paid", () => void seen.push("record"), { ...options, group: "g", from: "start" }));
  await until(() => seen.length === 3);
  expect(options.logger.lines.filter(({ level }) => level === "error")).toEqual([]);
}
