/**
 * The memory of sleeping jobs, and what they cost idle workers.
 *
 * Running a million jobs up to their sleep would take minutes, so a worker runs the first ones and the server copies
 * the keys of one of them. The run fails unless the copies are as large as the originals and can resume.
 */

import { setTimeout as pause } from "node:timers/promises";
import { Queue, Worker } from "../../dist/index.js";
import { processorUs, signal } from "../meter.mjs";
import { ask, countedOf, infoOf } from "../wire.ts";
import { median, table, whole } from "./table.mjs";

const QUEUE = "sleeping";
const BASE = `emq:{${QUEUE}}:`;
const WORKERS = 10;
const JOBS_PER_CALL = 1000;
const SIZE_TOLERANCE = 0.15;

/** One garbage collection of the setup's objects would outweigh all that idle workers do in a period. */
const IDLE_PERIODS = 3;

/** Arguments: key prefix, the original's ID, and the first and last number. Returns the last copy's ID. */
const COPY_JOBS = `
local base, original, id = ARGV[1], ARGV[2], nil
local due = redis.call("ZSCORE", base .. "schedule", original)
for number = tonumber(ARGV[3]), tonumber(ARGV[4]) do
  id = string.format("JOB%011d", number)
  for _, side in ipairs({ "", ":steps", ":dependencies" }) do
    redis.call("COPY", base .. "job:" .. original .. side, base .. "job:" .. id .. side)
  end
  redis.call("ZADD", base .. "schedule", due, id)
end
return id`;

const sleeper = (_, { step }) => step.sleep("cool-off", "1d");

export async function sleepingJobs(valkey, { originals, jobs, idleMs }) {
  const queue = new Queue(QUEUE, { connection: valkey.url });
  const usedBytes = async () => Number((await infoOf(valkey.url, "memory")).used_memory);
  try {
    const empty = await idleCost(valkey, idleMs);
    const before = await usedBytes();
    const id = await runUntilAsleep(queue, valkey.url, originals);
    const originalBytes = ((await usedBytes()) - before) / originals;
    let copyId;
    for (let from = originals; from < jobs; from += JOBS_PER_CALL) {
      const range = [from, Math.min(jobs, from + JOBS_PER_CALL) - 1].map(String);
      copyId = await ask(valkey.url, "EVAL", COPY_JOBS, "0", BASE, id, ...range);
    }
    const full = await idleCost(valkey, idleMs);
    const bytes = (await usedBytes()) - before;
    const { scheduled } = await queue.getJobCounts("scheduled");
    if (scheduled !== jobs || Math.abs(bytes / jobs / originalBytes - 1) > SIZE_TOLERANCE) {
      throw new Error(`${scheduled} jobs use ${bytes / jobs} bytes each, but an original uses ${originalBytes}`);
    }
    await resume(queue, valkey.url, copyId);
    const head = ["Sleeping jobs", "Memory, MiB", "Bytes per job", "Calls/s", "Server CPU, µs/s", "Client CPU, µs/s"];
    const rows = [
      ["0", "", "", ...empty],
      [whole(jobs), whole(bytes / 2 ** 20), whole(bytes / jobs), ...full],
    ];
    return `${table(head, rows)}

Calls and CPU are for ${WORKERS} idle workers in one process, and include the server's own timers.
They are medians of ${IDLE_PERIODS} periods of ${idleMs / 1000} s.
Each job has an empty payload and one step. A worker suspended ${whole(originals)} jobs, which took
${whole(originalBytes)} bytes each, and the others are copies of one of them.`;
  } finally {
    await queue.close();
  }
}

/** Returns the ID of one of the jobs. */
async function runUntilAsleep(queue, connection, count) {
  const worker = new Worker(QUEUE, sleeper, { connection, concurrency: 100 });
  try {
    const [{ id }] = await queue.addBulk(Array.from({ length: count }, () => ({ name: "bench", data: {} })));
    while ((await queue.getJobCounts("scheduled")).scheduled < count) await pause(50);
    return id;
  } finally {
    await worker.close();
  }
}

async function idleCost({ url: connection, pid }, idleMs) {
  const workers = Array.from({ length: WORKERS }, () => new Worker(QUEUE, sleeper, { connection, concurrency: 10 }));
  const read = async () => {
    const { calls } = await countedOf(connection, ["evalsha", "evalsha_ro", "blpop"]);
    const { user, system } = process.cpuUsage();
    return [calls, processorUs(pid), user + system];
  };
  try {
    // Workers poll more often just after they start, and the process is still settling after the setup.
    await pause(idleMs * 3);
    const periods = [];
    while (periods.length < IDLE_PERIODS) {
      const before = await read();
      await pause(idleMs);
      periods.push((await read()).map((value, at) => ((value - before[at]) * 1000) / idleMs));
    }
    const [calls, ...cpuUs] = periods[0].map((_, at) => median(periods.map((period) => period[at])));
    return [calls.toFixed(1), ...cpuUs.map(whole)];
  } finally {
    await Promise.all(workers.map((worker) => worker.close()));
  }
}

async function resume(queue, connection, id) {
  const ended = signal();
  const worker = new Worker(QUEUE, sleeper, { connection });
  worker.on("completed", () => ended.tell(true));
  try {
    await queue.promote(id);
    const hasCompleted = await Promise.race([ended.heard, pause(10_000, false, { ref: false })]);
    if (!hasCompleted) throw new Error("A copied job did not complete when its sleep was ended");
  } finally {
    await worker.close();
  }
}
