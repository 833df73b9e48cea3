/** The rules of a full server (docs/reference/processes/memory-rules.md), checked against a ledger. */

import type { Program, Shape } from "./program.ts";
import type { Entry, Ledger } from "./runner.ts";

type Rule = (program: Program, ledger: Ledger) => Iterable<string>;

const CEILING = 1.1;

const finalState = (shape: Shape) => (shape === "step.add in an undo" ? "dead" : "completed");
const uncancelled = ({ entries }: Ledger) => entries.filter(({ isCancelled }) => !isCancelled);
const nameOf = ({ shape, id }: Entry) => `"${shape}" job ${id}`;

const noRefusalUndoesOrKills: Rule = function* (_, ledger) {
  for (const entry of uncancelled(ledger)) {
    const { shape, state, undos } = entry;
    if (state !== finalState(shape)) yield `${nameOf(entry)} is ${state}`;
    if (undos !== (finalState(shape) === "dead" ? 1 : 0)) yield `${nameOf(entry)} was undone ${undos} times`;
  }
};

const eachFollowUpRunsOnce: Rule = function* (_, { entries }) {
  for (const entry of entries) {
    const expected = entry.shape === "nothing" || entry.shape === "step.send" ? 0 : 1;
    if (entry.isCancelled ? entry.followUps > expected : entry.followUps !== expected)
      yield `${nameOf(entry)} had ${entry.followUps} follow-ups`;
  }
};

const finishedStepsDoNotRepeat: Rule = function* (_, { entries }) {
  for (const entry of entries)
    if (entry.shape !== "queue.add" && entry.works.length > 1) yield `${nameOf(entry)} repeated its work`;
};

/** Whether jobs of this shape need no room, given enough time. */
function drainsWhileFull({ share, isConsumed }: Program, shape: Shape): boolean {
  if (shape === "nothing") return true;
  if (shape === "step.add" || shape === "step.add in an undo") return share < CEILING || isConsumed;
  return share < CEILING && (shape === "children" ? isConsumed : !shape.startsWith("queue.add"));
}

const drainsWhereItCan: Rule = function* (program, ledger) {
  // Postponed jobs keep their slots as their runs would, so the time for one pass includes them.
  const passMs = program.backlogs.reduce((sum, each) => sum + each.jobs * (each.workMs + 500), 0);
  if (2 * passMs + 120_000 > program.fullMs) return;
  for (const entry of uncancelled(ledger))
    if (drainsWhileFull(program, entry.shape) && entry.stateWhileFull !== finalState(entry.shape))
      yield `${nameOf(entry)} was still ${entry.stateWhileFull} on the full server`;
};

const theCeilingHolds: Rule = function* ({ share }, { overdrafts, waitingFollowUps, entries }) {
  for (const { shape, stateWhileFull } of entries)
    if (shape.startsWith("queue.add") && stateWhileFull === "completed") yield "queue.add was accepted";
  if (share < CEILING) return;
  for (const { command, queue } of overdrafts)
    if (command !== "ADMIT" || queue !== "next") yield `${command} in ${queue} was accepted above the ceiling`;
  // Each worker can add one job after the same count.
  if (waitingFollowUps > 103) yield `${waitingFollowUps} follow-ups were accepted although none ran`;
};

/** Each worker runs ten jobs, those in its other slots, seven tries at short gaps, and then one a minute. */
function refusedRunsMax({ workers, deploysAt, concurrency, fullMs }: Program): number {
  return (workers + deploysAt.length) * (10 + concurrency + 7) + workers * Math.ceil(fullMs / 60_000);
}

function refusedRuns({ entries }: Ledger): number {
  return entries.flatMap(({ shape, works }) => works.filter(({ wasFull }) => wasFull && shape === "queue.add")).length;
}

const refusedWorkIsBounded: Rule = function* (program, ledger) {
  const max = refusedRunsMax(program);
  if (refusedRuns(ledger) > max) yield `refused work ran ${refusedRuns(ledger)} times, and not at most ${max}`;
};

const RULES = [
  noRefusalUndoesOrKills,
  eachFollowUpRunsOnce,
  finishedStepsDoNotRepeat,
  drainsWhereItCan,
  theCeilingHolds,
  refusedWorkIsBounded,
];

export function violationsOf(program: Program, ledger: Ledger): string[] {
  return RULES.flatMap((rule) => [...rule(program, ledger)]);
}
