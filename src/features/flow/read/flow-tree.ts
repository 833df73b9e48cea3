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
import type { JobPlace } from "../../command/job-place.ts";
import type { StoredJob } from "../../job/job.ts";
import type { PayloadCodec } from "../../payload/payload-codec.ts";
import type { ChildPolicy } from "../add/flow-literal.ts";
import { readOldestChildren } from "./child-pages.ts";
import { type Child, childResult, readResults } from "./flow-children.ts";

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

/** The queue methods that reading a tree needs. */
interface JobLookup {
  getJob(id: string): Promise<StoredJob | undefined>;
  getState(id: string): Promise<StateAnswer>;
}

/** Read access to one queue of a flow. */
export interface FlowReader<Core extends JobLookup = JobLookup> {
  readonly core: Core;
  readonly codec: PayloadCodec;
}

/** Dependencies for reading flows. */
export interface FlowSource {
  readonly engine: Engine;
  readonly queueOf: (name: string) => FlowReader;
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
export async function readFlow(
  source: FlowSource,
  request: { readonly id: string; readonly queueName: string } & FlowTreeOptions,
): Promise<FlowTree | undefined> {
  assertKnownOptions(request, TABLE);
  const { id, queueName, depth = FLOW_DEPTH_DEFAULT, maxChildren = FLOW_CHILDREN_READ_DEFAULT } = request;
  assertQueueName(queueName);
  assertWhole(depth, "depth", { min: 1, max: FLOW_DEPTH_MAX });
  assertWhole(maxChildren, "maxChildren", { min: 1, max: FLOW_JOBS_MAX });
  const reading = new Reading(source, { depth, maxChildren });
  const tree = await reading.node({ id, queueName }, undefined, 1);
  return tree.job === undefined && tree.childCount === 0 ? undefined : tree;
}

class Reading {
  readonly #source: FlowSource;
  readonly #bounds: { readonly depth: number; readonly maxChildren: number };
  readonly #seen = new Set<string>();

  constructor(source: FlowSource, bounds: { readonly depth: number; readonly maxChildren: number }) {
    this.#source = source;
    this.#bounds = bounds;
  }

  /** Reads a subtree. `child` is the parent's record of its root. */
  async node(
    place: { readonly id: string; readonly queueName: string },
    child: Child | undefined,
    level: number,
  ): Promise<FlowTree> {
    const { core, codec } = this.#source.queueOf(place.queueName);
    const job = await core.getJob(child?.substituteId ?? place.id);
    const id = job?.id ?? place.id;
    const state = job === undefined ? "absent" : await core.getState(id);
    const name = `${place.queueName}\0${id}`;
    const isFollowed = !this.#seen.has(name) && this.#seen.size < FLOW_JOBS_MAX;
    this.#seen.add(name);
    const most = level < this.#bounds.depth ? this.#bounds.maxChildren : 0;
    const { followed, total } =
      isFollowed && job !== undefined
        ? await this.#childrenOf({ id, queueName: place.queueName }, most)
        : { followed: [], total: 0 };
    const children: FlowTree[] = [];
    for (const below of followed) children.push(await this.node(below, below, level + 1));
    return {
      id,
      queueName: place.queueName,
      // A batch stores the child's reference as its key (docs/protocol/batches.md), which is not a name to show.
      key: child?.key?.startsWith(`${place.queueName}:${ALIAS_PREFIX}`) ? undefined : child?.key,
      state,
      job,
      policy: child?.policy,
      outcome: child?.state,
      result: child === undefined ? undefined : await childResult(child, codec),
      error: child?.error,
      childCount: total,
      children,
    };
  }

  /** Reads a job's oldest children with their results, and counts all. */
  async #childrenOf(parent: JobPlace, most: number): Promise<{ followed: Child[]; total: number }> {
    const { engine } = this.#source;
    const { children, total } = await readOldestChildren(engine, parent, most);
    const done = children.filter(({ state }) => state === "done").map(({ id }) => id);
    const results = new Map((await readResults(engine, parent, done)).map((result, at) => [done[at], result]));
    return { followed: children.map((child) => ({ ...child, result: results.get(child.id) })), total };
  }
}
