/** Lists unfinished flows and reads one as a graph. */

import { readChildren } from "../../../features/flow/flow-children.ts";
import { type ParentName, readParents } from "../../../features/flow/flow-parents.ts";
import { endpoint, queueEndpoint, type Services, TEXT } from "./endpoint.ts";
import { readHead } from "./job-details.ts";
import { samplesOf } from "./overview.ts";

const QUEUES_MAX = 20;
const JOBS_PER_QUEUE = 50;
const NODES_MAX = 150;
const EDGES_MAX = 400;

const CHILD_STATES = { open: "absent", done: "completed", failed: "dead", ignored: "dead", forgotten: "dead" };

const keyOf = ({ id, queueName }: ParentName) => `${id}:${queueName}`;

/** The top-level jobs that are waiting for children. */
export const flows = endpoint({}, async (services) => {
  const samples = (await samplesOf(services, undefined)).filter(({ counts }) => counts.awaiting_children > 0);
  const roots = [];
  let isTruncated = samples.length > QUEUES_MAX;
  for (const { name, counts } of samples.slice(0, QUEUES_MAX)) {
    const queue = await services.directory.get(name);
    const { jobs } = await queue.searchJobs({ state: "awaiting_children" }, { limit: JOBS_PER_QUEUE });
    const parents = await Promise.all(jobs.map(({ id }) => readParents(services.engine, name, id)));
    roots.push(
      ...jobs
        .filter((_, at) => parents[at]?.length === 0)
        .map((job) => ({ ...services.redactor.summary(job), queue: name })),
    );
    isTruncated ||= counts.awaiting_children > JOBS_PER_QUEUE;
  }
  return { roots: roots.sort((a, b) => a.createdAt - b.createdAt), isTruncated };
});

/** The jobs connected to one job, nearest first. Edges lead from a child to the parent that waits for it. */
export const flow = queueEndpoint({ id: TEXT }, async (queue, { id }, services) => {
  const start = { id, queueName: queue.name };
  const found = new Map<string, ParentName & { state?: string; key?: string | undefined }>([[keyOf(start), start]]);
  const nodes = [];
  const edges: [from: string, to: string][] = [];
  let isTruncated = false;
  for (const [key, place] of found) {
    const { head, parents, children } = await readNode(services, place);
    // The parent's record describes a child that has been deleted.
    nodes.push({
      key,
      id: place.id,
      queue: place.queueName,
      name: head?.name ?? place.key ?? place.id,
      state: head?.state ?? place.state ?? "absent",
      durationMs: head?.durationMs,
    });
    for (const next of [...parents, ...children]) {
      if (found.has(keyOf(next)) || !services.directory.isShown(next.queueName)) continue;
      if (found.size < NODES_MAX) found.set(keyOf(next), next);
      else isTruncated = true;
    }
    for (const child of children) if (found.has(keyOf(child))) edges.push([keyOf(child), key]);
  }
  return { nodes, edges: edges.slice(0, EDGES_MAX), isTruncated: isTruncated || edges.length > EDGES_MAX };
});

async function readNode({ engine, directory }: Services, { id, queueName }: ParentName) {
  const queue = directory.open(queueName);
  const [head, parents, children] = await Promise.all([
    readHead(engine, queue, id),
    readParents(engine, queueName, id),
    readChildren(engine, queueName, id, ({ length }) => length > NODES_MAX),
  ]);
  return {
    head,
    parents,
    children: children.map((child) => ({ ...child, id: child.standIn ?? child.id, state: CHILD_STATES[child.state] })),
  };
}
