/** Reads a flow as a graph. */

import type { Engine } from "../../../core/engine/engine.ts";
import { QueueKeys } from "../../../features/command/queue-keys.ts";
import { readBlockersFirst } from "../../../features/flow/read/flow-blockers.ts";
import { type ParentName, readParents } from "../../../features/flow/read/flow-parents.ts";
import { isStepChild } from "../../../features/flow/read/step-child.ts";
import { readCandidate } from "../../../features/search/job-summary.ts";
import { readOutline, StepCommands } from "../../../features/steps/reading.ts";
import { WorkTimeReader } from "../work-time.ts";
import { JOB, queueEndpoint, type Services } from "./endpoint.ts";
import { CauseSearch } from "./flow-cause.ts";

const NODES_MAX = 150;
const EDGES_MAX = 400;

/** A parent with unfinished children shows at most this many completed ones. */
const COMPLETED_MAX = 8;

const CHILD_STATES = { open: "absent", done: "completed", failed: "dead", ignored: "dead", forgotten: "dead" };

const keyOf = ({ id, queueName }: ParentName) => `${id}:${queueName}`;

type Place = ParentName & { state?: string; key?: string | undefined };

/**
 * The jobs connected to one job: unfinished ones first, then the nearest. Edges lead from a child to the parent that
 * waits for it. A node's `collapsed` counts its completed children that are left out.
 */
export const flow = queueEndpoint(JOB, async (queue, { id }, services) => {
  const start = { id, queueName: queue.name };
  const cause = await new CauseSearch(services).find(start);
  // A job that holds up the flow is shown, however many others are nearer. A removed one needs its parent's record.
  const stuck = cause?.problem === undefined || cause.problem === "missing" ? undefined : cause;
  const unfinished: Place[] = stuck === undefined ? [start] : [start, ...stuck.path, stuck];
  const finished: Place[] = [];
  const nodes = new Map<string, Awaited<ReturnType<typeof readNode>>>();
  const links = new Map<string, [from: string, to: string]>();
  const link = (from: string, to: string) => links.set(JSON.stringify([from, to]), [from, to]);
  const times = new WorkTimeReader(services.engine);
  let isTruncated = false;
  for (let place = unfinished.shift(); place !== undefined; place = unfinished.shift() ?? finished.shift()) {
    const key = keyOf(place);
    if (nodes.has(key) || !services.directory.isShown(place.queueName)) continue;
    if (nodes.size === NODES_MAX) {
      isTruncated = true;
      break;
    }
    const read = await readNode(services, place, times);
    nodes.set(key, read);
    isTruncated ||= read.isTruncated;
    unfinished.push(...read.parents);
    for (const child of read.children) (child.state === "completed" ? finished : unfinished).push(child);
    for (const parent of read.parents) link(key, keyOf(parent));
    for (const child of read.children) link(keyOf(child), key);
  }
  const edges = [...links.values()].filter((ends) => ends.every((end) => nodes.has(end)));
  const shownUnder = (key: string) =>
    edges.filter(([from, to]) => to === key && nodes.get(from)?.node.state === "completed").length;
  return {
    nodes: [...nodes].map(([key, { node, completed }]) => ({
      ...node,
      problem: stuck && keyOf(stuck) === key ? stuck.problem : undefined,
      collapsed: completed > COMPLETED_MAX ? Math.max(0, completed - shownUnder(key)) : 0,
    })),
    edges: edges.slice(0, EDGES_MAX),
    isTruncated: isTruncated || edges.length > EDGES_MAX,
  };
});

async function readNode({ engine }: Services, place: Place, times: WorkTimeReader) {
  const { id, queueName } = place;
  const read = (completed: number) => readBlockersFirst(engine, place, { blockers: NODES_MAX, completed });
  const [head, parents, { children: few, total, completed }] = await Promise.all([
    readCandidate(engine, new QueueKeys(queueName), id).then((found) => found?.job),
    readParents(engine, queueName, id),
    read(COMPLETED_MAX),
  ]);
  const blockers = total - completed;
  const children = blockers === 0 && completed > COMPLETED_MAX ? (await read(NODES_MAX)).children : few;
  const stepNames = children.some(isStepChild) ? await readCallNames(engine, place) : undefined;
  return {
    // The parent's record describes a child that has been deleted.
    node: {
      key: keyOf(place),
      id,
      queue: queueName,
      name: head?.name ?? place.key,
      state: head?.state ?? place.state ?? "absent",
      durationMs: head && (await times.read(queueName, head)),
    },
    parents,
    children: children.map((child) => ({
      ...child,
      id: child.substituteId ?? child.id,
      key: isStepChild(child) ? stepNames?.get(child.id) : child.key,
      state: CHILD_STATES[child.state],
    })),
    completed,
    isTruncated: blockers > NODES_MAX,
  };
}

/** The key of a called child is only a number, so a deleted one is labelled with the step that called it. */
async function readCallNames(engine: Engine, place: Place): Promise<Map<string | undefined, string>> {
  const read = await readOutline(new StepCommands(engine, place), "headers");
  return new Map(read === "gone" ? [] : [...read.journal.entries].map(([name, { child }]) => [child?.id, name]));
}
