/** Each step's outcome follows from what happened outside, arrives whole, and is the same on every replay. */

import { isDeepStrictEqual } from "node:util";
import { errorIn, type Facts, type Got, isPastDeadline, isValue, type Job, ROUNDING_MS, type Step } from "../facts.ts";
import { blocksOf, CRASH_LIMIT, type NodeOf } from "../program.ts";
import { inline } from "../program-text.ts";
import { nameOf, type Rule } from "./rule.ts";

const UNDECODED = /Decoding the data|could not decode/;

export const outcomesHaveACause: Rule = function* (facts) {
  for (const step of facts.steps) {
    for (const got of facts.recent(step.gots)) {
      if (!got.isNew || errorIn(got) === "cancelled" || hasCause(facts, step, got)) continue;
      yield `${nameOf(step)} gave ${inline(got.outcome)}, which nothing explains`;
    }
  }
};

/** A retry may reopen a step, so a round allows one change, and one more after each failure that it reopens later. */
export const replaysAgree: Rule = function* (facts) {
  for (const step of facts.steps) {
    const changes = facts.recent(step.gots).filter(({ isNew }) => isNew);
    const isGroup = step.node.kind === "Promise.all" || step.node.kind === "shield";
    // A group stores nothing, so one with other members is another group. Its steps are compared by themselves.
    const isOtherGroup = (got: Got) =>
      isGroup &&
      facts.hasUnguardedEdits({ code: blocksOf(step.node).flat() }) &&
      step.gots[step.gots.indexOf(got) - 1]!.run.version !== got.run.version;
    const isUnexplained = (got: Got, at: number) =>
      at > 0 && !isOtherGroup(got) && !facts.hasReopened(step.job, changes[at - 1]!.run.n, got.run.n);
    if (!changes.some(isUnexplained) || step.node.kind === "stall" || facts.mayBeRetriedTwice(step.job)) continue;
    yield `${nameOf(step)} gave ${changes.map(({ outcome }) => inline(outcome)).join(", and then ")}`;
  }
};

export const attemptsAreBounded: Rule = function* (facts) {
  for (const step of facts.steps) {
    if (step.node.kind !== "run") continue;
    const failures = facts
      .recent(step.executions)
      .filter(({ finish, run }) => errorIn(finish) && !finish?.abort && !facts.isLost(run));
    if (step.executions.length > 100) yield `${nameOf(step)} ran ${step.executions.length} times`;
    const allowed = step.node.how === "give up" ? 1 : (step.node.attempts ?? 1);
    // A step that a retry discards starts again, with a new key.
    const most = Math.max(...failures.map(({ key }) => failures.filter((other) => other.key === key).length));
    // A restart beside it aborts an attempt, which then does not count.
    if (step.place.isParallel && step.generation < step.job.generation) continue;
    if (facts.isSteady && most > allowed * (facts.mayBeRetriedTwice(step.job) ? 2 : 1))
      yield `${nameOf(step)} failed ${most} times`;
  }
};

function hasCause(facts: Facts, step: Step, got: Got): boolean {
  const { node, asks, children } = step;
  const hasLasted = (ms: number | undefined) => ms !== undefined && got.at + ROUNDING_MS >= asks[0]!.at + ms;
  const { outcome } = got;
  switch (node.kind) {
    case "run":
      return isResultOfFunction(step, node, got) || ("error" in outcome && facts.isCodecStall(outcome.cause));
    case "sleep":
      return isValue(got) && hasLasted(node.ms);
    case "wait": {
      if ("value" in outcome && outcome.value === null) return hasLasted(node.timeout);
      if ("error" in outcome && facts.isCodecStall(outcome.cause)) return true;
      const sent = facts.messages.find(({ takers }) => takers.some((taker) => taker.got === got));
      if (sent === undefined || "error" in outcome) return sent !== undefined;
      return (
        (outcome.value as { name: string }).name === sent.message.name &&
        node.for.includes(sent.message.name) !== (sent.message.name === node.alsoFor)
      );
    }
    case "call":
      return (
        ((isPastDeadline(got) || isFailureOfUndo(facts, step, got)) && hasLasted(node.deadline)) ||
        isResultOfChild(facts, step, node, got)
      );
    case "children": {
      const results = new Set(children.flatMap(({ runs }) => runs.map(({ end }) => JSON.stringify(end?.outcome))));
      return (
        "value" in outcome &&
        children.length >= node.count &&
        (outcome.value as unknown[]).every((value) => results.has(JSON.stringify({ value })))
      );
    }
    default:
      // The reference interpreter checks the groups.
      return node.kind !== "restart";
  }
}

