/**
 * Drains one set of pending jobs: a lane, or the jobs without one.
 *
 * `DRAIN` and `GDRAIN` stop at the first workflow that they must spare. The jobs behind it are removed by ID. So are
 * those of a long ordered lane, from the back: between two calls, a worker would run a job whose predecessors are gone.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { laneKey, ringKey } from "../../transition/store/keys.ts";
import { numberReply } from "../command/command-reply.ts";
import { readIdPage } from "../command/id-page.ts";
import { Lanes } from "../command/lane-commands.ts";
import { OPERATOR_BUDGET_DEFAULT } from "../command/operator-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { flushSignals } from "../flow/flow-delivery.ts";
import { discardJobs, removalWord } from "../flow/job-actions.ts";

/** How to drain a set. */
export interface WaitingDrain {
  readonly engine: Engine;
  readonly queue: string;
  /** Whether to keep the jobs that have started a step. */
  readonly spares: boolean;
  /** The most jobs to examine, so that producers cannot prolong the drain. */
  readonly most: number;
  readonly onProgress: (done: number) => void;
}

/** Removes a lane's waiting jobs, fails the parents that require them, and returns the count. */
export async function drainLane(drain: WaitingDrain, lane: Bytes): Promise<number> {
  const { engine, queue, spares, most, onProgress } = drain;
  const queueKeys = new QueueKeys(queue);
  const key = laneKey(queueKeys.base, lane);
  const keys = [key, ringKey(queueKeys.base), queueKeys.base];
  const needsOrder =
    most > OPERATOR_BUDGET_DEFAULT && (await new Lanes(engine).counts(queue, [textOf(lane)]))[0]?.isOrdered;
  let drained = needsOrder ? await drainById(drain, { key, ascending: false }) : 0;
  while (drained < most) {
    const budget = Math.min(most - drained, OPERATOR_BUDGET_DEFAULT);
    const removed = numberReply(await engine.act("GDRAIN", keys, [lane, String(budget), removalWord(spares)]));
    if (removed > 0) await flushSignals(engine, queue);
    drained += removed;
    onProgress(drained);
    if (removed < budget) break;
  }
  if (!spares) return drained;
  const rest = { ...drain, most: most - drained, onProgress: (done: number) => onProgress(drained + done) };
  return drained + (await drainAroundWorkflows(rest, key));
}

/** Removes the jobs in the set `key` that have not started a step, and returns the count. */
export function drainAroundWorkflows(drain: Omit<WaitingDrain, "spares">, key: Bytes): Promise<number> {
  return drainById({ ...drain, spares: true }, { key, ascending: true });
}

async function drainById(drain: WaitingDrain, set: { key: Bytes; ascending: boolean }): Promise<number> {
  const { engine, queue, spares, most, onProgress } = drain;
  let [scanned, drained] = [0, 0];
  let cursor: string | undefined;
  while (scanned < most) {
    const limit = Math.min(most - scanned, OPERATOR_BUDGET_DEFAULT);
    const page = await readIdPage(engine, { ...set, cursor, limit, rank: scanned - drained });
    const ids = page.ids.filter((id) => isValidId(id));
    if (ids.length > 0) {
      drained += await discardJobs(engine, queue, "pending", ids, spares);
      onProgress(drained);
    }
    scanned += limit;
    cursor = page.cursor;
    if (cursor === undefined) break;
  }
  return drained;
}
