/**
 * Keeps a branch of a race from starting work while a stored message may already have beaten it.
 *
 * Suppose that a retry of a charge falls due during a deploy, and that the customer pays before the next worker runs.
 * That worker ends the sleep first, because it ended first. Without this gate, it would then start the charge.
 */

import { hasLost, type StepCall } from "../state/step-call.ts";
import type { WaitingSteps } from "./waiting-steps.ts";

/** The gate of one run. */
export class RaceGate {
  readonly #waiting: WaitingSteps;
  /** For each step that the last review held back, the number of snapshots when it became ready to start. */
  #readyAt = new Map<StepCall, number>();

  constructor(waiting: WaitingSteps) {
    this.#waiting = waiting;
  }

  /**
   * Takes the racing steps that are ready to start, and returns those that must wait for a message or a snapshot.
   * The snapshot must be newer than the step's readiness, because the announcement of a message can be late or lost.
   */
  holdBack(ready: readonly StepCall[]): Pick<ReadonlySet<StepCall>, "has"> {
    const waiting = this.#waiting;
    const earlier = this.#readyAt;
    if (earlier.size > 0) this.#readyAt = new Map();
    const work = ready.filter(hasEffectAtStart);
    if (work.length === 0) return this.#readyAt;
    const waits = [...waiting.calls, ...ready].filter(isRacingWait);
    if (waits.length === 0) return this.#readyAt;
    const hasMessage = waits.some((wait) => waiting.messageFor(wait) !== undefined);
    this.#readyAt = new Map();
    for (const call of work) {
      const readyAt = earlier.get(call) ?? waiting.snapshotCount;
      if (readyAt === waiting.snapshotCount) waiting.isStale = true;
      else if (!hasMessage) continue;
      this.#readyAt.set(call, readyAt);
    }
    return this.#readyAt;
  }
}

function isRacingWait(call: StepCall): boolean {
  const { entry, scope } = call;
  return entry.kind === "wait" && scope.isInUndecidedRace && scope.lostBranch === undefined && !hasLost(call);
}

/** Whether starting a step does something, unlike a wait, a backoff or a call whose child is already stored. */
function hasEffectAtStart({ entry, request, isStored }: StepCall): boolean {
  if (request.kind === "run") return entry.dueAt === undefined || entry.limiter !== undefined;
  if (request.kind === "call") return entry.child === undefined || entry.failures !== undefined;
  if (request.kind === "children") return request.add !== undefined && !isStored;
  return request.kind === "rollback" || request.kind === "restart";
}
