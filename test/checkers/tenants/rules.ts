/** What must hold after a tenant's erasure. */

import { applyRules, type Violation } from "../runner/checker.ts";
import { ERASED, type Program } from "./generator.ts";
import type { History } from "./player.ts";

const RULES = {
  *erasureEnds(_: Program, { calls }: History) {
    if (calls.at(-1)?.isResolved !== true) yield `${calls.length} calls have not erased the tenant`;
  },

  *nothingRemains(_: Program, { calls, remains }: History) {
    if (calls.at(-1)?.isResolved === true) yield* remains.map((line) => line.slice(0, 300));
  },

  *chargesAreRefundedOrNamed(_: Program, { calls }: History) {
    const lost = new Set<string>();
    for (const { report, open } of calls) {
      for (const { id } of [...report.givenUp, ...report.notRun]) lost.add(id);
      const named = new Set([...lost, ...(report.left ?? []).map(({ id }) => id)]);
      // The error names the queue then.
      if (report.unchecked?.length) continue;
      for (const [secret, ids] of open) if (!ids.some((id) => named.has(id))) yield `${secret} is still charged`;
    }
  },

  *onlyForceGivesUp(_: Program, { calls }: History) {
    for (const { isForced, report } of calls)
      if (!isForced && report.forcedCount > 0) yield `${report.forcedCount} jobs are given up`;
  },

  /** Otherwise the operator's `force` could hide an erasure that does not end by itself. */
  *reasonsAreTrue({ adds, isPaused, workerKills }: Program, { calls }: History) {
    const own = adds.filter(({ tenant, name }) => tenant === ERASED && name === "order");
    // A commit that a crash has interrupted fails the clean-up too.
    const mayFail = own.some(
      ({ refund, end }) => refund === "broken" || (end === "completes" && workerKills.length > 0),
    );
    for (const { reason } of calls.flatMap(({ report }) => report.left ?? [])) {
      if (reason === "paused" && !(isPaused && own.length > 0)) yield "no order is in a paused lane";
      if (reason === "undo_failed" && !mayFail) yield "no undo has failed";
    }
  },

  *pausedLanesRunNoStep(_: Program, { whilePaused, isStillPaused, calls }: History) {
    yield* whilePaused;
    if (calls.at(-1)?.isResolved === true && !isStillPaused) yield "the erasure has changed the pause";
  },

  *otherTenantsDoNotChange(_: Program, { others, othersUndisturbed }: History) {
    for (const line of new Set(othersUndisturbed).difference(new Set(others))) yield `missing: ${line}`;
    for (const line of new Set(others).difference(new Set(othersUndisturbed))) yield `new: ${line}`;
  },

  *queuesStaySound(_: Program, { findings }: History) {
    yield* findings;
  },
};

export function violationsOf(program: Program, history: History): Violation[] {
  return applyRules(RULES, program, history);
}
