/** Random histories of a queue over several weeks, in which more than 10,000 jobs fail. */

import { Draw } from "../../runner/draw.ts";

export const HOUR_MS = 3_600_000;

const DEATHS = ["error", "expiry", "deadline", "workflow", "kept", "owing", "cancellation"] as const;

/** How a job dies. `kept` ones fail with `removeOnFail: false`, and `owing` ones with an age and a failed undo. */
export type Death = (typeof DEATHS)[number];

/** Some deaths, then an outage that kills many more jobs, then a quiet time. */
export interface Episode {
  readonly deaths: readonly Death[];
  readonly outageJobs: number;
  readonly quietMs: number;
  /** Whether a worker runs through the quiet time. Otherwise, one starts after it. */
  readonly isWorkedOn: boolean;
}

export function generateProgram(seed: number): Episode[] {
  const draw = new Draw(seed, HOUR_MS);
  return draw.times(2, 5, () => ({
    deaths: draw.times(0, 12, () => draw.oneOf(...DEATHS)),
    outageJobs: draw.oneOf(1, 4000, 9990, 10_500),
    quietMs: draw.oneOf(draw.ms(1, 100), draw.ms(166, 170), draw.ms(200, 400)),
    isWorkedOn: draw.chance(),
  }));
}
