/**
 * Recovers jobs with expired leases and applies age-based retention (docs/protocol/jobs.md).
 *
 * Each worker sweeps every second heartbeat, 25 jobs per command, starting at a random offset. A job that stalls too
 * often is marked dead, so it cannot crash workers forever.
 *
 * A sweep also reports claimable work (docs/protocol/wake.md, rule 4). It replaces every second poll, so an idle worker
 * sends one command per polling interval (claim/poll-pace.ts).
 */

import { canStall } from "../../../core/support/timer-time.ts";
import { decodeSweepReply } from "../../command/reply/job/sweep.generated.ts";
import { keepDeadArguments } from "../../command/retention-policy.ts";
import type { FlowWatch } from "../../flow/flow-watch.ts";
import type { ImplicitLaneCleaner } from "../../flow/lanes/implicit-lanes.ts";
import type { ChildResultRelay } from "../../flow/relay/child-result-relay.ts";
import type { SchedulerLoop } from "../../scheduler/scheduler-loop.ts";
import type { LoopParts } from "../background-service.ts";
import { BackgroundService } from "../background-service.ts";
import type { Sweeps } from "../later-parts.ts";
import type { LeaseKeeper } from "../lease/lease-keeper.ts";
import type { StallWatch } from "../lease/stall-watch.ts";
import type { LineKeeper } from "../limits/line-keeper.ts";
import type { WorkerSettings } from "../settings/worker-settings.ts";
import type { DeadlineKeeper } from "./deadline-keeper.ts";
import type { DeathReporter } from "./death-reporter.ts";
import type { OldFailureTrimmer } from "./old-failure-trimmer.ts";
import type { PoisonReporter } from "./poison-reporter.ts";
import { keepCrashed } from "./poison-reporter.ts";
import type { TagPruner } from "./tag-pruner.ts";

/** Jobs per command. Ending this many in as many lanes blocks the server for a few milliseconds. */
const JOBS_PER_SWEEP = 25;

/** Work beyond this limit continues at the next heartbeat. */
export const SWEEPS_PER_ROUND_MAX = 40;

/** An idle worker alternates sweeps and TURNs. */
export const HEARTBEATS_PER_SWEEP = 2;

/** The services that a sweep uses, or finds work for. */
interface SweepPeers extends LoopParts {
  readonly stalls: StallWatch;
  readonly leases: LeaseKeeper;
  readonly lines: LineKeeper;
  readonly deadlines: DeadlineKeeper;
  readonly tagPruner: TagPruner;
  readonly oldFailures: OldFailureTrimmer;
  readonly deaths: DeathReporter;
  readonly poison: PoisonReporter | undefined;
  readonly flowRelay: ChildResultRelay | undefined;
  readonly flowWatch: FlowWatch;
  readonly laneCleaner: ImplicitLaneCleaner;
  readonly schedulers: SchedulerLoop | undefined;
}

function hasOwnRetention({ keepCompleted, jobOptions }: WorkerSettings): boolean {
  const byName = jobOptions?.values().map((options) => options.keepCompleted) ?? [];
  return [keepCompleted, ...byName].some((keep) => keep !== undefined && keep.count > 0);
}

/** Recovers the stalled jobs of one queue. */
export class StalledJobSweeper extends BackgroundService<SweepPeers> implements Sweeps {
  /** Client time at which the last round started. */
  #beganAt = Number.NEGATIVE_INFINITY;
  #isSweeping = false;
  /** Whether the last round left work unfinished. */
  #isBehind = false;
  /** The polling interval for which the next round was planned. */
  #plannedForMs = 0;
  /** Earlier releases marked no job, so the queue's stored age must spare those that this worker's option may keep. */
  readonly #agedJobs = hasOwnRetention(this.worker.settings) ? "marked" : "unmarked";

  constructor(worker: SweepPeers) {
    super(worker, "sweeping", { isPoll: true });
  }

