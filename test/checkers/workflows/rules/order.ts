/**
 * Outcomes are ordered by when they happened, whenever a worker came to look. These rules need exact times, so they
 * judge only a first round without faults. Pauses and orderly deploys are no faults.
 */

import { errorIn, type Facts, type Got, isPastDeadline, isValue, type Step, winnerIn } from "../facts.ts";
import { unclaimedBy } from "./messages.ts";
import { nameOf, type Rule } from "./rule.ts";

export const theFirstBranchWins: Rule = function* (facts) {
  for (const [step, got] of decisions(facts)) {
    const { node, job, generation } = step;
    const winner = winnerIn(got);
    if (!("branches" in node) || winner === undefined) continue;
    const branches = node.branches.map((branch) => facts.nodesIn(branch, job, got.run.version));
    const last = job.find(branches[Number(winner.slice(1))]!.at(-1)!.name, generation);
    const wonAt = last && earliest(facts, last);
    for (const branch of branches.filter(({ length }) => length === 1)) {
      const loser = job.find(branch[0]!.name, generation);
      if (loser === undefined || loser === last || wonAt === undefined) continue;
      // The undo of a child that completed too late runs before the call throws.
      if (isPastDeadline(loser.gots[0]) && loser.undos.length > 0) continue;
      // A cancellation ends the branches that wait, but a running function can still return.
      const cancelledAt =
        job.cancels[0]?.at ??
        (job.sighting.deathReason === "cancelled" || step.place.races.length > 0 ? abortedAt(last!) : wonAt);
      if (dueAt(facts, loser, got) + facts.slackMs < Math.min(wonAt, cancelledAt))
        yield `${nameOf(loser)} ended first, but lost ${node.name}`;
    }
  }
};

export const timeLimitsAreFair: Rule = function* (facts) {
  for (const [step, got] of decisions(facts)) {
    const limitAt = limitOf(step);
    if (limitAt === undefined || step.node.kind === "sleep" || errorIn(got) === "cancelled") continue;
    const isOverLimit = step.node.kind === "wait" ? isEmpty(got) : isPastDeadline(got);
    if (isOverLimit && arrivalAt(facts, step, got) + facts.slackMs < limitAt)
      yield `${nameOf(step)} was in time, but timed out`;
    // A call that has lost a race waits for its child to end, and then has no deadline.
    const hasLost = step.place.races.some(
      ({ name, branch }) => winnerIn(step.job.find(name, step.generation)!.gots[0]) !== branch,
    );
    if (step.node.kind === "call" && hasLost) continue;
    if (isValue(got) && !isOverLimit && earliest(facts, step)! > limitAt + facts.slackMs)
      yield `${nameOf(step)} was late, but did not time out`;
  }
};

export const cancellationsKeepTheirPlace: Rule = function* (facts) {
  const [cancel] = facts.root.cancels;
  if (cancel === undefined) return;
  // The job's deadline can have cancelled it earlier.
  if (
    facts.root.runs.some(({ gots }) =>
      gots.some((got) => got.n < cancel.n && errorIn(got) === "cancelled" && facts.program.deadline !== undefined),
    )
  )
    return;
  const hasShield = facts.root.allSteps.some(({ node }) => node.kind === "shield");
  for (const [step, got] of decisions(facts)) {
    const { job, place, node } = step;
    if (job !== facts.root || place.isInPromiseRace || place.races.length > 0) continue;
    if (
      errorIn(got) === "cancelled" &&
      startOf(step).n < cancel.n &&
      dueAt(facts, step, got) + facts.slackMs < cancel.at
    ) {
      yield `${nameOf(step)} ended before the cancellation, but was cancelled`;
    }
    const wasWaiting = (node.kind === "sleep" || node.kind === "wait") && startOf(step).n < cancel.n && !hasShield;
    if (wasWaiting && isValue(got) && earliest(facts, step)! > cancel.reply!.at + facts.slackMs) {
      yield `${nameOf(step)} was waiting when the cancellation came, but went on`;
    }
  }
};

/** Each step's first outcome, unless an earlier run of its job failed and may have dropped what it had begun. */
function decisions(facts: Facts): [Step, Got][] {
  if (!facts.isSteady || facts.before !== undefined || facts.isForced(facts.root)) return [];
  return facts.steps.flatMap((step): [Step, Got][] => {
    const [got] = step.gots;
    return got === undefined || step.job.runs.some(({ end }) => end !== undefined && end.n < got.n)
      ? []
      : [[step, got]];
  });
}

/** The earliest time at which the step's function can have been cancelled. */
function abortedAt({ executions }: Step): number {
  return executions.find(({ finish }) => finish?.abort === "cancelled")?.at ?? Number.POSITIVE_INFINITY;
}

function isEmpty({ outcome }: Got): boolean {
  return "value" in outcome && outcome.value === null;
}

/** The call that started a step. One from a run that is already suspended stores nothing, and only resumes the job. */
function startOf({ asks }: Step): Step["asks"][number] {
  return asks.find(({ run, n }) => run.suspend === undefined || n < run.suspend.n) ?? asks[0]!;
}

/** When its sleep, timeout or deadline ends. */
function limitOf(step: Step): number | undefined {
  const { node } = step;
  const ms =
    node.kind === "sleep" ? node.ms : "timeout" in node ? node.timeout : "deadline" in node ? node.deadline : undefined;
  return ms === undefined ? undefined : startOf(step).at + ms;
}

/** The earliest time at which the step's value can count as having happened. */
function earliest(facts: Facts, step: Step): number | undefined {
  const [got] = step.gots;
  if (got === undefined || !isValue(got)) return undefined;
  // A worker that is late for a further attempt does not cost the step its race.
  if (step.node.kind === "run")
    return step.executions.find(({ finish }) => finish !== undefined && finish.abort !== "closing")?.finish?.at;
  if (step.node.kind === "call") return step.children[0]?.runs.find(({ end }) => isValue(end))?.end?.at;
  return isEmpty(got) ? limitOf(step) : facts.messages.find(({ takers }) => takers[0]?.got === got)?.at;
}

/** The time by which the step's result or message was there, if it ever was. */
function arrivalAt(facts: Facts, step: Step, decision: Got): number {
  const { node, executions, children } = step;
  const never = Number.POSITIVE_INFINITY;
  if ("returns" in node && node.returns === "bigint") return never;
  if (node.kind === "run")
    return executions.find(({ finish }) => isValue(finish) && !finish?.abort)?.finish?.at ?? never;
  if (node.kind === "call")
    return (children[0]?.sighting.state === "completed" ? children[0].finished?.at : undefined) ?? never;
  const [sent] = node.kind === "wait" ? unclaimedBy(facts, step, decision) : [];
  return sent === undefined ? never : Math.max(sent.reply!.at, startOf(step).at);
}

function dueAt(facts: Facts, step: Step, decision: Got): number {
  const limitAt = step.node.kind === "call" ? undefined : limitOf(step);
  return Math.min(arrivalAt(facts, step, decision), limitAt ?? Number.POSITIVE_INFINITY);
}
