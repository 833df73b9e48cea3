/** The shared steps of the commands that show one job, which may have left memory. */

import type { Engine } from "../../core/engine/engine.ts";
import type { QueuePlace } from "../../features/command/queue-keys.ts";
import { isUnsearched } from "../../features/history/history-reader.ts";
import { withPastJobs } from "../../features/history/history-view.ts";
import { findReportedRun } from "../../features/history/job-reads.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import { type JobCall, type QueueCall, withQueue } from "../connection/server-command.ts";
import { printWarning } from "../terminal/host-logger.ts";

/**
 * Calls `read` with the generated ID of the call's job, and with an engine that also shows history. `undefined` means
 * that there is no such job.
 */
export async function readReport<Report>(
  call: JobCall,
  read: (job: { core: QueueCore; view: Engine; id: string }) => Promise<Report | undefined>,
): Promise<Report | undefined> {
  return await withQueue(call, async (core, engine) => {
    const place = { engine, queue: call.queue };
    const id = await findReportedRun(place, call.id);
    const report = await withPastJobs(engine, (view) => read({ core, view, id }));
    if (report === undefined) await warnIfUnsearched(call, place);
    return report;
  });
}

/** Keeps a miss in memory from passing for one in history. */
export async function warnIfUnsearched({ host }: Pick<QueueCall, "host">, place: QueuePlace): Promise<void> {
  if (await isUnsearched(place))
    printWarning(host, "the queue's history was not searched: use --history or ECHOMQ_HISTORY");
}
