/**
 * Generated from feature-list.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Rate } from "../../store/limits/rate-arithmetic.ts";
import type { Overdue } from "../retry/ttl.ts";

/** The jobs that one read of a waiting set takes out of it. */
export interface Pass {
  /** The lane; empty for `pending`. */
  readonly lane: Bytes;
  /** The position of the first job's entry in `Claim.jobs`. */
  readonly from: number;
  /** The hash keys of the jobs to lease. */
  readonly rows: Bytes[];
  /** The lanes of lane jobs that were found in `pending`. */
  misplaced: Bytes[] | false;
  /** The aliases of the jobs to lease, if there are subscribers. */
  aliases: Bytes[] | false;
  /** The deadline of the job being checked; -1 if it is malformed. */
  deadline: number;
  /** The position in `Claim.jobs` and the deadline of each job with a TTL. */
  started: (Bytes | number)[] | false;
  /** The jobs whose TTL has expired. */
  expired: Overdue[] | false;
  /** ID, lane and priority of each job that moves to the lane of its name. */
  routed: Bytes[] | false;
  /** ID and due time of each lane job that moves to the schedule. */
  delayed: Bytes[] | false;
  /** The rates of the job names that were read. */
  nameRates: Rate[] | false;
  /** The one that the job being checked must pay if it starts. */
  owedRate: Rate | false;
  /** How much. */
  owedPrice: number;
}

export function startPass(lane: Bytes, from: number): Pass {
  return {
    lane,
    from,
    rows: [],
    misplaced: false,
    aliases: false,
    deadline: 0,
    started: false,
    expired: false,
    routed: false,
    delayed: false,
    nameRates: false,
    owedRate: false,
    owedPrice: 0,
  };
}
