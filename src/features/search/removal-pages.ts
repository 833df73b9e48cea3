/** Chooses where a removal looks for its matches. */

import { bytesOf } from "../../protocol/bytes.ts";
import { recallFromLane } from "../command/prefetch-recall.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import { BulkScan, type MatchPages } from "./bulk-scan.ts";
import type { JobFilter } from "./job-filter.ts";
import type { ScanSource } from "./job-selector.ts";
import { MatchSelector } from "./plain-jobs.ts";

/** Under a limit, the states are taken in their order. With several, a job may move to one that was already read. */
export async function* removalPages(
  scan: BulkScan,
  { id, tag, lane }: JobFilter,
  states: readonly ListedState[],
  hasLimit: boolean,
): MatchPages {
  if (states.length === 1 || hasLimit)
    for (const state of states)
      yield* tag === undefined || id !== undefined ? scan.inState(state) : scan.inTag(tag, state);
  if (states.length === 1) return;
  yield* scan.acrossStates(states);
  // A lane's dead jobs are read after its others, and a retry can move one in between.
  if (tag === undefined && lane !== undefined && states.includes("dead") && states.includes("pending"))
    yield* scan.inLane(bytesOf(lane));
}

/** A job is active while a worker moves it, so a removal can miss it. The halt then keeps it in its lane. */
export async function* movedPages(source: ScanSource, filter: JobFilter): MatchPages {
  await recallFromLane(source.engine, new QueueKeys(source.queue), undefined);
  yield* new BulkScan(new MatchSelector(source, filter)).inLane(bytesOf(filter.lane ?? ""));
}
