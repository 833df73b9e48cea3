/** Finds a job by its ID or custom ID, for a viewer who may not know its queue. */

import { endpoint, OPTIONAL_TEXT, TEXT } from "./endpoint.ts";
import { namesOf } from "./overview.ts";

const QUEUES_AT_ONCE = 20;
const MATCHES_MAX = 50;

/** Looks the ID up in one queue or in all. A custom ID can match in several. */
export const findJob = endpoint({ id: TEXT, queue: OPTIONAL_TEXT }, async (services, { id, queue }) => {
  const { directory, redactor } = services;
  const names = await namesOf(services, queue);
  const lookUp = async (name: string) => {
    const { jobs } = await (await directory.get(name)).searchJobs({ id });
    return jobs.map((job) => ({ ...redactor.summary(job), queue: name }));
  };
  const matches = [];
  while (names.length > 0 && matches.length < MATCHES_MAX)
    matches.push(...(await Promise.all(names.splice(0, QUEUES_AT_ONCE).map(lookUp))).flat());
  return matches.slice(0, MATCHES_MAX);
});
