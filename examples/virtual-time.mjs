/**
 * Tests a day of retries instantly and deterministically, by advancing the embedded engine's virtual clock.
 *
 *   node examples/virtual-time.mjs
 */

import { defineQueue, Queue, Worker } from "echomq";
import { checkInvariants, createTestPorts, EmbeddedEngine } from "echomq/testing";

const backups = defineQueue("backups", {
  jobs: { nightly: { opts: { attempts: 5, backoff: { type: "exponential", delay: "2h" } } } },
});

const ports = createTestPorts({ seed: 7 });
const engine = new EmbeddedEngine({ ports });
const queue = new Queue(backups, { connection: engine });

const begin = ports.clock.now();
const hours = () => Math.round((ports.clock.now() - begin) / 3_600_000);

function nightly(job) {
  console.log(`hour ${hours()}: attempt ${job.attempt}`);
  if (job.attempt < 4) throw new Error("the disk is full");
}

const worker = new Worker(backups, backups.handlers({ nightly }), { connection: engine, heartbeatInterval: "1m" });

await queue.add("nightly", {}, { delay: "8h" });
await ports.clock.advance(24 * 3_600_000);

const { counts, completedTotal } = await queue.getOverview();
console.log(`after a day: ${counts.pending + counts.scheduled} left, ${completedTotal} completed`);
console.log(`invariant violations: ${(await checkInvariants(engine, "backups")).length}`);

const closed = worker.close();
await ports.clock.advance(1000);
await closed;