  /** Sweeps instead of polling if a round is due within half a polling interval. Returns whether it did. */
  sweepIfDue(): boolean {
    const { clock, pace } = this.worker;
    const sinceMs = clock.now() - this.#beganAt;
    const isDue = sinceMs < 0 || this.#isBehind || sinceMs >= (HEARTBEATS_PER_SWEEP - 0.5) * pace.intervalMs();
    if (!isDue || this.#isSweeping || !this.isRunning || !this.#isServerUp()) return false;
    this.kick();
    return true;
  }

  /** Stops after one more round, so that a closing worker reports the latest deaths. */
  async finish(hasTime: () => boolean): Promise<void> {
    await this.stop();
    await this.#sweepRound(hasTime).catch(this.onError);
  }

  /** Moves the next round earlier if it was scheduled at the idle interval and the worker is now busy. */
  catchUp(): void {
    if (this.#plannedForMs > this.worker.pace.intervalMs()) this.sweepIfDue();
  }

  protected override firstDelayMs(): number {
    return Math.floor(this.worker.engine.ports.random() * this.worker.settings.heartbeatMs);
  }

  protected override nextDelayMs(): number {
    const { settings, pace } = this.worker;
    this.#plannedForMs = pace.intervalMs();
    return this.#isBehind ? settings.heartbeatMs : HEARTBEATS_PER_SWEEP * this.#plannedForMs;
  }

  protected override round(): Promise<void> {
    return this.#sweepRound(() => this.isRunning);
  }

  async #sweepRound(mayContinue: () => boolean): Promise<void> {
    this.#beganAt = this.worker.clock.now();
    this.#isSweeping = true;
    this.#isBehind = false;
    try {
      for (let sweeps = 0; sweeps < SWEEPS_PER_ROUND_MAX && this.#isServerUp(); sweeps++) {
        // Before the wait, or a heartbeat meanwhile would send the poll that this sweep replaces.
        this.worker.times.noteSweepSent();
        if (canStall(this.worker.clock)) await this.#ownTurn();
        // A full reply means that there may be more.
        if ((await this.#sweep()) < JOBS_PER_SWEEP || !mayContinue()) return;
      }
      this.#isBehind = this.#isServerUp();
    } catch (error) {
      this.worker.loop.poller.noteSweepFailure();
      throw error;
    } finally {
      this.#isSweeping = false;
    }
  }

  /**
   * Calls are written at the end of a tick. If other code blocked in that tick, a sweep would find our leases expired.
   */
  async #ownTurn(): Promise<void> {
    const { engine, stalls } = this.worker;
    const nextTurn = () => new Promise<void>((resolve) => engine.ports.later(resolve));
    await nextTurn();
    // After a stall, a claim's reply may be unread, and other workers of this process have yet to renew their leases.
    if (stalls.hasJustStalled) await nextTurn();
  }

  #isServerUp(): boolean {
    return this.worker.status.state === "ready";
  }

  /** Sends one sweep. Returns the number of leases and expired jobs processed. */
  async #sweep(): Promise<number> {
    const { engine, keys, clock, settings, pace, loop } = this.worker;
    const places = [keys.active, keys.pending, keys.dead, keys.base];
    const args = [String(settings.crashLimit), String(JOBS_PER_SWEEP), ...keepDeadArguments(keepCrashed(settings))];
    const { horizonMs } = pace;
    args.push("0", String(horizonMs), "upkeep", "deadlines", "deaths", "tags", this.#agedJobs);
    const sentAt = clock.now();
    // Calls keep their order, so the sweep cannot take this worker's own jobs for crashed ones.
    this.worker.leases.renewOverdue();
    const reply = decodeSweepReply(await engine.act("SWEEP", places, args));
    // The defaults are for the items that only a call without retention arguments lacks.
    const { recovered, dead, droppedLeases = 0, retainedChecked = 0, ttlChecked = 0 } = reply;
    const { quietMs, upkeep, deaths = [] } = reply;
    if (quietMs !== undefined) pace.quietFor(quietMs);
    loop.poller.noteSweepReply(sentAt, reply.hasWakeSignal === true);
    this.worker.oldFailures.noteSweep();
    if (reply.hasFlowSignals) this.worker.flowRelay?.kick();
    if (upkeep === "waiting" || upkeep === "both") this.worker.flowWatch.noteWaiting();
    if (upkeep === "implicit_lanes" || upkeep === "both") this.worker.laneCleaner.kick();
    if (reply.hasDeadlines) this.worker.deadlines.sweep();
    this.worker.tagPruner.noteSweep(reply.hasTags === true);
    if (reply.hasLines) this.worker.lines.noteLines();
    this.worker.schedulers?.expect(reply.schedulerInMs ?? -1);
    for (const death of deaths) this.worker.deaths.reportSwept(death);
    this.#logRecovered(recovered, dead, droppedLeases);
    return recovered.length + dead.length + droppedLeases + retainedChecked + ttlChecked;
  }

  #logRecovered(recovered: string[], dead: string[], dropped: number): void {
    const { keys, logger, stats, poison } = this.worker;
    if (recovered.length > 0) {
      logger.info(`queue ${keys.queue}: requeued stalled jobs`, { jobs: recovered.length });
      void stats.recordStalls(recovered, "requeued");
    }
    if (dropped > 0) {
      logger.warn(`queue ${keys.queue}: deleted expired leases of missing jobs`, { leases: dropped });
    }
    // These have stalled too often, or were cancelled.
    void stats.recordStalls(dead, "dead");
    poison?.report(dead);
  }
}
