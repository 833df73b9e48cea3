/**
 * Counts a queue's unfinished workflows by the step that they are at.
 *
 * Workflows at one step are due at about the same time, so they are neighbours in their set. Reading only its start
 * would miss whole steps, so a state with more jobs than its share of the budget is sampled evenly.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { listKey } from "../admin/list-key.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { readEach } from "../command/job-place.ts";
import { walkLanesLazily } from "../command/lane-walk.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import type { StepKind } from "../steps/reading.ts";
import { BYTES_PER_UNIT } from "./job-selector.ts";
import { type JobSummary, readCandidate } from "./job-summary.ts";
import { withCurrentSteps } from "./workflow-steps.ts";

/** The workflows of one job name at one step. A workflow that waits at several steps counts for each. */
export interface StepCount {
  readonly name: string;
  readonly step: string;
  readonly kind: StepKind;
  readonly count: number;
}

interface CountedQueue {
  readonly name: string;
  getJobCounts(set: "lanes"): Promise<{ readonly lanes: number }>;
}

/** The `size` jobs of one state, or the pending jobs of all lanes, and the sets from which they are sampled. */
interface Group {
  readonly state: ListedState;
  readonly size: number;
  readonly sets: readonly { readonly key: Bytes; readonly size: number }[];
}

const UNFINISHED = ["scheduled", "awaiting_children", "active", "pending"] as const;

/** A sample consists of slices of this many neighbouring jobs. */
const SLICE_JOBS = 10;
const SLICES_AT_ONCE = 10;

const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/** Returns the largest counts first. With `isPartial`, they are estimates. `budget` is spent as in a search. */
export async function countByStep(
  engine: Engine,
  queue: CountedQueue,
  budget: number,
): Promise<{ counts: StepCount[]; isPartial: boolean }> {
  const counts = new Map<string, StepCount>();
  // The smallest come first, and leave what they do not need of their share to the others.
  const groups = (await readGroups(engine, queue, budget)).sort((a, b) => a.size - b.size);
  let left = budget;
  let isPartial = false;
  for (const [at, group] of groups.entries()) {
    const share = Math.max(1, Math.floor(left / (groups.length - at)));
    const { jobs, examined, spent } = await sample({ engine, queue: queue.name }, group, share);
    for (const { name, steps = [] } of jobs) {
      for (const { name: step, kind } of steps) {
        const key = JSON.stringify([name, step, kind]);
        counts.set(key, { name, step, kind, count: (counts.get(key)?.count ?? 0) + group.size / examined });
      }
    }
    left -= spent;
    isPartial ||= examined < group.size;
  }
  const rounded = [...counts.values()].map((each) => ({ ...each, count: Math.round(each.count) }));
  return { counts: rounded.sort((a, b) => b.count - a.count), isPartial };
}

/** The first `lanesMax` lanes by name represent all of them. */
async function readGroups(engine: Engine, queue: CountedQueue, lanesMax: number): Promise<Group[]> {
  const keys = new QueueKeys(queue.name);
  const groupOf = async (state: ListedState, setKeys: Bytes[]): Promise<Group> => {
    const sets = await readEach(setKeys, async (key) => ({
      key,
      size: numberReply(await engine.command(["ZCARD", key])),
    }));
    return { state, sets, size: sets.reduce((sum, { size }) => sum + size, 0) };
  };
  const lanes: Bytes[] = [];
  for await (const lane of walkLanesLazily(engine, keys, ""))
    if (lanes.push(laneKey(keys.base, lane)) === lanesMax) break;
  const inLanes = await groupOf("pending", lanes);
  const size = lanes.length < lanesMax ? inLanes.size : (await queue.getJobCounts("lanes")).lanes;
  const states = await Promise.all(UNFINISHED.map((state) => groupOf(state, [listKey(keys, state, undefined)])));
  return [...states, { ...inLanes, size }];
}

async function sample(source: QueuePlace, group: Group, budget: number) {
  const { engine } = source;
  const keys = new QueueKeys(source.queue);
  const slices = spreadSlices(group, budget);
  const jobs: Pick<JobSummary, "name" | "steps">[] = [];
  let [examined, spent] = [0, 0];
  while (slices.length > 0 && spent < budget) {
    const some = slices.splice(0, SLICES_AT_ONCE);
    const pages = await readEach(some, ({ key, from, length }) =>
      engine.command(["ZRANGE", key, `${from}`, `${from + length - 1}`]),
    );
    const found = await readEach(pages.flatMap(listOf), (id) => readCandidate(engine, keys, bytesReply(id)));
    const workflows = found.flatMap((each) => (each?.job.state === group.state && each.job.isWorkflow ? each.job : []));
    const read = await withCurrentSteps(source, workflows, (budget - spent) * BYTES_PER_UNIT);
    const unread = read.jobs.filter(({ steps }) => steps === undefined).length;
    jobs.push(...read.jobs.map(({ name, steps = [] }) => ({ name, steps })));
    examined += some.reduce((sum, { length }) => sum + length, 0) - unread;
    spent += found.length + Math.floor(read.bytes / BYTES_PER_UNIT);
  }
  return { jobs, examined, spent };
}

/**
 * Picks up to `most` evenly spaced slices. The budget may end after any of them, so they are ordered by multiples of
 * the golden ratio, which spreads every beginning of the list over the whole group.
 */
function spreadSlices({ sets }: Group, most: number): { key: Bytes; from: number; length: number }[] {
  const stride = Math.ceil(sets.reduce((sum, { size }) => sum + Math.ceil(size / SLICE_JOBS), 0) / most) * SLICE_JOBS;
  const slices: { key: Bytes; from: number; length: number; order: number }[] = [];
  let from = 0;
  for (const { key, size } of sets) {
    for (; from < size; from += stride)
      slices.push({ key, from, length: Math.min(SLICE_JOBS, size - from), order: (slices.length * GOLDEN_RATIO) % 1 });
    from -= Math.ceil(size / SLICE_JOBS) * SLICE_JOBS;
  }
  return slices.sort((a, b) => a.order - b.order);
}
