/**
 * The working state of the acknowledgements in one `TURN`.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { plainTerms, type Terms } from "./retention.ts";

/** The results of a call's acknowledgements. */
export interface Settled {
  /** Zero-based position and verdict of each unexpected outcome. */
  readonly exceptions: (Bytes | number)[];
  /** The jobs that this operation scheduled. */
  readonly scheduled: Bytes[];
  /** The number of acknowledgements processed. */
  count: number;
  /** Whether this call rate-limited the queue. */
  rested: boolean;
  /** The retention policy; `false` for the default, which deletes completed jobs and keeps dead ones. */
  terms: Terms | false;
  /** Whether there are event subscribers. */
  readonly audience: number;
  /** How many jobs the worker asks to prefetch; -1 without a `p` run. */
  ahead: number;
  /** The number of stalls from which a claim is reserved; 0 for never. */
  suspectAt: number;
}

/** Records an unexpected outcome. */
export function except(settled: Settled, position: number, verdict: Bytes): void {
  const exceptions = settled.exceptions;
  exceptions[exceptions.length] = position;
  exceptions[exceptions.length] = verdict;
}

/**
 * The default policy for a turn.
 *
 * @cold
 */
export function defaultTerms(settled: Settled): Terms {
  const terms = plainTerms();
  terms.audience = settled.audience;
  terms.wakes = false;
  return terms;
}
