/** A limiter on a cluster, used by a worker and by sandboxes of another queue. */

import { expect, it, onTestFinished } from "vitest";
import { useCluster } from "../../support/server/use-server.ts";
import { echomq, writeModule } from "../integration/sandbox/sandboxed.ts";

const cluster = useCluster();

it("limits each key across queues, nodes and sandboxes", async () => {
  const connection = `valkey-cluster://127.0.0.1:${cluster().primaries[0]?.port}`;
  const limits = { connection, concurrency: 1, rate: { max: 4, duration: "1h" }, maxWait: "1m" } as const;
  const limiter = new echomq.Limiter("api", limits);
  const file = writeModule(`
    import { Limiter } from "echomq";
    const limiter = new Limiter("api", ${JSON.stringify(limits)});
    export default (job, context) => limiter.run(context, () => {}, { key: job.lane });`);
  const options = { connection, concurrency: 2, attempts: 1, removeOnComplete: false };
  const workers = [
    new echomq.Worker("a", (job, context) => limiter.run(context, () => {}, { key: job.lane }), options),
    new echomq.Worker("b", file, { ...options, sandbox: "thread" }),
  ];
  const queues = ["a", "b"].map((name) => new echomq.Queue(name, { connection }));
  onTestFinished(async () => void (await Promise.all([...workers, ...queues, limiter].map((each) => each.close()))));
  const jobs = [..."uvwxyz".repeat(3)].map((lane) => ({ name: "call", data: {}, opts: { lane } }));
  await Promise.all(queues.map((queue) => queue.addBulk(jobs)));
  const totals = async () => {
    const [a, b] = await Promise.all(queues.map((queue) => queue.getJobCounts()));
    return [a.completed + b.completed, a.scheduled + b.scheduled];
  };
  await expect.poll(totals, { timeout: 30_000 }).toEqual([6 * 4, 6 * 2]);
});

it("is rejected in a sandbox that has no server", async () => {
  const file = writeModule(`
    import { Limiter } from "echomq";
    new Limiter("api", { connection: "memory:", concurrency: 1 });
    export default () => {};`);
  const worker = new echomq.Worker("a", file, { connection: "memory:", sandbox: "thread" }).on("error", () => {});
  onTestFinished(() => worker.close());
  await expect(worker.waitUntilReady()).rejects.toThrow("needs a server connection");
});
