/** The places in which an order can do its packing, for the generators that put a fault there. */

import type { Context } from "../../../src/index.ts";

export const PACKING_PLACES = ["step", "parallel step", "called job", "child", "called workflow"] as const;

export type PackingPlace = (typeof PACKING_PLACES)[number];

export interface Packing {
  readonly work: () => unknown;
  /** The `attempts` of the step or the plain job that does the work. */
  readonly ownAttempts: number | undefined;
  /** The data of a child job. */
  readonly data?: unknown;
}

/** The queue `packing` must run the work as the job `pack`, and as a step of the workflow `fulfil`. */
export function packIn(place: PackingPlace, { step, children }: Context, packing: Packing): Promise<unknown> {
  const { work, ownAttempts, data = {} } = packing;
  const own = ownAttempts === undefined ? {} : { attempts: ownAttempts };
  const job = (name: string, opts = {}) => ({ queueName: "packing", name, data, opts });
  switch (place) {
    case "step":
      return step.run("pack", work, own);
    case "parallel step":
      return Promise.all([step.run("pack", work, own), step.sleep("dry", "1m")]);
    case "called job":
      return step.call("pack", job("pack", own));
    case "child":
      return children.run({ pack: job("pack", own) });
    case "called workflow":
      return step.call("fulfil", job("fulfil"));
  }
}
