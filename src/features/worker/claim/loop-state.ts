/** The states of a worker's turn loop. A paused loop still acknowledges jobs; a stopped one sends nothing. */

export type LoopState = "new" | "pausedBeforeStart" | "claiming" | "paused" | "stopped";

/** A call that can change the state. */
export type LoopEvent = "start" | "pause" | "resume" | "stop";

/** The next state for each event. An event that is not listed changes nothing. */
export const NEXT_STATE: Readonly<Record<LoopState, Partial<Record<LoopEvent, LoopState>>>> = {
  new: { start: "claiming", pause: "pausedBeforeStart", stop: "stopped" },
  pausedBeforeStart: { start: "paused", resume: "new", stop: "stopped" },
  claiming: { pause: "paused", stop: "stopped" },
  paused: { resume: "claiming", stop: "stopped" },
  stopped: {},
};

/**
 * What the loop knows about the queue.
 *
 * - `backlog`: jobs may be waiting, so a free slot is reason enough for a TURN.
 * - `drained`: the last claim returned fewer jobs than requested, so the loop waits for a wake-up signal.
 */
export type QueueState = "backlog" | "drained";
