/** Workflows of 1 MB with default settings, on servers of 64 MB. */

import { expect, it, onTestFinished } from "vitest";
import { Limiter, Queue, snooze, Worker } from "../../../../src/index.ts";
import { slot } from "../../../../src/protocol/slot.ts";
import { runInScope } from "../../../project/docs/load-recipe.ts";
import { blocksOf } from "../../../project/docs/page.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import { until } from "../../../support/until.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { recordingPorts } from "../valkey/setup-engine.ts";
import { documents, handlers, memoryField } from "./full-server.ts";

const SMALL = { config: { maxmemory: "64mb" } };
const MEGABYTE = 1_000_000;

/** A refused add rejects. */
async function passTenTimesTheMemory(connection: string): Promise<void> {
  const options = { connection, logger: recordingPorts().logger };
  const queue = closing(new Queue(documents, options));
  closing(new Worker(documents, handlers, { ...options, concurrency: 2 }));
  const produce = async () => {
    for (let added = 0; added < 320; added++) await queue.addAndWait("convert", MEGABYTE);
  };
  await Promise.all([produce(), produce()]);
  const { completedTotal, counts } = await queue.getOverview();
  expect(completedTotal).toBe(640);
  expect(counts.completed).toBeGreaterThan(20);
}

it.each(["noeviction", "volatile-lru"])(
  "640 workflows pass a single server under %s",
  async (policy) => {
    const { url } = await ownServer({ tcp: true, config: { ...SMALL.config, "maxmemory-policy": policy } });
    await passTenTimesTheMemory(`${url}?allowEviction=true`);
  },
  180_000,
);

it("jobs in lanes, in backoff and behind limits all finish while every key that expires is evicted", async () => {
  const server = await ownServer();
  const options = { connection: server.url, logger: recordingPorts().logger };
  const queue = closing(new Queue("mail", options));
  await queue.setLimits({ lanes: { maxWaiting: 5, rate: { max: 1, duration: "50ms" } } });
  const retried = { attempts: 2, backoff: 20, keepResult: "1h" } as const;
  // More lanes than the ring holds, so that the lane index exists.
  await queue.addBulk(
    Array.from({ length: 1100 }, (_, at) => ({ name: "send", data: at, opts: { ...retried, lane: `${at}` } })),
  );
  const limiter = closing(new Limiter("provider", { ...options, concurrency: 10 }));
  const failed = new Set<string>();
  const failOnce = (id: string) => failed.has(id) || (failed.add(id) && Promise.reject(new Error("Try again")));
  closing(
    new Worker("mail", (job, context) => limiter.run(context, () => failOnce(job.id)), { ...options, concurrency: 20 }),
  );
  const evict =
    "for _,key in ipairs(redis.call('KEYS','*')) do if redis.call('PTTL',key)>0 then redis.call('DEL',key) end end";
  await until(async () => {
    await server.command("EVAL", evict, "0");
    return (await queue.getOverview()).completedTotal === 1100;
  });
  expect((await queue.doctor()).findings).toEqual([]);
}, 180_000);

it("640 workflows pass a cluster, where each queue reads its own primary", async () => {
  const cluster = await startCluster({ hasReplicas: false, server: SMALL });
  onTestFinished(() => cluster.stop());
  await passTenTimesTheMemory(cluster.url);
  for (const [at, node] of cluster.primaries.entries()) await node.command("CONFIG", "SET", "maxmemory", `${at + 1}gb`);
  for (const name of ["a", "b", "c"]) {
    const maxBytes = await memoryField(await cluster.ownerOf(slot(name)), "maxmemory");
    expect(await closing(new Queue(name, { connection: cluster.url })).getMemory()).toMatchObject({ maxBytes });
  }
}, 180_000);

it("with the manual's memory check, an outage stays within 130%, and every workflow completes", async () => {
  const { requireRoom } = await runInScope<{ requireRoom: (queue: object) => Promise<void> }>(
    blocksOf("docs/operate/sizing.md")[0]!.code,
    { snooze },
    ["requireRoom"],
  );
  const server = await ownServer(SMALL);
  const options = { connection: server.url, logger: recordingPorts().logger };
  const queue = closing(new Queue(documents, options));
  const jobs = await queue.addBulk(Array.from({ length: 150 }, () => ({ name: "convert", data: MEGABYTE })));
  const tried = new Set<string>();
  const guarded = documents.handlers({
    async convert(job, { step }) {
      await step.run("extract", async () => {
        tried.add(job.id);
        await requireRoom(queue);
        return "x".repeat(job.data);
      });
      // The outage lasts until every workflow has had its turn.
      await step.run(
        "summarize",
        () => tried.size === jobs.length || Promise.reject(new Error("The provider is down")),
      );
    },
  });
  let completed = 0;
  closing(new Worker(documents, guarded, { ...options, concurrency: 2 })).on("completed", () => completed++);
  await until(() => completed === jobs.length);
  const peak = (await memoryField(server, "used_memory_peak")) / (await memoryField(server, "maxmemory"));
  console.info(`measured: a peak of ${Math.round(peak * 100)}%`);
  expect(peak).toBeGreaterThan(1.1);
  expect(peak).toBeLessThan(1.3);
}, 180_000);
