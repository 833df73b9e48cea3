/** Counts the requests of an idle worker with default settings, as a service that bills per request would. */

import { on } from "node:events";
import { Redis } from "iovalkey";
import { expect, it, onTestFinished } from "vitest";
import { Worker } from "../../../../src/index.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { pause } from "./setup-worker.ts";

const server = useServer();

/**
 * The names of the commands that clients send in exactly one minute of the server's clock, from the next one on.
 *
 * The server's counters cannot give this: they include the connections that read them, and two readings are always
 * more than a minute apart, so they can enclose one more round of each timer.
 */
async function requestsInNextMinute(): Promise<string[]> {
  const monitor = await new Redis(server().socketPath, { lazyConnect: true }).monitor();
  onTestFinished(() => monitor.disconnect());
  const names: string[] = [];
  let endsAt: number | undefined;
  for await (const [seconds, [name], source] of on(monitor, "monitor")) {
    endsAt ??= Number(seconds) + 60;
    if (Number(seconds) >= endsAt) break;
    if (source !== "lua") names.push(String(name));
  }
  return names;
}

it("an idle worker sends at most 25 requests a minute, pings included", async () => {
  const worker = new Worker("idle", () => {}, { connection: server().url });
  onTestFinished(() => worker.close());
  await worker.waitUntilReady();
  // The first seconds are not idle: the worker loads its scripts and registers again with its longer interval.
  await pause(12_000);
  const requests = await requestsInNextMinute();
  console.info(`measured: ${requests.length} requests in an idle minute`);
  expect(new Set(requests)).toEqual(new Set(["EVALSHA", "BLPOP", "EXISTS", "PING"]));
  expect(requests.length, requests.join(" ")).toBeLessThanOrEqual(25);
  expect(worker.health().isConsuming).toBe(true);
}, 180_000);
