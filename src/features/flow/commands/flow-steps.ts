/**
 * Sends the steps of `FADD` and `FEDIT` (docs/protocol/flows.md) in calls of bounded size.
 */

import type { Engine, Reply } from "../../../core/engine/engine.ts";
import { FLOW_CALL_BYTES_MAX } from "../../../core/support/defaults.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { listOf } from "../../command/command-reply.ts";
import { QueueKeys } from "../../command/queue-keys.ts";

/** A step's name and values. */
export type FlowStep = readonly [name: string, ...values: Bytes[]];

/** Jobs per step or call: a few milliseconds of server time. */
export const JOBS_PER_CALL = 100;

/** Arguments per call, below the limit of every supported server. */
const ARGUMENTS_MAX = 3900;

/** Splits items into the groups whose steps fit one call. A single step may be larger. */
export function groupsOfSteps<Item>(items: readonly Item[], stepOf: (item: Item) => FlowStep): Item[][] {
  const groups: Item[][] = [];
  let group: Item[] = [];
  let [count, bytes] = [0, 0];
  for (const item of items) {
    const step = stepOf(item);
    const size = step.reduce((sum, value) => sum + value.length, 0);
    const isFull = group.length === JOBS_PER_CALL || count + step.length >= ARGUMENTS_MAX;
    if (groups.length === 0 || isFull || bytes + size > FLOW_CALL_BYTES_MAX) {
      [group, count, bytes] = [[], 0, 0];
      groups.push(group);
    }
    group.push(item);
    count += step.length + 1;
    bytes += size;
  }
  return groups;
}

/** Encodes steps as the arguments of a call. */
export function stepArguments(...steps: readonly FlowStep[]): Bytes[] {
  return steps.flatMap(([name, ...values]) => [name, String(values.length), ...values]);
}

/** Sends steps in one call and returns their replies. */
export async function sendSteps(
  engine: Engine,
  call: { readonly command: "FADD" | "FEDIT"; readonly queue: string },
  steps: readonly FlowStep[],
): Promise<readonly Reply[]> {
  const { pending, base } = new QueueKeys(call.queue);
  return listOf(await engine.act(call.command, [pending, base], stepArguments(...steps)));
}

/** Sends one `FEDIT` step and returns its reply. */
export async function editFlow(engine: Engine, queue: string, step: FlowStep): Promise<Reply> {
  const [reply = null] = await sendSteps(engine, { command: "FEDIT", queue }, [step]);
  return reply;
}

/** Groups items by queue, in batches of {@link JOBS_PER_CALL}. */
export function batchesByQueue<Item extends { readonly queueName: string }>(
  items: Iterable<Item>,
): [queue: string, items: Item[]][] {
  const batches: [string, Item[]][] = [];
  const open = new Map<string, Item[]>();
  for (const item of items) {
    let batch = open.get(item.queueName);
    if (batch === undefined || batch.length === JOBS_PER_CALL) {
      batch = [];
      open.set(item.queueName, batch);
      batches.push([item.queueName, batch]);
    }
    batch.push(item);
  }
  return batches;
}
