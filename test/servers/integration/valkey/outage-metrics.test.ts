/** What a scrape shows of an outage in a process that measures no queue. */

import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { processWide } from "../../../../src/protocol/package-copies.ts";
import { prometheusMetrics } from "../../../../src/runtime/telemetry/prometheus.ts";
import { until } from "../../../support/until.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";

it("counts a connection as down from its start until it is ready, and from an outage until it is closed", {
  tags: "slow",
}, async () => {
  const metrics = prometheusMetrics();
  onTestFinished(() => metrics.stop());
  const countDown = async () => Number(/^echomq_process_connections_down (\d+)$/m.exec(await metrics.text())![1]);
  // Earlier test files may have left connections in this thread, which can go down or close at any time.
  processWide("server-statuses", () => new Set()).clear();
  const server = await ownServer();
  await server.kill();
  const queue = closing(new Queue("mail", { connection: server.url, logger: new RecordingLogger() }));
  expect(await countDown()).toBe(1);
  await server.start();
  await queue.waitUntilReady();
  expect(await countDown()).toBe(0);
  await server.kill();
  await until(async () => (await countDown()) === 1);
  await queue.close();
  await until(async () => (await countDown()) === 0);
});
