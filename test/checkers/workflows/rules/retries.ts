/** A retry reopens what failed, repeats no more than it must, and never goes forward over a rollback unasked. */

import {
  errorIn,
  type Facts,
  hasFailedByHand,
  isNumbered,
  isValue,
  type Job,
  type Step,
  wasDiscarded,
} from "../facts.ts";
import { type Failure, predict } from "../reference.ts";
import { wasKilled } from "./endings.ts";
import { nameOf, type Rule } from "./rule.ts";

export const bulkRetriesSkipRollbacks: Rule = function* (facts) {
  const { before, root } = facts;
  if (before === undefined || !isBulk(facts) || facts.recent(root.runs).length === 0) return;
  const { deathReason, cleanUp } = before.root.sighting;
  const failure = failureOf(before);
  const hasSteps = before.root.steps.some(
    ({ gots, node }) => gots.length > 0 && ["run", "call", "sleep", "wait"].includes(node.kind),
  );
  if ((deathReason === "cancelled" && hasSteps) || (before.hasCancelMark() && !facts.program.hasReplica))
    yield "a bulk retry ran a cancelled workflow";
  if (cleanUp === "failed") yield "a bulk retry ran a workflow whose clean-up had failed";
  if (failure?.isRolledBack && failure.source !== undefined)
    yield "a bulk retry ran a workflow that had rolled back by hand";
  // A bulk retry skips a workflow that threw `UnrecoverableError` outside a step and was undone.
  const isRejected = failure?.code === "own" && facts.program.versioning?.rejects && isNumbered(before.root);
  if (isRejected && cleanUp === "done") yield "a bulk retry ran a workflow that was rejected and undone";
};

export const retriesRun: Rule = function* (facts) {
  const { before, root, round } = facts;
  if (before === undefined || root.sighting.state === "absent" || facts.isForced(root)) return;
  const { cleanUp, deathReason } = before.root.sighting;
  const hasRun = facts.recent(root.runs).length > 0;
  // A failure of the handler's own clean-up stands if `force` has cut its retry short.
  const isByHand =
    hasFailedByHand(before, before.root) ||
    (before.isForced(before.root) && before.before !== undefined && hasFailedByHand(before.before, before.before.root));
  if (round.retry!.by === "retry" && cleanUp === "failed" && !isByHand && hasRun)
    yield "a plain retry ran a workflow whose clean-up had failed";
  if (
    hasRun ||
    root.cancels.length > 0 ||
    before.root.steps.some(({ node }) => node.kind === "children") ||
    root.sighting.deathReason === "crashed"
  )
    return;
  if (round.fromStep !== undefined && facts.callsOn(root, "retry")[0]!.reply!.reply !== "ok") return;
  const source = failureOf(before)?.source;
  const failedAt = source?.gots.findLast(({ isNew }) => isNew)?.n ?? 0;
  const isPlain =
    deathReason === "failed" &&
    source?.node.kind === "run" &&
    before.root.steps.every(
      ({ asks, gots }) => (asks[0]?.n ?? 0) < failedAt && gots.every((got) => isValue(got) || got.n >= failedAt),
    );
  // A plain retry throws if the job ran an undo as it gave up.
  const hasUndone = before.root.steps.some(({ undos }) => undos.length > 0);
  const mustRun = {
    retry: cleanUp !== "failed" && !(hasUndone && facts.callsOn(root, "retry")[0]!.reply!.reply === "invalid_option"),
    fromStep: round.fromStep !== undefined,
    cleanUp: cleanUp === "failed" && hasFailedUndo(before),
  };
  const isCancelled = (child: Job) =>
    child.sighting.deathReason === "cancelled" ||
    (child.sighting.state === "dead" &&
      before.calls.some(
        ({ method, job, reply }) => method === "cancel" && job === child.id && reply!.n > child.runs.at(-1)!.n,
      ));
  const hasCancelled =
    before.hasCancelMark() || before.root.steps.some(({ children }) => children.slice(-1).some(isCancelled));
  const isOwnQueue = round.retry!.by !== "retry all of the parent";
  const isDue = isBulk(facts)
    ? isPlain && isOwnQueue && !hasCancelled && !hasUndone && cleanUp !== "failed" && !source.place.isParallel
    : mustRun[round.retry!.by as keyof typeof mustRun];
  if (isDue) yield `${round.retry!.by} did not run the workflow`;
};

