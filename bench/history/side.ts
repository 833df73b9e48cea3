/** A client of the suite `history`, in a process of its own. Workers, archivers and readers each get one. */

import assert from "node:assert/strict";
import { randomInt, randomUUID } from "node:crypto";
import { Archiver, Queue } from "../../dist/index.js";
import { percentile, startMeter, waitedMs } from "../meter.mjs";
import { untilArchived } from "./backlog.ts";
import { billing, endJobs, type Report, startWorker } from "./billing.ts";
import { historyAt } from "./databases.ts";
import { BACKLOG_READS, JOB_READS, PAGE_READS } from "./reads.ts";
import type { Seed } from "./seed.ts";

const READS = { ...JOB_READS, ...PAGE_READS, ...BACKLOG_READS };
const WARM_UP_SHARE = 0.2;

/** A clock that stands still while this thread waits for a core. A wait between the readings would set it back. */
function ownTimeMs(): number {
  const [before, now, after] = [waitedMs(), performance.now(), waitedMs()];
  return before === after ? now - after : ownTimeMs();
}

/** Returns the longest time between two turns of the event loop during `work`, without any wait for a core. */
async function longestBlockMs(work: () => Promise<unknown>): Promise<number> {
  let [last, longest] = [ownTimeMs(), 0];
  const note = () => {
    const before = last;
    last = ownTimeMs();
    longest = Math.max(longest, last - before);
  };
  const timer = setInterval(note, 1);
  await work().finally(() => clearInterval(timer));
  note();
  return longest;
}

export async function open({ connection, url }: { readonly connection: string; readonly url: string }) {
  const options = { connection, history: historyAt(url) };
  const queue = new Queue(billing, options);
  await queue.waitUntilReady();
  return {
    attach: () => queue.setHistory("attach"),

    endJobs: (count: number) => endJobs({ queue, connection }, count, () => `order-${randomUUID()}`),

    /** Saves what waits, in the archiver's own rounds. */
    async archive(rows: number) {
      const read = startMeter(0);
      await using archiver = new Archiver(billing, options);
      await archiver.waitUntilReady();
      const blockMs = await longestBlockMs(() => untilArchived(connection, billing.name));
      return { ...read(rows), blockMs };
    },

    async read({ name, seed, calls }: { name: keyof typeof READS; seed: Seed; calls: number }) {
      const read = () => READS[name](queue, seed, randomInt(seed.rows));
      for (let at = 0; at < calls * WARM_UP_SHARE; at++) await read();
      const [times, counts]: [number[], number[]] = [[], []];
      const meter = startMeter(0);
      while (times.length < calls) {
        const startedAt = performance.now();
        counts.push(await read());
        times.push(performance.now() - startedAt);
      }
      const jobs = percentile(counts, 0.5);
      // A call may spend its whole budget on a backlog, and return only a cursor.
      assert.ok(jobs > 0 || name in BACKLOG_READS, `"${name}" has found nothing`);
      return { ...meter(calls), jobs, medianMs: percentile(times, 0.5), highMs: percentile(times, 0.95) };
    },

    /** Runs a report until it dies, which retains it, and then removes it from memory. */
    async endReport(report: Report) {
      await using worker = startWorker(connection);
      const failed = new Promise((resolve) => worker.on("failed", resolve));
      const { id } = await queue.add("report", report);
      await failed;
      await worker.close();
      await queue.remove(id);
      return id;
    },

    readReport: async ({ id, steps }: Report & { id: string }) => ({
      blockMs: await longestBlockMs(async () => assert.equal((await queue.getSteps(id)).length, steps)),
    }),

    retryReport: async (id: string) => ({ blockMs: await longestBlockMs(() => queue.retry(id, { force: true })) }),

    /** Completes the retried report. Call it in the process in which that has died. */
    async completeReport() {
      await using worker = startWorker(connection);
      await new Promise((resolve) => worker.on("completed", resolve));
    },
  };
}
