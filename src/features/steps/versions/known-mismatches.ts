/**
 * Remembers the places at which a worker or sandbox has waited in vain for a parallel branch.
 *
 * A bad deploy blocks many jobs at the same place. A job that waits there stays active, so it counts toward its queue's
 * concurrency limit, and in a sandbox it keeps its slot too. Five seconds for each would starve the healthy jobs.
 */

import { dropOldest } from "../../../core/support/drop-oldest.ts";
import type { RunParts } from "../execution/run-parts.ts";

const PLACES_MAX = 1000;

/** The known places of one worker or sandbox, whose handlers never change. */
export class KnownMismatches extends Set<string> {
  /** Forgets the oldest place if there are too many. */
  override add(place: string): this {
    dropOldest(super.add(place), PLACES_MAX);
    return this;
  }
}

/**
 * Identifies where a replay is stuck: its versions, the step that it lacks, and a new step that it has called instead.
 * Words with a digit are masked, because a name such as `item-${id}` differs from job to job.
 */
export function placeOfMismatch({ state: { version, position }, open }: RunParts): string {
  const names = [position.nextExpected?.[0], open.unstored[0]?.name].map((name) =>
    name?.replace(/[a-z\d]+/gi, (word) => (/\d/.test(word) ? "#" : word)),
  );
  return JSON.stringify([version.startedOn, version.declared, ...names]);
}
