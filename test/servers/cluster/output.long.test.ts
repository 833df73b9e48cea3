/** Output on every primary of a cluster, whose watchers share one subscriber that loses its connection. */

import { describe, expect, it, onTestFinished } from "vitest";
import { type Handler, Queue, Worker } from "../../../src/index.ts";
import { RecordingLogger } from "../../../src/integrations/testing/test-ports.ts";
import { useCluster } from "../../support/server/use-server.ts";
import { until } from "../../support/until.ts";
import { collect, shown } from "../../unit/features/output/watcher.ts";
import { liveWorkflows } from "../integration/worker/live-workflows.ts";

const NUMBERS = Array.from({ length: 300 }, (_, at) => at);

const handler: Handler = async (_, { step, output }) => {
  const write = async (numbers: number[]) => {
    for (const number of numbers) await output(number);
  };
  await step.run("first", () => write(NUMBERS.slice(0, 100)));
  await step.wait("go");
  await step.run("second", () => write(NUMBERS.slice(100)));
};

describe("output on a cluster", () => {
  const cluster = useCluster();

  const seeds = () => ({
    cluster: cluster().primaries.map(({ port }) => ({ host: "127.0.0.1", port: port as number })),
  });

  it("watches, cancels and restarts workflows", () => liveWorkflows(seeds()));

  it("reaches its watchers without a gap or a repeat", async () => {
    const { primaries } = cluster();
    const options = { connection: seeds(), logger: new RecordingLogger() };
    // Each of these queues is on another primary.
    const jobs = ["a", "b", "c"].map(async (name) => {
      const [queue, worker] = [new Queue(name, options), new Worker(name, handler, options)];
      onTestFinished(async () => void (await Promise.all([queue.close(), worker.close()])));
      const { id } = await queue.add("flow", {});
      const watch = collect(queue.watch(id));
      await until(() => shown(watch.events).length === 100);
      return { ...watch, resume: () => queue.send(id, "go") };
    });
    const watches = await Promise.all(jobs);
    await Promise.all(watches.map(({ resume }) => resume()));
    await Promise.all(primaries.map((node) => node.command("CLIENT", "KILL", "TYPE", "pubsub")));
    for (const { done } of watches) expect(shown(await done)).toEqual(NUMBERS);
  });
});
