/** Warnings for features that protocol 3 clients do not honour. */

import { expect, it } from "vitest";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import { QueueEventsCore } from "../../../../src/features/event/queue-events.ts";
import { FlowProducerCore } from "../../../../src/features/queue/flow-producer.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

function setup(wireVersion: string) {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports, wireVersion });
  const lease = { engine, release: async () => {} };
  const queue = new QueueCore<Record<string, unknown>>("q", lease, { node: 1 });
  const flows = new FlowProducerCore(lease, { node: 2 });
  const flow = (opts: object, childOpts: object) =>
    flows.add({ name: "a", queueName: "q", opts, children: [{ name: "b", queueName: "q", opts: childOpts }] });
  const warned = () => ports.logger.lines.flatMap(({ fields }) => fields.feature ?? []);
  return { engine, lease, queue, flow, warned };
}

type Use = (context: ReturnType<typeof setup>) => unknown;

const OPTIONS = { attempts: 1, backoff: "1h", timeout: "1s", keepLogs: 1, keepResult: "1m", priority: 1, lifo: true };

const cancelActive: Use = async ({ engine, queue }) => {
  const { id } = await queue.add("a", 1);
  await new Jobs(engine).claim("q", 30_000);
  await queue.cancel(id);
};

it.each<[string, Use]>([
  ...Object.entries(OPTIONS).map(([name, value]): [string, Use] => [
    name,
    ({ queue }) => queue.add("a", 1, { [name]: value }),
  ]),
  ["expireIn", ({ lease }) => new QueueCore("q", lease, { defaultJobOptions: { ttl: "1h" } })],
  ["deduplication without a ttl", ({ queue }) => queue.add("a", 1, { deduplication: { id: "d" } })],
  ["ordered lanes", ({ queue }) => queue.lane("a").ordered(true)],
  ["cancel() of an active job", cancelActive],
  ["addAndWait() and result()", ({ queue }) => expect(queue.result("JOB00000000001")).rejects.toThrow()],
  ["QueueEvents", ({ lease }) => new QueueEventsCore("q", lease).close()],
  ["the delay or lane of a parent", ({ flow }) => flow({ delay: "1h" }, {})],
  ['onFailure: "continue"', ({ flow }) => flow({}, { continueParentOnFailure: true })],
  ['onFailure: "remove"', ({ flow }) => flow({}, { onFailure: "remove" })],
  ["removeOnComplete", ({ flow }) => flow({}, { removeOnComplete: 5 })],
  ["removeOnFail", ({ flow }) => flow({}, { removeOnFail: true })],
])("warns once about %s, and only in shared mode", async (feature, use) => {
  const [shared, own] = [setup("echomq:3.0.0"), setup("echomq:4.0.0")];
  for (const context of [shared, shared, own]) await use(context);
  expect([shared.warned(), own.warned()]).toEqual([[feature], []]);
});

it("does not warn about features that work on both sides", async () => {
  const { queue, flow, warned } = setup("echomq:3.0.0");
  const job = await queue.add("a", 1, {
    lane: "a",
    delay: "1s",
    jobId: "é",
    removeOnComplete: true,
    removeOnFail: false,
  });
  await queue.cancel(job.id);
  await flow({}, { onFailure: "ignore", delay: "1s" });
  expect(warned()).toEqual([]);
});
