/** The rules of a full server (docs/operate/sizing.md), checked against a ledger. */

import type { Entry, Ledger } from "./player.ts";
import type { Program, Shape } from "./program.ts";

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

/** A job's own work is shorter than its timeout. */
const waitingIsNoTimeout: Rule = function* (_, { entries }) {
  for (const entry of entries) if (entry.timeouts > 0) yield `${nameOf(entry)} timed out`;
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

const dailyAdds = ({ maxBytes }: Program) => maxBytes / 1000;

/** Whether a job needs no room, given enough time. */
function drainsWhileFull(program: Program, { overdrafts, entries }: Ledger, { shape, id }: Entry): boolean {
  const { laterShare, isConsumed } = program;
  if (shape === "nothing") return true;
  if (shape === "children")
    return isConsumed && (laterShare < CEILING || overdrafts.some(({ parent }) => parent === id));
  if (laterShare < CEILING) return !shape.startsWith("queue.add");
  return (
    (shape === "step.add" || shape === "step.add in an undo") && isConsumed && entries.length <= dailyAdds(program)
  );
}

const drainsWhereItCan: Rule = function* (program, ledger) {
  // Postponed jobs keep their slots as their runs would, so the time for one pass includes them.
  const passMs = program.backlogs.reduce((sum, each) => sum + each.jobs * (each.workMs + 500), 0);
  if (2 * passMs + 120_000 > program.fullMs) return;
  for (const entry of uncancelled(ledger))
    if (drainsWhileFull(program, ledger, entry) && entry.stateWhileFull !== finalState(entry.shape))
      yield `${nameOf(entry)} was still ${entry.stateWhileFull} on the full server`;
};

const theCeilingHolds: Rule = function* (program, { overdrafts, waitingFollowUps, entries }) {
  for (const { shape, stateWhileFull } of entries)
    if (shape.startsWith("queue.add") && stateWhileFull === "completed") yield "queue.add was accepted";
  const above = overdrafts.filter(({ share }) => share > CEILING);
  const recorded = overdrafts.filter(({ share }) => share < CEILING).map(({ parent }) => parent);
  for (const { command, queue, parent } of above) {
    const isChild = (command === "CHILD" || command === "FADD") && recorded.some(Boolean);
    const isAllowed =
      command === "EXPECT" ? recorded.includes(parent) : queue === "next" && (isChild || command === "ADMIT");
    if (!isAllowed) yield `${command} in ${queue} was accepted above the ceiling`;
  }
  const adds = above.filter(({ command }) => command === "ADMIT").length;
  if (adds > dailyAdds(program)) yield `${adds} jobs were added above the ceiling in one day`;
  if (program.share > CEILING && waitingFollowUps > 100)
    yield `${waitingFollowUps} follow-ups were accepted although none ran`;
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

export const RULES = {
  noRefusalUndoesOrKills,
  waitingIsNoTimeout,
  eachFollowUpRunsOnce,
  finishedStepsDoNotRepeat,
  drainsWhereItCan,
  theCeilingHolds,
  refusedWorkIsBounded,
};
