/** Finds a job by its ID or custom ID, for a viewer who may not know its queue. */

import * as v from "valibot";
import { findId } from "../../../features/command/id-lookup.ts";
import { readEach } from "../../../features/command/job-place.ts";
import { isJobId } from "../../../features/deduplication/dedup-name.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { ifWrongType } from "../damaged-keys.ts";
import type { ShownJob } from "../text-redactor.ts";
import { endpoint, type InputOf, OPTIONAL_TEXT, type Services, TEXT } from "./endpoint.ts";
import { readLastEnding } from "./history.ts";
import { namesOf } from "./overview.ts";

export type QueuedJob = ShownJob & { readonly queue: string };

/**
 * `reach` limits a lookup that is repeated, is likely to miss, or belongs to a live view. `memory` needs no database.
 * `holder` also skips the kept runs of workflows, which have no index by custom ID.
 */
const LOOKUP = { id: TEXT, queue: OPTIONAL_TEXT, reach: v.exactOptional(v.picklist(["holder", "memory"])) };

/** Looks the ID up in one queue or in all. A custom ID can match one job in each. */
export async function lookUpJob(
  services: Services,
  { id, queue: only, reach }: InputOf<typeof LOOKUP>,
): Promise<QueuedJob[]> {
  const { directory, redactor } = services;
  const inMemory = async (name: string) => {
    const queue = await directory.get(name);
    const own = reach === "holder" ? await findId(queue[CONTEXT].jobs, name, id) : id;
    const { jobs } = await queue.searchJobs({ id: own }, { source: "memory" });
    return jobs.map((job) => ({ ...redactor.summary(job), queue: name }));
  };
  const inHistory = async (name: string) =>
    (await readLastEnding(services, await directory.get(name), id)).map((job) => ({ ...job, queue: name }));
  const names = await namesOf(services, only);
  const live = (
    await readEach(names, async (name) => (await inMemory(name).catch(ifWrongType)) ?? []).catch(ignoreInvalidId)
  )?.flat();
  if (live === undefined || reach !== undefined || (isJobId(id) && live.length > 0)) return live ?? [];
  const others = names.filter((name) => !live.some(({ queue }) => queue === name));
  const past = await readEach(others, inHistory).catch((error: unknown) => {
    // The jobs in memory can be opened without the database.
    if (live.length > 0 && isEchoMQError(error, "history_unavailable")) return [];
    throw error;
  });
  return [...live, ...past.flat()];
}

export const findJob = endpoint(LOOKUP, lookUpJob);

/** A rejection handler for a lookup of search text, which may be too long for an ID. Rethrows other errors. */
export function ignoreInvalidId(error: unknown): undefined {
  if (isEchoMQError(error) && error.code.startsWith("invalid_")) return undefined;
  throw error;
}
