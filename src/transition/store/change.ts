/**
 * Collects what follows from one command's changes of state, so that the command does not decide whom to wake.
 *
 * Call {@link beginChange} before the first write, pass its result to each `changeState`, and finish with
 * {@link endChange}.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { findAudience, NO_AUDIENCE } from "./events.ts";
import { hasSetting, isOpen } from "./settings.ts";
import { wakeIfClaimable, wakeIfFirstDue } from "./wake.ts";

export interface Change {
  readonly base: Bytes;
  /** Whether {@link endChange} will be called. Otherwise nothing is collected. */
  readonly isOutermost: boolean;
  /** Whether the queue was unpaused before the first write. */
  readonly isQueueOpen: boolean;
  /** The subscription level (events.ts), or {@link NOT_READ}. */
  listeners: number;
  /** Whether a job became ready or a lane was unblocked. */
  hasClaimableJob: boolean;
  /** Whether a lease ended, which matters under a concurrency limit. */
  hasFreeSlot: boolean;
  /** The jobs that entered the schedule. */
  readonly scheduledIds: Bytes[];
}

const NOT_READ = -1;

/** Starts a command's changes. It also type-checks `meta`, which {@link endChange} reads after the writes. @inline */
export function beginChange(s: Server, base: Bytes): Change {
  const isQueueOpen = isOpen(s, base);
  return {
    base,
    isOutermost: true,
    isQueueOpen,
    listeners: NOT_READ,
    hasClaimableJob: false,
    hasFreeSlot: false,
    scheduledIds: [],
  };
}

/**
 * Stands in for {@link beginChange} inside a command that wakes workers by its own rule, as the claim commands and
 * `SWEEP` do. With `NO_AUDIENCE`, the changes emit no events either.
 *
 * @inline
 */
export function nestedChange(base: Bytes, audience: number): Change {
  return {
    base,
    isOutermost: false,
    isQueueOpen: false,
    listeners: audience,
    hasClaimableJob: false,
    hasFreeSlot: false,
    scheduledIds: [],
  };
}

/** Whether the queue has event subscribers. Only the first call asks the server. @inline */
export function hasListeners(s: Server, change: Change): boolean {
  if (change.isOutermost && change.listeners === NOT_READ) change.listeners = findAudience(s, change.base);
  return change.listeners !== NO_AUDIENCE;
}

/** Notes that a job may have become claimable. @inline */
export function noteClaimable(change: Change): void {
  if (change.isOutermost) change.hasClaimableJob = true;
}

/** Notes that a job no longer counts towards the concurrency limits of its lane and of the queue. @inline */
export function noteFreeSlot(change: Change, lane: Bytes | false): void {
  if (change.isOutermost) {
    if (lane === false) change.hasFreeSlot = true;
    else change.hasClaimableJob = true;
  }
}

/** Notes that a job has entered the schedule. @inline */
export function noteDue(change: Change, id: Bytes): void {
  if (change.isOutermost) {
    const ids = change.scheduledIds;
    ids[ids.length] = id;
  }
}

/** Wakes a worker if the changes gave it something to claim, or an earlier time to wait for. @inline */
export function endChange(s: Server, change: Change): void {
  const base = change.base;
  if (change.hasClaimableJob || (change.hasFreeSlot && hasSetting(s, base, "concurrency")))
    wakeIfClaimable(s, base, change.isQueueOpen);
  for (const id of change.scheduledIds) wakeIfFirstDue(s, base, id);
}

/**
 * Like {@link beginChange}, for changes that emit no events of their own. `isQueueOpen` is the result of `isOpen` from
 * before the first write; if it is false, only a new first job in the schedule wakes a worker.
 *
 * @inline
 */
export function beginSilentChange(base: Bytes, isQueueOpen: boolean): Change {
  return {
    base,
    isOutermost: true,
    isQueueOpen,
    listeners: NO_AUDIENCE,
    hasClaimableJob: false,
    hasFreeSlot: false,
    scheduledIds: [],
  };
}
