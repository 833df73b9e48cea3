/**
 * Reads a flow tree, with limits on depth, children and total jobs.
 *
 * Outcomes of deleted jobs come from their parents. A shared job appears under each parent but is expanded once, which
 * keeps the cost linear.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import {
  FLOW_CHILDREN_READ_DEFAULT,
  FLOW_DEPTH_DEFAULT,
  FLOW_DEPTH_MAX,
  FLOW_JOBS_MAX,
} from "../../../core/support/defaults.ts";
import { assertKnownOptions, assertWhole } from "../../../core/support/option-check.ts";
import { assertQueueName } from "../../../protocol/key.ts";
import type { StateAnswer } from "../../../protocol/registry.generated.ts";
import { ALIAS_PREFIX } from "../../../protocol/shared-values.ts";
import { Jobs } from "../../command/job-commands.ts";
import { type JobPlace, keyOf, readEach } from "../../command/job-place.ts";
import { type QueueReader, readStoredJob, type StoredJob } from "../../job/job.ts";
import type { ChildPolicy } from "../add/flow-literal.ts";
import { CHILD_STATES, readFirstChildren } from "./child-pages.ts";
import { type Child, childResult, hasChildren, readResults } from "./flow-children.ts";

/** Limits for reading a flow. */
export interface FlowTreeOptions {
  /** Maximum depth, 1 to 1000. Default 8. */
  readonly depth?: number;
  /** Maximum children per job, oldest first, 1 to 10,000. Default 100. */
  readonly maxChildren?: number;
}

/** A snapshot of one job in a flow. */
export interface FlowTree {
  readonly id: string;
  readonly queueName: string;
  /** Its key in the parent, if any. */
  readonly key: string | undefined;
  /** The job's state; `absent` if it finished and was not retained, or was never stored. */
  readonly state: StateAnswer;
  /** The stored job, unless it is absent. */
  readonly job: StoredJob | undefined;
  /** Its failure policy. This, `outcome`, `result` and `error` are `undefined` for the root. */
  readonly policy: ChildPolicy | undefined;
  /** The outcome recorded in the parent. */
  readonly outcome: Child["state"] | undefined;
  /** Its result, once completed. */
  readonly result: unknown;
  /** Its error, if it failed. */
  readonly error: string | undefined;
  /** The total number of children. */
  readonly childCount: number;
  /** Empty at the depth limit and for a job already expanded elsewhere. */
  readonly children: readonly FlowTree[];
}

/** Dependencies for reading flows. */
export interface FlowSource {
  readonly engine: Engine;
  readonly queueOf: (name: string) => QueueReader;
  /** Resolves the `jobId` of the root. */
  readonly findRoot: (root: JobPlace) => Promise<string>;
}

/** One read of a tree. `seen` has the keys of the jobs that it has reached. */
interface Reading extends FlowSource, Required<FlowTreeOptions> {
  readonly seen: Set<string>;
}

/** A job without its children. Below the top, `child` is its parent's record of it. */
interface Member extends Pick<FlowTree, "job" | "state"> {
  readonly child: JobPlace & Partial<Child>;
  readonly isParent: boolean;
}

const TABLE = {
  owner: "getFlow",
  known: ["id", "queueName", "depth", "maxChildren"],
  foreign: { prefix: "the key prefix is always emq:", queue: "it is called queueName" },
};

/**
 * Reads the tree rooted at a job; `undefined` if the job is absent and has no children.
 *
 * @throws EchoMQError `invalid_id`, `invalid_queue`, `unknown_option`, `invalid_option`.
 */
export async function readFlow(source: FlowSource, request: JobPlace & FlowTreeOptions): Promise<FlowTree | undefined> {
  assertKnownOptions(request, TABLE);
  const { id, queueName, depth = FLOW_DEPTH_DEFAULT, maxChildren = FLOW_CHILDREN_READ_DEFAULT } = request;
  assertQueueName(queueName);
  assertWhole(depth, "depth", { min: 1, max: FLOW_DEPTH_MAX });
  assertWhole(maxChildren, "maxChildren", { min: 1, max: FLOW_JOBS_MAX });
  const root = await readMember(source, { id: await source.findRoot({ id, queueName }), queueName });
  const tree = await readNode({ ...source, depth, maxChildren, seen: new Set() }, root, 1);
  return tree.job === undefined && tree.childCount === 0 ? undefined : tree;
}

async function readMember({ engine, queueOf }: FlowSource, child: Member["child"]): Promise<Member> {
  const { queueName } = child;
  const job = await readStoredJob(queueOf(queueName), engine, child.substituteId ?? child.id);
  if (job === undefined) return { child, job, state: "absent", isParent: false };
  const [state, isParent] = await Promise.all([
    new Jobs(engine).getState(queueName, job.id),
    hasChildren(engine, { id: job.id, queueName }),
  ]);
  return { child, job, state, isParent };
}

/** Reads a subtree. Siblings are read together, but expanded in order, which decides where a shared job is expanded. */
async function readNode(reading: Reading, { child, job, state, isParent }: Member, level: number): Promise<FlowTree> {
  const { engine, seen, depth, maxChildren } = reading;
  const { queueName } = child;
  const { codec } = reading.queueOf(queueName);
  const place = { id: job?.id ?? child.id, queueName };
  const isFollowed = isParent && !seen.has(keyOf(place)) && seen.size < FLOW_JOBS_MAX;
  seen.add(keyOf(place));
  const most = level < depth ? maxChildren : 0;
  const { oldest, total } = isFollowed ? await readOldestChildren(engine, place, most) : { oldest: [], total: 0 };
  const children: FlowTree[] = [];
  const members = await readEach(oldest, (below) => readMember(reading, below));
  for (const below of members) children.push(await readNode(reading, below, level + 1));
  return {
    ...place,
    // A batch stores the child's reference as its key (docs/protocol/batches.md), which is not a name to show.
    key: child.key?.startsWith(`${queueName}:${ALIAS_PREFIX}`) ? undefined : child.key,
    state,
    job,
    policy: child.policy,
    outcome: child.state,
    result: await childResult(child, codec),
    error: child.error,
    childCount: total,
    children,
  };
}

/** Reads a job's `most` oldest children with their results, and counts all. */
async function readOldestChildren(
  engine: Engine,
  parent: JobPlace,
  most: number,
): Promise<{ oldest: Child[]; total: number }> {
  const limits = Object.fromEntries(CHILD_STATES.map((state) => [state, most]));
  const { children, total } = await readFirstChildren(engine, parent, limits);
  const oldest = children.slice(0, most);
  const done = oldest.filter(({ state }) => state === "done").map(({ id }) => id);
  const results = new Map((await readResults(engine, parent, done)).map((result, at) => [done[at], result]));
  return { oldest: oldest.map((child) => ({ ...child, result: results.get(child.id) })), total };
}
