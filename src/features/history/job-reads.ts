/** Reads one job by its ID or `jobId`, from memory or else from history. A job in memory costs nothing extra. */

import type { Engine } from "../../core/engine/engine.ts";
import { PLACEHOLDER_ID } from "../../protocol/shared-values.ts";
import { findId } from "../command/id-lookup.ts";
import { Jobs } from "../command/job-commands.ts";
import { findRunInMemory } from "../command/kept-runs.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { isJobId } from "../deduplication/dedup-name.ts";
import { historyOf } from "./history.ts";
import { assertNeedsNoDatabase, HistoryReader, jobNameOf } from "./history-reader.ts";
import { HistoryView } from "./history-view.ts";

/** Returns the ID of the job that holds a `jobId`, or else of its run that ended last. An ID is returned as it is. */
export async function findRun(place: QueuePlace, idOrAlias: string, reader = HistoryReader.of(place)): Promise<string> {
  const holder = await findId(new Jobs(place.engine), place.queue, idOrAlias);
  if (holder !== PLACEHOLDER_ID || holder === idOrAlias) return holder;
  const last = await reader?.last(jobNameOf(idOrAlias));
  return typeof last === "object" ? last.id : PLACEHOLDER_ID;
}

/** Like {@link findRun}, for reports, which also find a kept workflow that history does not have. */
export async function findReportedRun(place: QueuePlace, idOrAlias: string): Promise<string> {
  if (isJobId(idOrAlias)) return idOrAlias;
  const id = historyOf(place.engine) === undefined ? PLACEHOLDER_ID : await findRun(place, idOrAlias);
  return id === PLACEHOLDER_ID ? await findRunInMemory(place.engine, place.queue, idOrAlias) : id;
}

/**
 * Returns what `read` finds of a job. If it misses the job, it is called again with a view that includes history.
 *
 * @throws EchoMQError `history_unavailable`.
 */
export async function readJob<Found>(
  place: QueuePlace,
  idOrAlias: string,
  read: (engine: Engine, id: string) => Promise<Found>,
): Promise<Found> {
  const reader = HistoryReader.of(place);
  // For a generated ID, it waits as long as a write does, so that calls reach the server in their order.
  const id = await (isJobId(idOrAlias) ? idOrAlias : findRun(place, idOrAlias, reader));
  const found = await read(place.engine, id);
  if (!isMissing(found)) return found;
  await assertNeedsNoDatabase(place);
  if (id === PLACEHOLDER_ID || reader === undefined) return found;
  return await HistoryView.use(place.engine, reader.history, (view) => {
    view.readers.set(place.queue, reader);
    return read(view.engine, id);
  });
}

/** The ways in which readers say that there is no such job. */
function isMissing(found: unknown): boolean {
  const state: unknown = typeof found === "object" ? Reflect.get(found ?? {}, "state") : found;
  return found === undefined || state === "gone" || state === "absent";
}
