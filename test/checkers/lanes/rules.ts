/** What prefetch in lanes must not change. Each rule returns a sentence for every case that breaks it. */

import { type History, LIMIT, type Run } from "./player.ts";
import { type Action, type Program, SLOW_PACE } from "./program.ts";

/** A prefetched job may start this much later, even after a new limit if its worker misses the message. */
const startWindowMs = ({ pace }: Program) => (pace === SLOW_PACE ? 150 : 20);

const SHARE_MARGIN = 0.03;

/** More jobs than two workers hold, and far fewer than a round of the longest ring. */
const OVERTAKERS_MAX = 100;

interface Facts {
  readonly program: Program;
  readonly history: History;
  /** The same program with `prefetch: 0`. It runs only if a lane is added. */
  readonly control: History | undefined;
}

const actionsOf = ({ actions }: History, ...kinds: Action["kind"][]) =>
  actions.filter(({ kind }) => kinds.includes(kind));
const runsIn = ({ runs }: History, lane: string) => runs.filter((run) => run.lane === lane);
const started = (after: string) => (run: Run) => `Job ${run.job} started at ${run.startedAt}, after ${after}.`;

function pauseHolds({ history }: Facts): string[] {
  return actionsOf(history, "pause").flatMap(({ lane, doneAt, resumedAt = 0 }) =>
    runsIn(history, lane)
      .filter(({ startedAt }) => startedAt > doneAt && startedAt < resumedAt)
      .map(started(`its lane's pause at ${doneAt}`)),
  );
}

/** The reply of a claim for a free slot may be on its way. The jobs of a crashed worker may have started. */
function drainHolds({ program, history }: Facts): string[] {
  return actionsOf(history, "drain").flatMap(({ lane, doneAt }) =>
    runsIn(history, lane)
      .filter(({ job, startedAt }) => startedAt > doneAt + program.latencyMs && !history.orphans.has(job))
      .map(started(`its lane's drain at ${doneAt}`)),
  );
}

function eachJobRunsOnce({ program, history }: Facts): string[] {
  const drained = actionsOf(history, "drain").map(({ lane }) => lane);
  if (actionsOf(history, "drain queue", "released drain").length > 0) drained.push("");
  const counts = program.jobs.map(() => 0);
  for (const { job } of history.runs) if (typeof job === "number") counts[job] += 1;
  return program.jobs.flatMap(({ lane }, job) => {
    const [least, most] = [drained.includes(lane) ? 0 : 1, history.orphans.has(job) ? 2 : 1];
    return counts[job] < least || counts[job] > most ? [`Job ${job} of lane "${lane}" ran ${counts[job]} times.`] : [];
  });
}

function limitsHold({ program, history }: Facts): string[] {
  const slackMs = program.latencyMs + (program.losesMessages ? startWindowMs(program) : 0);
  return actionsOf(history, "limit", "order", "default limit").flatMap(({ kind, lane, doneAt }) => {
    const runs = runsIn(history, lane);
    const runningAt = (time: number) =>
      runs.filter(({ startedAt, endedAt = 0 }) => startedAt <= time && time < endedAt);
    return runs
      .filter(({ startedAt }) => startedAt > doneAt + slackMs)
      .filter(({ startedAt }) => runningAt(startedAt).length > (kind === "order" ? 1 : LIMIT))
      .map(started(`its lane was full under the limit of ${doneAt}`));
  });
}

function limitedLanesAreAcknowledgedAtOnce({ program, history }: Facts): string[] {
  return actionsOf(history, "limit", "order", "rate", "default limit").flatMap(({ lane, doneAt }) =>
    runsIn(history, lane)
      .filter(({ startedAt }) => startedAt > doneAt + startWindowMs(program))
      // It may have to wait for one of the two calls in flight.
      .filter(({ endedAt = 0, acknowledgedAt = 0 }) => acknowledgedAt - endedAt > 4 * program.latencyMs)
      .map(
        ({ job, endedAt, acknowledgedAt }) =>
          `Job ${job} ended at ${endedAt}, and was acknowledged at ${acknowledgedAt}.`,
      ),
  );
}

function newLanesWaitLittleLonger({ program, history, control }: Facts): string[] {
  return actionsOf(history, "new lane").flatMap(({ lane }) => {
    const [at, without] = [history, control ?? history].map(
      (one) => runsIn(one, `new-${lane}`)[0]?.startedAt ?? Number.NaN,
    );
    const hasCrashed = [history, control].some((one) => one?.orphans.has(`new-${lane}`));
    return hasCrashed || at - without <= startWindowMs(program)
      ? []
      : [`A new lane started at ${at}, not at ${without}.`];
  });
}

/** Compares the lanes that no action holds back, until the first of them is nearly empty. */
function sharesFollowWeights({ program, history }: Facts): string[] {
  if (actionsOf(history, "default limit").length > 0) return [];
  const held = actionsOf(history, "pause", "drain", "limit", "order", "rate").map(({ lane }) => lane);
  if (actionsOf(history, "drain queue", "released drain").length > 0) held.push("");
  const weights = Object.entries(program.weights).filter(([lane]) => !held.includes(lane));
  const runs = history.runs.filter((run) => weights.some(([lane]) => lane === run.lane));
  const counted = runs.slice(0, Math.floor(runs.length * 0.8));
  const total = weights.reduce((sum, [, weight]) => sum + weight, 0);
  return weights.flatMap(([lane, weight]) => {
    const [count, share] = [counted.filter((run) => run.lane === lane).length, (counted.length * weight) / total];
    // The count can stop in the middle of a round.
    return Math.abs(count - share) > share * SHARE_MARGIN + weight
      ? [`Lane "${lane}" got ${count}, not ${share}.`]
      : [];
  });
}

/** The jobs were added in their fair order. One that lost its lane's turn would start a whole round later. */
function noLaneLosesItsTurn({ program, history }: Facts): string[] {
  if (actionsOf(history, "default limit").length > 0) return [];
  const held = actionsOf(history, "pause", "limit", "order", "rate").map(({ lane }) => lane);
  return history.runs.flatMap(({ job, lane }, position) =>
    typeof job === "number" && !held.includes(lane) && !history.orphans.has(job) && position > job + OVERTAKERS_MAX
      ? [`Job ${job} of ${program.jobs.length} started at position ${position}.`]
      : [],
  );
}

function eachVersionPrefetchesLanes({ program, history: { prefetched } }: Facts): string[] {
  return (["current", program.pace === SLOW_PACE ? "long" : program.secondWorker] as const)
    .filter((version) => !(prefetched[version] > 0))
    .map((version) => `No prefetch was "${version}", so the program shows nothing.`);
}

function theQueueEndsEmptyAndSound({ history }: Facts): string[] {
  return history.violations.map((violation) => JSON.stringify(violation));
}

export const RULES = {
  theQueueEndsEmptyAndSound,
  pauseHolds,
  drainHolds,
  eachJobRunsOnce,
  limitsHold,
  limitedLanesAreAcknowledgedAtOnce,
  newLanesWaitLittleLonger,
  sharesFollowWeights,
  noLaneLosesItsTurn,
  eachVersionPrefetchesLanes,
};
