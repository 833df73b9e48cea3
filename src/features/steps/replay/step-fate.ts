/**
 * Decides whether a step that has no outcome may go on.
 */

import { type Cancellation, SKIPS_MAX } from "../clean-up/cancellation.ts";
import type { ReplayPosition } from "./replay-position.ts";
import { hasChildren, outlastsCancel, type StepCall } from "./step-call.ts";
import type { Scope } from "./step-scope.ts";

/**
 * - `go`: it starts, or keeps waiting.
 * - `hold`: it does nothing for now.
 * - `skip`: it returns a placeholder without running, so that the replay can reach the stored steps behind it.
 * - `search`: a dry run must find out whether stored steps are behind it.
 * - `cancel`: it is stopped, and throws `cancelled`.
 */
export type Fate = "go" | "hold" | "skip" | "search" | "cancel";

/**
 * - `forward`: the handler runs.
 * - `searching`: the rest of the run is a dry run.
 * - `ending`: the handler has ended, and only clean-up that has begun goes on.
 * - `collecting`: the job is dying, and the handler is replayed for its undos.
 * - `undoing`: the undos run.
 */
export type Phase = "forward" | "searching" | "ending" | "collecting" | "undoing";

/** The state of a run that decides the fate of its steps. */
export interface Circumstances {
  phase: Phase;
  /** The failures that led to the handler's end, and 0. Reactions to any other are clean-up in a parallel branch. */
  endCauses: ReadonlySet<number>;
  readonly root: Scope;
  /** How many steps were skipped. */
  skipped: number;
  /** The skipped steps that had no real result to give. */
  readonly madeUp: string[];
  readonly cancel: Cancellation;
  readonly position: ReplayPosition;
}

/** Returns what is to become of a step now. */
export function fateOf(call: StepCall, now: Circumstances): Fate {
  const { phase, cancel } = now;
  const { entry, scope } = call;
  if (phase === "searching") return "hold";
  if (phase === "collecting") return fateWhileCollecting(call, now);
  if (entry.kind === "undo") return "go";
  if (phase === "undoing") return hasChildren(call) ? "cancel" : "hold";
  if (scope.lostBranch !== undefined) return "cancel";
  if (entry.kind === "restart") return fateOfRestart(call, now);
  const passage = cancel.passageOf(call);
  // No function starts on a result that is made up.
  if (passage !== undefined && isNew(call) && (!passage.mayRun || now.madeUp.length > 0)) return "skip";
  if (passage?.mayRun === true && now.position.hasAhead()) call.isSpared = true;
  if (outlastsCancel(call)) return "go";
  if (cancel.order !== undefined) return isCleanUp(call, cancel.order, now.position) ? "go" : "cancel";
  if (phase === "ending")
    return entry.kind === "race" || (isWork(call) && !now.endCauses.has(call.cause)) ? "go" : "hold";
  return cancel.isPending ? fateBeforeCancel(call, now) : "go";
}

/** Whether a step without a result is one that a deploy has put before the clean-up, so that it must not throw. */
export function isInTheWay(call: StepCall, { phase, position, cancel }: Circumstances): boolean {
  const { entry } = call;
  if (entry.state === "failed" && cancel.passageOf(call) !== undefined) return true;
  return phase === "collecting" && position.mayHideUndo(entry) && position.seeksUndo && !position.leadsToUndo(entry);
}

/** A step that a deploy has added may stand before one that must be undone, whether or not it has started since. */
function fateWhileCollecting(call: StepCall, { skipped, position }: Circumstances): Fate {
  const isAdded = isNew(call) || position.mayHideUndo(call.entry);
  // Children that ended before the job's first step have no entry.
  const isFirstWait = isNew(call) && call.entry.kind === "children" && position.lastOrder === 0;
  if (isFirstWait && position.outcomesLeft > 0 && skipped < SKIPS_MAX) return "skip";
  if (!isAdded || skipped >= SKIPS_MAX || !position.seeksUndo) return "hold";
  return call.isStored && hasChildren(call) && call.isStopped !== true ? "cancel" : "skip";
}

/**
 * A restart would erase the cancellation and the undos, so not even a shield lets it pass. It waits for other shields.
 */
function fateOfRestart({ scope }: StepCall, { phase, cancel, root }: Circumstances): Fate {
  if (cancel.order !== undefined || (cancel.isPending && scope.isShielded)) return "cancel";
  const isShieldOpen = root.shields > 0 && !scope.isShielded;
  return cancel.isPending || phase === "ending" || isShieldOpen ? "hold" : "go";
}

/** No work starts, but a wait may still end with what happened before the cancellation. */
function fateBeforeCancel(call: StepCall, { cancel, position }: Circumstances): Fate {
  if (call.entry.kind === "race") return "go";
  if (call.isStopped === true || isBegunCleanUp(call, position)) return "hold";
  const verdict = isNew(call) ? cancel.judgeNew(call, position) : "throw";
  if (verdict !== "throw") return verdict;
  return !isWork(call) || call.entry.child !== undefined ? "go" : "hold";
}

function isCleanUp(call: StepCall, cancelOrder: number, position: ReplayPosition): boolean {
  return call.entry.after >= cancelOrder || isBegunCleanUp(call, position);
}

/** If a deploy has removed the cancelled step, the cancellation is thrown anew, but clean-up that had begun goes on. */
function isBegunCleanUp({ entry, isStored }: StepCall, position: ReplayPosition): boolean {
  return isStored && entry.after >= position.cancelOrder;
}

/** Whether the handler calls a step that no run is known to have started. */
function isNew({ isStored, hasStarted, entry }: StepCall): boolean {
  return !isStored && hasStarted !== true && entry.kind !== "undo" && entry.kind !== "restart";
}

function isWork({ entry }: StepCall): boolean {
  return entry.kind === "run" || entry.kind === "call";
}
