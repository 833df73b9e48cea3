/** Programs edit a few contacts, which workers push to a provider that fails, rate-limits and loses replies. */

import type * as Api from "../../../../src/index.ts";
import { Draw } from "../../runner/draw.ts";

/** The options of an add for a deduplication ID, by mode. */
export const MODES = {
  replace: (id: string) => ({ deduplication: { id, replace: true } }),
  debounce: (id: string, unitMs: number) => ({ debounce: { id, wait: unitMs } }),
  keepLastIfActive: (id: string) => ({ deduplication: { id, keepLastIfActive: true } }),
} satisfies Record<string, (id: string, unitMs: number) => Api.JobOptions>;

export function generate(seed: number, unitMs: number) {
  const { chance, int, ms, oneOf, times } = new Draw(seed, unitMs);
  const action = () => ({
    afterMs: chance(0.3) ? 0 : ms(1, 6),
    does: oneOf("add", "add", "add", "add", "retry", "retry all", "retry all", "cancel", "halt", "crash", "backlog"),
    contact: int(0, 1),
    /** What the provider does with an added version, and with how many of its calls. */
    trouble: oneOf("none", "down", "down", "down", "rejects", "loses the reply", "429"),
    troubledCalls: int(1, 3),
    /** Chooses a job, or the number of commands before a crash. */
    pick: int(0, 5),
  });
  return {
    seed,
    mode: oneOf("replace", "debounce", "keepLastIfActive"),
    /** With `ordered`, all contacts share one ordered lane. */
    lanes: oneOf("none", "unordered", "ordered", "ordered"),
    hasSteps: chance(0.3),
    attempts: int(1, 2),
    backoffMs: ms(1, 8),
    workMs: ms(0, 3),
    actions: times(8, 24, action),
  };
}

export type Program = ReturnType<typeof generate>;
export type Action = Program["actions"][number];
