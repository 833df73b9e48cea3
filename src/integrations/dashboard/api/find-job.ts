/** Finds a job by its ID or custom ID, for a viewer who may not know its queue. */

import * as v from "valibot";
import { findId } from "../../../features/command/id-lookup.ts";
import { readEach } from "../../../features/command/job-place.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import type { ShownJob } from "../text-redactor.ts";
import { endpoint, type InputOf, OPTIONAL_TEXT, type Services, TEXT } from "./endpoint.ts";
import { namesOf } from "./overview.ts";

export type QueuedJob = ShownJob & { readonly queue: string };

/** The history of workflows has no index by custom ID. A lookup that is repeated or likely to miss `skipsHistory`. */
const LOOKUP = { id: TEXT, queue: OPTIONAL_TEXT, skipsHistory: v.exactOptional(v.boolean()) };

/** Looks the ID up in one queue or in all. A custom ID can match one job in each. */
export async function lookUpJob(
  services: Services,
  { id, queue: only, skipsHistory = false }: InputOf<typeof LOOKUP>,
): Promise<QueuedJob[]> {
  const lookUp = async (name: string) => {
    const queue = await services.directory.get(name);
    const { jobs } = await queue.searchJobs({ id: skipsHistory ? await findId(queue[CONTEXT].jobs, name, id) : id });
    return jobs.map((job) => ({ ...services.redactor.summary(job), queue: name }));
  };
  return (await readEach(await namesOf(services, only), lookUp).catch(ignoreInvalidId))?.flat() ?? [];
}

export const findJob = endpoint(LOOKUP, lookUpJob);

/** A rejection handler for a lookup of search text, which may be too long for an ID. Rethrows other errors. */
export function ignoreInvalidId(error: unknown): undefined {
  if (isEchoMQError(error) && error.code.startsWith("invalid_")) return undefined;
  throw error;
}
