/**
 * A worker's side of the shortcuts between a producer and a worker on one connection. local-workers.ts explains them
 * and chooses the worker; this class says whether its worker can claim, and sends the TURN.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { QueueKeys } from "../../command/queue-keys.ts";
import { addLocalWorker, type LocalWorker, removeLocalWorker } from "../../job/local-workers.ts";
import type { LeasedAttempts } from "../attempt/leased-attempts.ts";
import { AckDelay } from "./ack-delay.ts";
import type { BacklogEstimate } from "./backlog-estimate.ts";
import type { ClaimBudget } from "./claim-budget.ts";
import type { ClaimRecovery } from "./claim-recovery.ts";
import type { LoopState } from "./loop-state.ts";
import { afterMicrotasks } from "./start-buffer.ts";
import type { TurnChannel } from "./turn-channel.ts";
import type { WakeKeeper } from "./wake-keeper.ts";

/** Dependencies and callbacks of {@link LocalClaims}. */
export interface LocalClaimsOptions {
  readonly engine: Engine;
  readonly keys: QueueKeys;
  readonly state: LoopState;
  readonly leased: LeasedAttempts;
  readonly channel: TurnChannel;
  readonly budget: ClaimBudget;
  readonly backlog: BacklogEstimate;
  readonly recovery: ClaimRecovery;
  readonly wake: WakeKeeper;
  /** Sends a TURN now, for as many jobs as the worker may claim. */
  readonly claim: () => void;
  /** A TURN that was postponed is due. */
  readonly onTurnDue: () => void;
}

/** One worker, as the producers and other workers of its connection see it. */
export class LocalClaims implements LocalWorker {
  /** Lets completions wait for the TURN of the next job. */
  readonly ackDelay: AckDelay;
  readonly #options: LocalClaimsOptions;

  constructor(options: LocalClaimsOptions) {
    this.#options = options;
    this.ackDelay = new AckDelay(options.engine.ports.clock, this, options.onTurnDue);
  }

  get hasNoJobs(): boolean {
    return this.#options.leased.size === 0;
  }

  get canClaim(): boolean {
    const { recovery, budget } = this.#options;
    return this.#canSendClaim() && !recovery.isNeeded && !budget.isPoolFull;
  }

  /** Offers the worker to the producers of its connection. */
  join(): void {
    const { engine, keys } = this.#options;
    this.ackDelay.traffic = addLocalWorker(engine, keys.wake, this);
  }

  /** Ends the shortcuts for this worker. Idempotent. */
  leave(): void {
    const { engine, keys } = this.#options;
    removeLocalWorker(engine, keys.wake, this);
    this.ackDelay.traffic = undefined;
  }

  /**
   * The add still sends a wake-up signal. If another process takes it, that process wakes for nothing, so the shortcut
   * is not used again until a signal arrives here. If this worker takes it, the TURN that every signal requires is
   * postponed until the job has started, so that it can carry the outcome of a quick job.
   */
  claimAfterAdd(): boolean {
    const { state, backlog, channel, recovery, wake, claim } = this.#options;
    if (backlog.mayHaveJobs || state.isPaused || !this.hasNoJobs || channel.isBusy) return false;
    if (wake.isTurnRequired || wake.isSignalMissing || recovery.isNeeded || !channel.canSend) return false;
    wake.expectSignal();
    claim();
    wake.defer();
    return true;
  }

  /** Releases the postponed TURN once the claim has its reply and the new handlers' microtasks have run. */
  afterHandlersStarted(): void {
    const { engine, channel, wake, onTurnDue } = this.#options;
    if (!wake.isDeferred || channel.isBusy) return;
    afterMicrotasks(engine.ports, () => {
      wake.endDeferral();
      onTurnDue();
    });
  }

  claimForAdd(): void {
    this.#options.wake.keepSignal();
    this.#options.claim();
  }

  adoptSignal(): boolean {
    if (!this.#canSendClaim()) return false;
    this.#options.wake.requireTurn();
    return true;
  }

  #canSendClaim(): boolean {
    const { state, budget, channel } = this.#options;
    return !state.isPaused && budget.hasFreeSlot && channel.canSend;
  }
}
