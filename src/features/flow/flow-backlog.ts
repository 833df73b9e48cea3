/**
 * Checks backlog caps before a flow that takes several calls is stored.
 *
 * A flow that was cut off in the middle would leave its parents waiting, so its later calls are never rejected.
 * Concurrent adds can therefore take a queue past its cap by the size of such a flow.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { backlogFull } from "../command/backlog-full.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { FlowItem } from "./flow-plan.ts";

/** Flags in `gexempt` (docs/protocol/lanes.md) that lift the default cap. */
const EXEMPT_FROM_CAP = 8 | 16;

/** The lanes of job names and schedulers, which inherit no cap. */
const INTERNAL_LANE = /^(?:@|repeat:)/;

/** Throws `backlog_full` unless there is room for every job of the flow that has no children. */
export async function assertFlowFits(engine: Engine, items: readonly FlowItem[]): Promise<void> {
  const leaves = new Map<string, FlowItem[]>();
  for (const item of items) {
    if (item.children.length > 0) continue;
    const ofQueue = leaves.get(item.queue) ?? [];
    ofQueue.push(item);
    leaves.set(item.queue, ofQueue);
  }
  await Promise.all([...leaves].map(([queue, jobs]) => assertFit(engine, new QueueKeys(queue), jobs)));
}

async function assertFit(engine: Engine, keys: QueueKeys, items: readonly FlowItem[]): Promise<void> {
  const read = async (command: string, suffix: Bytes, ...rest: Bytes[]) =>
    Number(await engine.command([command, keys.base + suffix, ...rest]));
  if ((await read("HEXISTS", "meta", "tenancy")) !== 1) return;
  const areNew = await Promise.all(items.map((item) => isNew(engine, keys, item)));
  const lanes = items.filter((_, at) => areNew[at]).map((item) => letterOf(item, "g"));
  const [cap, defaultCap, pending, scheduled, inLanes] = await Promise.all([
    read("HGET", "meta", "max_waiting"),
    read("HGET", "meta", "lane_max_waiting"),
    read("ZCARD", "pending"),
    read("ZCARD", "schedule"),
    read("ZSCORE", "gindex:depths", "{total}"),
  ]);
  if (cap > 0 && lanes.length > 0 && pending + scheduled + inLanes + lanes.length > cap) {
    throw backlogFull(keys.queue, undefined);
  }
  const counts = new Map<Bytes, number>();
  for (const lane of lanes) if (lane !== undefined) counts.set(lane, (counts.get(lane) ?? 0) + 1);
  const assertLaneFits = async ([lane, count]: [Bytes, number]): Promise<void> => {
    const [own, flags, depth] = await Promise.all([
      read("HGET", "gcap", lane),
      read("ZSCORE", "gexempt", lane),
      read("ZCARD", `g:${lane}:pending`),
    ]);
    const laneCap = own || (flags & EXEMPT_FROM_CAP || INTERNAL_LANE.test(lane) ? 0 : defaultCap);
    if (laneCap > 0 && depth + count > laneCap) throw backlogFull(keys.queue, textOf(lane));
  };
  await Promise.all([...counts].map(assertLaneFits));
}

/** Whether no stored job has the item's ID, deduplication ID or alias. */
async function isNew(engine: Engine, { base }: QueueKeys, item: FlowItem): Promise<boolean> {
  const names = ["d", "j"].flatMap((letter) => letterOf(item, letter) ?? []).map((name) => `${base}de:${name}`);
  const { id } = item.draft.plan;
  if (id !== undefined) names.push(`${base}job:${id}`);
  return names.length === 0 || (await engine.command(["EXISTS", ...names])) === 0;
}

function letterOf({ draft: { plan } }: FlowItem, letter: string): Bytes | undefined {
  return plan.values[plan.shape.indexOf(letter)];
}
