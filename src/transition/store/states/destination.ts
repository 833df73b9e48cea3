/** Where `changeState` (state.ts) moves a job. */

import type { Bytes } from "../../../protocol/bytes.ts";

// The kinds of destination. Those of ready jobs come first.
export const READY = 0;
export const READY_WHEN_DUE = 1;
export const READY_AGAIN = 2;
export const READY_AT_SIDE = 3;
export const SCHEDULED = 4;
export const AWAITING_CHILDREN = 5;
export const COMPLETED = 6;
export const DEAD = 7;
export const IMPORTED = 8;
export const UNLISTED = 9;

/** In place of an age limit: the finished job is not retained. */
export const NOT_KEPT = -1;
/** The same, but its journal outlasts it until the command has taken the messages and calls `deleteRareKeys`. */
export const ONLY_JOURNAL_KEPT = -2;

export interface Destination {
  readonly targetKind: number;
  readonly newState: Bytes;
  /** The time that orders the job in its new set, or the side at which a ready job enters. */
  readonly position: number;
  /** The result or the error of a finished job. */
  readonly outcome: Bytes | false;
  /** A finished job's age limit, 0 for none, or one of the negative values above. */
  readonly keepMs: number;
  /** Whether the job may have been blocking its ordered lane, and so goes ahead of the other jobs there. */
  readonly resumesLane: boolean;
}

/** Ready after a wait for children or a manual retry. @inline */
export function toReady(): Destination {
  return { targetKind: READY, newState: "pending", position: 0, outcome: false, keepMs: 0, resumesLane: false };
}

/** In place of a side: the job does not yield to others, however often it has waited. */
export const KEEPS_PLACE = -1;

/** Ready after a delay. `wasParent`: its wait for children has timed out. @inline */
export function toReadyWhenDue(wasParent: boolean, keepsPlace: boolean): Destination {
  return {
    targetKind: READY_WHEN_DUE,
    newState: "pending",
    position: keepsPlace ? KEEPS_PLACE : 0,
    outcome: false,
    keepMs: 0,
    resumesLane: wasParent,
  };
}

/** Back in the place from which it was claimed. `isLaneOrdered`: no job of its lane may pass it. @inline */
export function toReadyAgain(isLaneOrdered: boolean): Destination {
  return {
    targetKind: READY_AGAIN,
    newState: "pending",
    position: 0,
    outcome: false,
    keepMs: 0,
    resumesLane: isLaneOrdered,
  };
}

/** Ready at one side of its priority (ready.ts), whatever the queue's order. @inline */
export function toReadyAt(side: number): Destination {
  return {
    targetKind: READY_AT_SIDE,
    newState: "pending",
    position: side,
    outcome: false,
    keepMs: 0,
    resumesLane: false,
  };
}

/** Scheduled until `due`. @inline */
export function toSchedule(due: number): Destination {
  return { targetKind: SCHEDULED, newState: "scheduled", position: due, outcome: false, keepMs: 0, resumesLane: false };
}

/** Waiting for its children from the time `since`. @inline */
export function toAwaiting(since: number): Destination {
  return {
    targetKind: AWAITING_CHILDREN,
    newState: "awaiting_children",
    position: since,
    outcome: false,
    keepMs: 0,
    resumesLane: false,
  };
}

/** Completed now. The job must come from a lease. @inline */
export function toCompleted(result: Bytes | false, keepMs: number): Destination {
  return { targetKind: COMPLETED, newState: "completed", position: 0, outcome: result, keepMs, resumesLane: false };
}

/** Failed permanently now. @inline */
export function toDead(error: Bytes, keepMs: number): Destination {
  return { targetKind: DEAD, newState: "dead", position: 0, outcome: error, keepMs, resumesLane: false };
}

/** Stored as `completed` or `dead` with a given finish time, without an event or a count. @inline */
export function toImported(state: Bytes, finishedAt: number): Destination {
  return { targetKind: IMPORTED, newState: state, position: finishedAt, outcome: false, keepMs: 0, resumesLane: false };
}

/** In a state whose set the caller updates, as a repair or a bulk write does. @inline */
export function toUnlisted(state: Bytes): Destination {
  return { targetKind: UNLISTED, newState: state, position: 0, outcome: false, keepMs: 0, resumesLane: false };
}
