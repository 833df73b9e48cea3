/** Every job ends, and ends as the reference interpreter says. */

import { isDeepStrictEqual } from "node:util";
import { errorIn, type Facts, hadSteps, type Job, type Step } from "../facts.ts";
import { CRASH_LIMIT } from "../program.ts";
import { inline } from "../program-text.ts";
import { type Prediction, predict } from "../reference.ts";
import { mayBeCancelled } from "./cancellation.ts";
import { nameOf, type Rule } from "./rule.ts";

type Objection = Prediction["objections"][number];

const STORED_KINDS = ["run", "sleep", "wait", "call", "step.race"];

export const everyJobEnds: Rule = function* (facts) {
  for (const job of facts.jobs.values()) {
    const { state } = job.sighting;
    if (!["completed", "dead", "absent"].includes(state)) yield `${nameOf(job)} stays ${state}`;
  }
};

export const workflowsDoNotVanish: Rule = function* (facts) {
  const { root } = facts;
  const isRemoved = facts.recent(facts.calls).some(({ method, job, reply }) => {
    if (job !== root.id) return false;
    return reply!.isRepeated || (method === "drain" ? reply!.reply !== 0 : reply!.reply === "removed");
  });
  if (root.sighting.state === "absent" && !isRemoved) yield "the workflow is gone, and nothing removed it";
};

/** A write from a run that had lost its job must not add a child again. */
export const removedJobsStayAway: Rule = function* (facts) {
  for (const { job, n } of facts.inRound("removed")) {
    const again = facts.all("run").find((run) => run.job === job && run.n > n);
    if (again !== undefined) yield `job ${job} had completed and been removed, but came back in run ${again.run}`;
  }
};

/** Yields the rule's name too, because the interpreter checks several rules on its way. */
export function* objectionsOfReference(facts: Facts): Iterable<Objection> {
  for (const job of facts.jobs.values()) {
    const runs = facts.recent(job.runs);
    const { state } = job.sighting;
    if (runs.length === 0 || (state !== "completed" && state !== "dead") || wasKilled(facts, job)) continue;
    // The run that decided a death need not be the last, because undos take further runs.
    const versions = new Set((state === "dead" ? runs : runs.slice(-1)).map(({ version }) => version));
    const verdicts = [...versions].map((version) => {
      const prediction = predict(facts, job, version);
      return [...prediction.objections, ...mismatches(facts, job, prediction)];
    });
    if (verdicts.some((verdict) => verdict.length === 0)) continue;
    for (const [rule, text] of verdicts.at(-1)!) yield [rule, `${nameOf(job)}: ${text}`];
  }
}

/** Whether the job died of something that its code cannot catch. */
export function wasKilled(facts: Facts, job: Job): boolean {
  const { state, deathReason } = job.sighting;
  if (state !== "dead") return false;
  // A retry through its parent only repeats a child's failed clean-up.
  const repeatsCleanUp =
    job.origin === undefined
      ? facts.round.retry?.by === "cleanUp"
      : facts.before?.jobs.get(job.id)?.sighting.cleanUp === "failed";
  // A plain retry does not continue a job that was undone. That also holds for a child that its parent retries.
  const wasUndone = facts.before?.jobs.get(job.id)?.steps.some(({ undos }) => undos.length > 0) === true;
  if (wasUndone && job.sighting.lastError?.startsWith("The retry was stopped, because the job was undone")) return true;
  if (facts.isForced(job) || repeatsCleanUp || facts.diedUnmatched(job)) return true;
  if (
    deathReason !== "failed" &&
    facts.mayHaveCrashed(CRASH_LIMIT) &&
    facts.recent(job.runs).some((run) => facts.isLost(run))
  )
    return true;
  if (deathReason === "crashed") return facts.mayHaveCrashed(CRASH_LIMIT);
  // On a busy machine any code can reach the job's timeout.
  if (
    facts.program.timeout !== undefined &&
    !facts.history.hasExactTiming &&
    /timeout|timed out/i.test(job.sighting.lastError ?? "")
  )
    return true;
  const required = job.steps.filter(({ node }) => node.kind === "children").flatMap(({ children }) => children);
  const isFatal = ({ sighting, cancels }: Job) =>
    sighting.state !== "completed" &&
    (deathReason === "failed" ||
      cancels.length > 0 ||
      sighting.cleanUp === "failed" ||
      (sighting.deathReason ?? "cancelled") !== "cancelled");
  // Clean-up that waits for children also finds those that the cancellation has ended.
  const heardAt = facts.recent(job.runs.flatMap(({ gots }) => gots)).find((got) => errorIn(got) === "cancelled")?.n;
  const isLater = ({ origin }: Job) => facts.recent(origin!.asks).every(({ n }) => n > (heardAt ?? n));
  return required.some(
    (child) => isFatal(child) || (heardAt !== undefined && isLater(child) && child.sighting.state === "dead"),
  );
}

function mismatches(facts: Facts, job: Job, { ending }: Prediction): Objection[] {
  const { state, deathReason, result } = job.sighting;
  const isCancelled = deathReason === "cancelled";
  const mismatch = (expected: string): Objection[] => [
    ["jobsEndAsTheirCodeSays", `it ${expected}, but is ${state} (${inline(deathReason ?? result)})`],
  ];
  if (isCancelled && !mayBeCancelled(facts, job)) return mismatch("was not cancelled");
  if (ending.is === "error") return state === "dead" ? [] : mismatch(`threw ${ending.code}`);
  if (ending.is === "value") {
    const hasOddResult = job.origin?.node.kind === "call" && job.origin.node.returns !== undefined;
    const isRight = state === "completed" && (hasOddResult || isDeepStrictEqual(result, ending.value));
    return isRight || isCancelled ? [] : mismatch(`returned ${inline(ending.value)}`);
  }
  // A job is an ordinary one until it has stored a step, and a cancelled one does not restart.
  const [cancel] = job.cancels;
  const isStored = ({ gots, node, executions }: Step) =>
    (STORED_KINDS.includes(node.kind) && gots.length > 0) ||
    executions.some(({ run }) => "undo" in node || !facts.isLost(run));
  const wasSuspended = facts
    .recent(job.runs)
    .some(
      ({ suspend }) => suspend !== undefined && hadSteps(job, suspend) && suspend.n < (cancel ?? job.runs.at(-1)!).n,
    );
  const hasStarted = hadSteps(job, cancel) && (wasSuspended || job.steps.some(isStored));
  const hasHeard = job.steps.some(({ gots }) => errorIn(gots.at(-1)) === "cancelled");
  if (isCancelled && (!hasStarted || (hasHeard && ending.name.startsWith("restart")))) return [];
  return [
    [
      isCancelled ? "cancellationsAreThrown" : "jobsEndAsTheirCodeSays",
      `it is ${state}, but ${ending.name} never ended`,
    ],
  ];
}
