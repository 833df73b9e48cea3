/**
 * Finds the lane of a job whose producer did not know the queue's lane function.
 *
 * A job that is in one of the user's lanes stays there, so deploys with different lane functions cannot pass it back
 * and forth.
 */

import { NAME_DEFAULT, NAME_LANE_PREFIX } from "../../../protocol/shared-values.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import { impliedLane, type LaneOf } from "../../job/job-rules.ts";

/** Why a job must not run where it is: it belongs in `lane`, or the lane function has failed for its data. */
export type Misplacement = { readonly lane: string } | { readonly error: unknown };

/** Judges a job by its validated data. Returns `undefined` if it may run where it is. */
export function misplacementOf({ lane, name }: TurnJob, data: unknown, laneOf: LaneOf): Misplacement | undefined {
  // The server puts a job that has no lane in that of its name, if the name has a setting.
  if (lane !== "" && lane !== NAME_LANE_PREFIX + (name || NAME_DEFAULT)) return undefined;
  try {
    const implied = impliedLane(laneOf, data);
    return implied === undefined || implied === lane ? undefined : { lane: implied };
  } catch (error) {
    return { error };
  }
}
