/**
 * Lets the reads of one job work on a job that has left memory, or on an earlier ending of any job.
 *
 * A job in memory is read as without history, so its page never needs the database. A past job is read by the same
 * code on a view of history, so redaction, codecs and hidden queues apply to both alike.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { JobPlace } from "../../features/command/job-place.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { isJobId } from "../../features/deduplication/dedup-name.ts";
import { readAtEnding } from "../../features/history/history-endings.ts";
import { HistoryReader, isKnownToServer } from "../../features/history/history-reader.ts";
import { hasRelatives } from "../../features/history/history-restore.ts";
import { withPastJobs } from "../../features/history/history-view.ts";
import type { EndingKind } from "../../features/history/past-job.ts";
import { SnapshotCommands } from "../../features/history/snapshot-commands.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import type { Endpoint, Past, Services } from "./api/endpoint.ts";
import { OutlineCache } from "./outline-cache.ts";
import { QueueDirectory } from "./queue-directory.ts";

/** A job, and optionally the sequence number of one of its endings. */
interface JobInput {
  readonly queue: string;
  readonly id: string;
  readonly ending?: number;
}

/** Whether a queue has history, or has had it. It needs no database, and costs one command if there is none. */
export function hasHistory({ engine }: Services, queue: string): Promise<boolean> {
  return isKnownToServer(new SnapshotCommands(engine, queue));
}

/** Like {@link hasHistory}, unless the dashboard was told to leave history out. */
export async function showsHistory(services: Services, queue: string): Promise<boolean> {
  return services.options.history !== false && (await hasHistory(services, queue));
}

/**
 * Whether no action applies to what is shown. Only a past job without relatives can be retried, from its last ending.
 */
export async function isFinal({ engine, past }: Services, job: JobPlace): Promise<boolean> {
  return past !== undefined && (past.ending !== undefined || (await hasRelatives(engine, job)));
}

/** Makes the read of one job reach history. Its reply then has `past`. */
export function withPast<Input extends JobInput, Output extends object>(
  read: Endpoint<Input, Output>,
): Endpoint<Input, Output & { readonly past?: Past }> {
  return {
    ...read,
    run: (services, input) =>
      readAnywhere(services, input, async (own) => ({
        ...(await read.run(own, input)),
        ...(own.past && { past: own.past }),
      })),
  };
}

/**
 * Calls `read` with services that show the job, wherever it is.
 *
 * @throws EchoMQError `history_unavailable`, and `job_removed` for an ending that history does not have.
 */
export async function readAnywhere<Found extends object>(
  services: Services,
  { queue, id, ending }: JobInput,
  read: (services: Services) => Promise<Found>,
): Promise<Found> {
  const { engine, directory } = services;
  await directory.get(queue);
  const isRecorded = isJobId(id) && (await showsHistory(services, queue));
  if (ending !== undefined) {
    const show = (view: Engine, kind: EndingKind) =>
      readView(services, { view, past: { ending: { sequence: ending, kind } } }, read);
    const found = isRecorded ? await readAtEnding(engine, { id, queueName: queue, sequence: ending }, show) : undefined;
    if (found !== undefined) return found;
    throw new EchoMQError("job_removed", "History has no such ending. It may have expired, or have been erased.");
  }
  if (!isRecorded) return await read(services);
  const isInMemory = async () => (await engine.command(["EXISTS", new QueueKeys(queue).row(id)])) === 1;
  const readPast = async () => {
    await HistoryReader.required({ engine, queue });
    return await withPastJobs(engine, (view) => readView(services, { view, past: {} }, read));
  };
  // A job that ends or is retried during the read is read again.
  for (let wasInMemory = await isInMemory(); ; wasInMemory = !wasInMemory) {
    const found = await (wasInMemory ? read(services) : readPast());
    if ((await isInMemory()) === wasInMemory) return found;
  }
}

/** The view gets caches of its own, because it shows other steps under the same ID. */
async function readView<Found>(
  services: Services,
  { view, past }: { readonly view: Engine; readonly past: Past },
  read: (services: Services) => Promise<Found>,
): Promise<Found> {
  const directory = new QueueDirectory(view, services.options);
  try {
    return await read({ ...services, engine: view, directory, outlines: new OutlineCache(view), past });
  } finally {
    await directory.close();
  }
}