function isFailureOfUndo(facts: Facts, { undos }: Step, { outcome }: Got): boolean {
  if ("error" in outcome && outcome.cause?.includes("crashed"))
    return undos.length > 0 && facts.mayHaveCrashed(CRASH_LIMIT);
  return undos.some(
    ({ finish }) =>
      "error" in outcome && finish !== undefined && "error" in finish.outcome && finish.outcome.cause === outcome.cause,
  );
}

function isResultOfFunction({ executions }: Step, node: NodeOf<"run">, { outcome, n }: Got): boolean {
  const earlier = executions.filter((execution) => execution.n < n);
  const finishes = earlier.flatMap(({ key, finish }) =>
    finish !== undefined && finish.n < n && key === earlier.at(-1)!.key ? [finish] : [],
  );
  if ("value" in outcome)
    return node.returns !== "bigint" && finishes.some((finish) => isDeepStrictEqual(finish.outcome, outcome));
  if (outcome.error !== "step_failed") return false;
  if (node.returns === "bigint" && finishes.some(isValue)) return true;
  const failures = finishes.filter(
    (finish) => finish.abort !== "cancelled" && (!isValue(finish) || finish.abort !== undefined),
  );
  const isLast = failures.length >= (node.attempts ?? 1) || node.how === "give up";
  return (
    isLast &&
    failures.some(
      (finish) => finish.abort !== undefined || ("cause" in finish.outcome && finish.outcome.cause === outcome.cause),
    )
  );
}

function isResultOfChild(facts: Facts, { children }: Step, node: NodeOf<"call">, { outcome, n }: Got): boolean {
  const child = children.findLast(({ runs }) => runs[0]!.n < n);
  const ends = child?.runs.flatMap(({ end }) => (end !== undefined && end.n < n ? [end.outcome] : [])) ?? [];
  if ("value" in outcome) return node.returns !== "bigint" && ends.some((end) => isDeepStrictEqual(end, outcome));
  if (outcome.error !== "step_failed") return false;
  // A child can use up its crash allowance before its handler starts.
  if (child === undefined) return facts.mayHaveCrashed(1);
  const { state, deathReason } = child.sighting;
  if (state === "completed") return node.returns === "bigint";
  // An attempt whose data cannot be decoded ends before its handler starts.
  if (UNDECODED.test(outcome.cause ?? "")) return UNDECODED.test(child.sighting.lastError ?? "");
  if (outcome.cause?.includes("because the job was undone")) return wasUndone(child, outcome.cause);
  const ownErrors = ends.filter((end) => "error" in end && end.error === "own");
  if (deathReason !== "failed" || ownErrors.length === 0 || ownErrors.length < ends.length) return true;
  return ownErrors.some((end) => "cause" in end && end.cause === outcome.cause) || child.sighting.cleanUp === "failed";
}

/**
 * A child that was undone dies again when its parent is retried. Each job above it adds the name of its call to the
 * error, so those names must lead to a job that has run an undo.
 */
function wasUndone({ steps }: Job, cause: string): boolean {
  const [, name, inner] = /Step "([^"]+)" failed: (.*)/.exec(cause) ?? [];
  if (inner === undefined) return steps.some(({ undos }) => undos.length > 0);
  return steps.some(({ node, children }) => node.name === name && children.some((child) => wasUndone(child, inner)));
}
