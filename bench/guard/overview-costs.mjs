/** Counts the commands, including those inside scripts, after which a new dashboard has the totals of all queues. */

import { connect, Queue } from "../../dist/index.js";
import { QueueDirectory } from "../../dist/integrations/dashboard/queue-directory.js";
import { Sampler } from "../../dist/integrations/dashboard/sampler.js";

const QUEUES = 1000;
const JOBS = Array.from({ length: 20 }, () => ({ name: "job", data: {} }));

/** Returns the figure by its baseline key. */
export async function overviewCosts(url) {
  const lease = connect({ url, commandTimeoutMs: 120_000 });
  const { engine } = lease;
  const directory = new QueueDirectory(engine, { authorize: () => true });
  // On the dashboard's own connection, so that it is not overtaken by the checks that follow the totals.
  const processed = async () =>
    Number(/total_commands_processed:(\d+)/.exec(await engine.command(["INFO", "stats"]))[1]);
  try {
    for (let at = 0; at < QUEUES; at++) {
      const queue = new Queue(`queue-${at}`, { connection: engine });
      await queue.addBulk(JOBS);
      await queue.close();
    }
    const sampler = new Sampler(engine, directory);
    const before = await processed();
    await sampler.refresh("all");
    const pending = [...sampler.samples.values()].reduce((sum, { counts }) => sum + counts.pending, 0);
    if (pending !== QUEUES * JOBS.length) throw new Error(`The overview counts ${pending} jobs.`);
    return { "dashboard, totals of 1,000 queues: commands": (await processed()) - before };
  } finally {
    await directory.close();
    await lease.release();
  }
}
