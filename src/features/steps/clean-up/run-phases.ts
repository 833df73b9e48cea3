/** Moves a run whose handler has ended to its next phase, and waits for the steps that the phase lets go on. */

import { RequeueError } from "../../retry/control-error.ts";
import type { RunParts } from "../execution/run-parts.ts";
import type { OpenedJournal } from "../host/step-host.ts";
import type { Change } from "../journal/journal.ts";
import type { Ending } from "../state/step-call.ts";
import { isBehind } from "../versions/mismatch.ts";

/** How long a replay may take to declare the undos, and clean-up code may take between steps, without a job timeout. */
export const CLEAN_UP_MS_DEFAULT = 60_000;

/** How much longer a replay that collects undos gets once it waits at a step, for its parallel branches. */
export const BRANCHES_MS = 1000;

/** How long a handler that has failed waits for a parallel branch's call other than a step. */
const SIDE_CALL_MS_MAX = 5000;

/** Whether every step has ended or is held. */
export function isQuiet({ outcomes, tasks, waiting, open }: RunParts): boolean {
  return outcomes.first === undefined && tasks.count + waiting.calls.size === 0 && open.isAllHeld;
}

/**
 * Changes the phase, and resolves when the steps that it lets go on have ended. It stays pending if a mismatch ends the
 * run instead.
 */
export async function enterPhase(run: RunParts, phase: "ending" | "undoing"): Promise<void> {
  const { state, conditions, sideCalls } = run;
  // A replay that collects undos can leave outcomes undelivered, because the code after them may crash or no longer
  // match. Only the outcomes of undos are delivered from here on, so that the handler does not go on beside them.
  if (state.phase === "collecting" || state.phase === "frozen")
    run.outcomes.keepOnly(({ entry }) => entry.kind === "undo");
  Object.assign(state, { phase, endCauses: run.causes.chain() });
  const isSettled = () =>
    state.phase === phase && isQuiet(run) && (phase === "undoing" || (state.root.shields === 0 && !isBehind(state)));
  const limitMs = state.cancel.reason === undefined ? SIDE_CALL_MS_MAX : CLEAN_UP_MS_DEFAULT;
  await conditions.until(isSettled);
  if (phase === "undoing") return;
  // A parallel `catch` block may await `job.log` or a `Limiter` before its next step.
  while (sideCalls.isBusy) {
    const isInTime = await conditions.until(() => !sideCalls.isBusy, limitMs);
    await conditions.until(isSettled);
    if (!isInTime) return;
  }
}

/** How long a replay that collects undos waits for the handler in one pause. */
export function replayLimitMs({ timeoutMs }: OpenedJournal): number {
  return timeoutMs || CLEAN_UP_MS_DEFAULT;
}

/** Waits until a replay that collects undos meets `test`. Returns false if the handler takes too long for a pause. */
export async function untilCollected({ conditions, host, opened }: RunParts, test: () => boolean): Promise<boolean> {
  const limitMs = replayLimitMs(opened);
  let leftMs = limitMs;
  while (!(await conditions.untilReplayed(test, limitMs, leftMs))) {
    leftMs = await host.excuseServerWaits(limitMs);
    if (leftMs === 0) return false;
    host.extendTimeout(leftMs + BRANCHES_MS);
  }
  return true;
}

/** Gives the handler the full time for its next pause. A frozen run is about to be blocked. */
export function restartTimeout({ state, host, tasks, opened }: RunParts): void {
  if (state.phase === "collecting") host.extendTimeout(replayLimitMs(opened) + BRANCHES_MS);
  else if (state.phase !== "frozen") tasks.extendTimeout();
}

/** Stores groups of changes, and requeues the job without using an attempt. */
export async function runAgain({ tasks }: RunParts, groups: readonly Change[][]): Promise<Ending> {
  await Promise.all(groups.map((changes) => tasks.save(changes)));
  return { error: new RequeueError() };
}
