/** What the forms for a job or message know: whether its data is checked, its names, and ways to start its data. */

import { definitionOf } from "../../../features/job/definition.ts";
import type { StandardSchema } from "../../../features/payload/schema.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { definedQueue } from "../options.ts";
import { schemaExample } from "../schema-example.ts";
import { queueEndpoint, type Services, TEXT } from "./endpoint.ts";

const NAMES_MAX = 50;

/** How many jobs of each state are examined for names, and how many workflows for the messages that they took. */
const JOBS_MAX = 25;
const WORKFLOWS_MAX = 5;

/** Where the last data of each name is. The page reads it like any other, with the same redaction. */
type Last = Map<string, { readonly id: string; readonly step?: string } | undefined>;

type Schemas = Readonly<Record<string, StandardSchema>>;

/** Without a definition, nothing checks what an operator enters. */
export const definition = queueEndpoint({}, async (queue, _, { options }) => ({
  isDefined: definedQueue(options, queue.name) !== undefined,
}));

/** The job names of a queue's definition, or else those of its workers and its latest jobs. */
export const jobSuggestions = queueEndpoint({}, async (queue, _, { options }) => {
  const { jobNames, schemas } = definitionOf(definedQueue(options, queue.name))?.store ?? {};
  const [workers, jobs] = await Promise.all([queue.workers(), latestJobs(queue)]);
  const last: Last = new Map(workers.flatMap(({ names = [] }) => names.map((name) => [name, undefined])));
  for (const { id, name } of jobs.toReversed()) last.set(name, { id });
  return suggested(jobNames, schemas, last);
});

/**
 * The messages of a job's workflow in the definition, or else those that the latest jobs of its name wait for or took.
 */
export const messageSuggestions = queueEndpoint({ id: TEXT, name: TEXT }, async (queue, { id, name }, services) => {
  const { workflows } = (definitionOf(definedQueue(services.options, queue.name))?.worker ?? {}) as {
    workflows?: Record<string, { messages?: Schemas }>;
  };
  const others = (await latestJobs(queue)).filter((job) => job.name === name && job.isWorkflow && job.id !== id);
  const ids = [id, ...others.slice(0, WORKFLOWS_MAX).map((job) => job.id)];
  const schemas = workflows?.[name]?.messages;
  return suggested(schemas && Object.keys(schemas), schemas, await lastMessages(services, queue.name, ids));
});

/** Completed jobs come first, because their data is known to have worked. */
async function latestJobs(queue: QueueCore) {
  const states = ["completed", "active", "scheduled", "pending", "dead"] as const;
  const pages = await Promise.all(
    states.map((state) => queue.searchJobs({ state }, { limit: JOBS_MAX, from: "last", source: "memory" })),
  );
  return pages.flatMap(({ jobs }) => jobs);
}

async function lastMessages({ outlines }: Services, queueName: string, ids: readonly string[]): Promise<Last> {
  const last: Last = new Map();
  for (const id of ids.toReversed()) {
    const read = await outlines.read({ id, queueName });
    const entries = read === "gone" ? [] : [...read.journal.entries].sort(([, a], [, b]) => a.index - b.index);
    for (const [step, { for: names = [], message }] of entries) {
      for (const name of names) last.getOrInsert(name, undefined);
      if (message !== undefined) last.set(message, { id, step });
    }
  }
  return last;
}

function suggested(defined: readonly string[] | undefined, schemas: Schemas | undefined, last: Last) {
  return (defined ?? [...last.keys()].sort()).slice(0, NAMES_MAX).map((name) => ({
    name,
    example: schemas && Object.hasOwn(schemas, name) ? schemaExample(schemas[name]) : undefined,
    last: last.get(name),
  }));
}