export const retriesReopenTheFailure: Rule = function* (facts) {
  const { before, root, round } = facts;
  const source = before && failureOf(before)?.source;
  if (
    source?.node.kind !== "run" ||
    round.retry!.by === "cleanUp" ||
    round.fromStep !== undefined ||
    root.cancels.length > 0
  )
    return;
  if (root.sighting.state === "absent" || wasKilled(facts, root) || errorIn(source.gots.at(-1)) !== "step_failed")
    return;
  const step = root.find(source.node.name, source.generation)!;
  const last = step.gots.at(-1)!;
  // In a race that the retry has opened again, a branch that had finished can win first.
  const isRepeated = last.run === root.runs.at(-1) && last.n > round.n && errorIn(last) !== "cancelled";
  // A race throws the failed clean-up of a losing child instead of its winner's error, until that child is repaired.
  const isUnclean = (each: Step) => each.place.races.length > 0 && each.children.at(-1)?.sighting.cleanUp === "failed";
  if (source.place.races.length > 0 && root.steps.some(isUnclean)) return;
  // Of nested failures, a retry reopens only the latest.
  if (facts.reopenings(root).length > 0) return;
  // Steps after the failure that this retry has redone must be undone first, so the next retry reopens it.
  const hasUndone = (round: Facts) => round.root.steps.some(({ undos }) => round.recent(undos).length > 0);
  const wasPutOff = before!.round.retry?.by === "retry" && before!.recent(source.executions).length === 0;
  if (
    hasUndone(facts) &&
    !(wasPutOff && hasUndone(before!) && failureOf(before!.before!)?.source?.node === source.node)
  )
    return;
  if (isRepeated && root.sighting.state === "dead" && facts.recent(step.executions).length === 0)
    yield `the retry did not run ${nameOf(step)} again`;
};

export const keysAndChildrenAreKept: Rule = function* (facts) {
  for (const step of facts.steps) {
    const effects =
      step.node.kind === "call" ? step.children.map(({ id, runs }) => ({ key: id, n: runs[0]!.n })) : step.executions;
    for (const [at, { key, n }] of effects.entries()) {
      const old = effects[at - 1];
      if (old === undefined || old.key === key || n < facts.round.n) continue;
      const starts = [old.n, effects.find((effect) => effect.key === old.key)!.n];
      // Only a step with an undo records its start, so a retry that renews keys misses other interrupted steps.
      const isUnrecorded =
        "run" in old &&
        !("undo" in step.node) &&
        old.n < facts.round.n &&
        facts.isLost(old.run, old) &&
        renewsKeys(facts);
      if (
        !isUnrecorded &&
        !facts.hasReopened(step.job, facts.round.n, n) &&
        !starts.some((start) => wasDiscarded(facts, step, start))
      )
        yield `${nameOf(step)} changed its ${step.node.kind === "call" ? "child" : "key"} from ${old.key} to ${key}`;
    }
  }
};

export const fromStepRunsTheStep: Rule = function* (facts) {
  const { before, root, round } = facts;
  const old = round.fromStep === undefined ? undefined : before!.root.find(round.fromStep, before!.root.generation);
  if (old?.node.kind !== "run" || facts.callsOn(root, "retry")[0]!.reply!.reply !== "ok") return;
  const { executions, gots } = root.find(old.node.name, old.generation)!;
  const keys = new Set(old.executions.map(({ key }) => key));
  if (facts.recent(executions).some(({ key }) => keys.has(key))) yield `${old.node.name} kept its key`;
  if (facts.recent(gots).some(isValue) && facts.recent(executions).length === 0)
    yield `${old.node.name} did not run again`;
};

export const cleanUpRetriesStayCancelled: Rule = function* (facts) {
  const { before, root, round } = facts;
  if (before === undefined) return;
  const wasCancelled = before.root.sighting.deathReason === "cancelled";
  const from = round.fromStep === undefined ? undefined : before.root.find(round.fromStep, before.root.generation);
  const cancelledAt = Math.min(
    ...before.root.steps.flatMap(({ gots, place }) =>
      place.races.length > 0
        ? []
        : before
            .recent(gots)
            .filter((got) => errorIn(got) === "cancelled")
            .map(({ n }) => n),
    ),
  );
  const isCleanUpStep = from?.place.isCleanUp === true && from.asks[0]!.n > cancelledAt;
  const repeatsFailure = before.root.sighting.cleanUp === "failed" && round.retry!.by !== "fromStep";
  if (!isCleanUpStep && !repeatsFailure) return;
  const { state, deathReason } = root.sighting;
  if (state === "completed" || (state === "dead" && wasCancelled && deathReason !== "cancelled")) {
    yield `retrying the clean-up made the workflow ${state} (${deathReason})`;
  }
  if (round.retry!.by !== "cleanUp" || wasCancelled) return;
  const forward = root.steps.find(({ executions }) => facts.recent(executions).length > 0);
  if (forward !== undefined) yield `retrying the clean-up ran ${forward.node.name}`;
};

function isBulk({ round }: Facts): boolean {
  return !["retry", "fromStep", "cleanUp"].includes(round.retry!.by);
}

function renewsKeys(facts: Facts): boolean {
  return (
    facts.all("round").some(({ fromStep }) => fromStep !== undefined) ||
    facts.steps.some(({ undos }) => undos.length > 0)
  );
}

function hasFailedUndo({ root }: Facts): boolean {
  return root.steps.some(({ undos }) => errorIn(undos.at(-1)?.finish) !== undefined);
}

/** The error with which the workflow's code ended the round, if that is why it died. */
function failureOf(facts: Facts): Failure | undefined {
  const { root } = facts;
  // `force` can end a retried job before it runs. It is then retried as a cancelled job.
  if (root.sighting.deathReason === "cancelled") return undefined;
  if (facts.recent(root.runs).length === 0 || facts.round.retry?.by === "cleanUp")
    return facts.before && failureOf(facts.before);
  if (root.sighting.deathReason !== "failed" || wasKilled(facts, root)) return undefined;
  const { ending } = predict(facts, root);
  return ending.is === "error" ? ending : undefined;
}
