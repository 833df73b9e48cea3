/** The jobs that the recipe for routing events starts, for which the page has no handlers. */

import type { UntypedQueue } from "../../../src/features/job/definition.ts";
import type { DurationInput, Handler } from "../../../src/index.ts";

export interface RouterRecipe {
  readonly accounts: UntypedQueue;
  readonly events: UntypedQueue;
  readonly publish: (name: string, id: string, data: { user: string }) => Promise<unknown>;
}

/** A job or message that comes twice has another key, so `record` shows it. The drip acts unless it is cancelled. */
export function accountHandlers(
  record: (key: string, effect: string) => unknown,
  wait: DurationInput = "3d",
): Record<string, Handler> {
  const effectOf = (data: unknown, name: string) => `${(data as { user: string }).user}: ${name}`;
  const plain: Handler = ({ id, name, data }) => record(id, effectOf(data, name));
  return {
    welcome: plain,
    invoice: plain,
    async trial({ data }, { step }) {
      for (let turn = 0; await step.wait(`paid-${turn}`, { for: "paid", timeout: wait }); turn++)
        await step.run(`upgrade-${turn}`, ({ key }) => record(key, effectOf(data, "upgrade")));
    },
    async drip({ data }, { step }) {
      await step.sleep("pause", wait);
      await step.run("nag", ({ key }) => record(key, effectOf(data, "nag")));
    },
  };
}
