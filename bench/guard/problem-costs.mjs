/** Counts the commands of one `getProblems` call on a server, including those inside scripts. */

import { Queue, Worker } from "../../dist/index.js";
import { infoOf } from "../wire.ts";

const LANES = 10_000;

/** A worker's heartbeat can fall into a count, so the lowest of this many is taken. */
const COUNTS = 3;

/** Returns the figures by baseline key. Throws if one is above its documented bound, whatever the baseline says. */
export async function problemCosts(url) {
  const connection = { url, commandTimeoutMs: 120_000 };
  const queue = new Queue("watched", { connection });
  const figures = {};
  const processed = async () => Number((await infoOf(url, "stats")).total_commands_processed);
  async function count(name, most, options, target = queue) {
    let lowest = Infinity;
    for (let at = 0; at < COUNTS; at++) {
      const before = await processed();
      await target.getProblems(options);
      // The first `INFO` is counted too.
      lowest = Math.min(lowest, (await processed()) - before - 1);
    }
    if (lowest > most) throw new Error(`getProblems took ${lowest} commands (${name}), and may take ${most}.`);
    figures[`problems, ${name}: commands`] = lowest;
  }
  const addToLanes = (target) =>
    target.addBulk(Array.from({ length: LANES }, (_, at) => ({ name: "hang", data: {}, opts: { lane: `t${at}` } })));
  const worker = new Worker(
    "watched",
    { hang: () => new Promise(() => {}) },
    { connection, heartbeatInterval: "1m", lease: "1h" },
  );
  const abandoned = new Queue("abandoned", { connection });
  try {
    await worker.waitUntilReady();
    await count("idle queue", 15);
    await count("idle queue and maxWait", 16, { maxWait: "1h" });
    await addToLanes(abandoned);
    await addToLanes(queue);
    await count("10,000 lanes without a worker", 9000, { maxWait: 1 }, abandoned);
    await count("10,000 lanes", 50);
    await count("10,000 lanes and maxWait", 50, { maxWait: "1h" });
    await Promise.all(Array.from({ length: LANES }, (_, at) => queue.lane(`t${at}`).limit(1)));
    await count("10,000 limited lanes and maxWait", LANES + 100, { maxWait: "1h" });
    return figures;
  } finally {
    await Promise.all([worker.close({ timeout: "1s" }), queue.close(), abandoned.close()]);
  }
}
