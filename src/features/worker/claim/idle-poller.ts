/**
 * Decides on each heartbeat whether a worker sends a TURN without a wake-up signal: to find jobs whose signal was lost,
 * or to stay in the worker list (docs/protocol/wake.md, rule 4). A sweep for stalled jobs also shows whether jobs wait,
 * so one that is due replaces the poll.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import type { ClaimBudget } from "./claim-budget.ts";
import type { LoopState } from "./loop-state.ts";
import type { Outage } from "./outage.ts";
import type { PollPace } from "./poll-pace.ts";
import type { Presence } from "./presence.ts";
import type { RequestTimes } from "./request-times.ts";
import type { TurnChannel } from "./turn-channel.ts";
import type { WakeKeeper } from "./wake-keeper.ts";

/** Heartbeat intervals between a busy or paused worker's presence updates: half the presence timeout. */
const BUSY_HEARTBEATS = 5;

/** Dependencies of {@link IdlePoller}. */
export interface IdlePollerOptions {
  readonly clock: Clock;
  readonly state: LoopState;
  readonly channel: TurnChannel;
  readonly budget: ClaimBudget;
  readonly presence: Presence;
  readonly times: RequestTimes;
  readonly pace: PollPace;
  readonly outage: Outage;
  readonly wake: WakeKeeper;
  /** Starts a sweep if one is due, and returns whether it did. */
  readonly sweepInstead: () => boolean;
}

/** The polls of one worker. */
export class IdlePoller {
  readonly #options: IdlePollerOptions;
  /** Whether the next reply is for a poll after an idle period. Its jobs then came without a wake-up signal. */
  #isPolling = false;

  constructor(options: IdlePollerOptions) {
    this.#options = options;
  }

  /** Polls if a slot is free and the polling interval has passed. Returns the ms until the next check. */
  onHeartbeat(heartbeatMs: number): number {
    const { state, channel, budget, presence, wake } = this.#options;
    if (state.isLeaving || channel.isBusy) return heartbeatMs;
    // A worker that was paused remotely learns from a reply that it has been resumed.
    if (state.isPausedRemotely && !state.isPausedLocally) wake.requestTurn();
    else if (budget.hasFreeSlot && !state.isPausedLocally) return this.#pollIfDue(heartbeatMs);
    else if (presence.isDue(BUSY_HEARTBEATS)) wake.requestTurn();
    return heartbeatMs;
  }

  /** Polls faster for a while if a poll has found jobs, because more signals may be missing. */
  onTurnReply(hasJobs: boolean): void {
    if (this.#isPolling && hasJobs) this.#options.pace.alert();
    this.#isPolling = false;
  }

  onSweepSent(): void {
    this.#options.times.noteSweepSent();
  }

  /** Claims if the sweep found work, because a wake-up signal may never arrive. */
  onSweepReply(sentAt: number, mayHaveWork: boolean): void {
    const { state, channel, budget, outage, times, wake } = this.#options;
    // Also if a TURN is in flight: a sweep that finds work sends a signal, which may have arrived before this reply.
    if (mayHaveWork) this.#notePoll();
    // A successful sweep does not end an outage, which has its own retries.
    if (!state.isClaiming || channel.isBusy || outage.isOn) return;
    times.noteSweepReply(sentAt);
    if (mayHaveWork && budget.hasFreeSlot) wake.requestTurn();
  }

  /** Sends the poll that the failed sweep was to replace. */
  onSweepFailure(): void {
    const { state, budget, wake } = this.#options;
    if (state.isClaiming && budget.hasFreeSlot) wake.requestTurn();
  }

  #pollIfDue(heartbeatMs: number): number {
    const { clock, channel, presence, times, pace, outage, wake, sweepInstead } = this.#options;
    // A negative age means that the clock was set back, so poll now.
    const sinceMs = clock.now() - times.checkedAt;
    const pollMs = pace.intervalMs();
    // Only a TURN can update the worker list.
    const mustRegister = pollMs > heartbeatMs && presence.isOverdue;
    if (sinceMs >= 0 && sinceMs < pollMs && !mustRegister) return Math.min(heartbeatMs, pollMs - sinceMs);
    if (mustRegister || !channel.canSend || outage.isOn || !sweepInstead()) {
      this.#notePoll();
      wake.requestTurn();
    }
    return heartbeatMs;
  }

  /** Counts only polls after an idle period. On a busy worker, a poll may simply arrive before the wake-up signal. */
  #notePoll(): void {
    const { clock, times, wake } = this.#options;
    this.#isPolling = clock.now() - times.repliedAt >= wake.heartbeatMs / 2;
  }
}
