/** Guarantee 1: a job never starts before its required children have completed, and no job waits forever. */

import { type Edge, type Facts, mayHaveCompleted, nameOf, type Run } from "../facts.ts";
import type { Options } from "../program.ts";
import { UNFINISHED } from "../session.ts";

export function* requiredChildrenCompleteFirst(facts: Facts): Iterable<string> {
  for (const run of facts.runs) {
    for (const edge of facts.edges) {
      if (edge.parent.label !== run.label || edge.policy !== "fail-parent") continue;
      const results = run.results[edge.of];
      // A job that adds its own children has passed them only when `children.run` returns.
      if (edge.of === "spawns" && results === undefined) continue;
      const ids = facts.idsOf(edge.child);
      const passed = edge.of === "spawns" ? run.spawnsDone! : run.start;
      const isComplete = facts.runs.some(
        (each) => ids.has(each.id) && mayHaveCompleted(each) && each.end!.order < passed.order,
      );
      const isSeen = results?.some((id) => ids.has(id)) ?? true;
      if ((isComplete && isSeen) || isReleased(facts, run, edge)) continue;
      yield `${nameOf(run)} ran ${isComplete ? "without the result of" : "before"} its required child ${edge.child.label}`;
    }
  }
}

/** The three ways to release a parent early. */
function isReleased(facts: Facts, run: Run, { parent, child, of }: Edge): boolean {
  const until = of === "spawns" ? run.spawnsDone! : run.start;
  const ids = facts.idsOf(child);
  const isRemoved = facts.callsTo("remove removeFlow", undefined, until).some(({ id, state, end }) => {
    // Removing a child that is already dead releases nothing.
    const wasDead = state === "dead" && facts.history.isVirtual && !facts.mayHaveRetried(id ?? "", undefined, end);
    return ids.has(id ?? "") && !wasDead;
  });
  const isSkipped = facts.calls.some(
    ({ args, begin }) => begin.order < until.order && args.some((arg) => (arg as Options)["skipFailedChildren"]),
  );
  const isContinued = facts.edges.some((sibling) => {
    if (sibling.parent !== parent || sibling.policy !== "continue") return false;
    const others = facts.idsOf(sibling.child);
    // A failover can undo the completion of a run that succeeded. The sibling may then die without another run, for
    // example at its deadline, and the report of that death can arrive after the parent has started.
    if (facts.history.isDisrupted === true && facts.eventsOf("dead").some(({ id }) => others.has(id))) return true;
    const runs = facts.runs.filter((each) => others.has(each.id) && each.start.order < until.order);
    const hasSucceeded = (each: Run) => mayHaveCompleted(each) && !each.isCutOff && each.end!.order < until.order;
    return (
      others.size !== 1 ||
      runs.length === 0 ||
      !runs.every(hasSucceeded) ||
      facts.mayHaveRetried(runs[0]!.id, undefined, until)
    );
  });
  return isRemoved || isSkipped || isContinued;
}

/** Once every pause and fault has ended and workers are running, every job finishes. */
export function* everyJobFinishes(facts: Facts): Iterable<string> {
  for (const job of facts.final)
    if (UNFINISHED.includes(job.state))
      yield `${nameOf(job)} stayed ${job.state}${job.stored ? `: ${job.stored}` : ""}`;
}
