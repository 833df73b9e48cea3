/**
 * Sends a worker's TURN commands and handles their replies.
 *
 * A TURN acknowledges finished jobs and claims new ones atomically. At most two are in flight. The second waits until
 * enough jobs have finished or none is left to start, so client and server work in parallel on large batches.
 *
 * Running + buffered + requested jobs never exceed concurrency + prefetch, which also bounds the buffer and the
 * settlement queue. An attempt stays in `#held` until it is acknowledged or loses its lease. A settlement whose reply
 * was lost is resent; if the job is then gone, the first send is assumed to have succeeded.
 */

import { isUncertain } from "../../../core/engine/connection-errors.ts";
import type { ConnectionStatus, Engine, Reply } from "../../../core/engine/engine.ts";
import { statusOf } from "../../../core/engine/node-status.ts";
import type { Clock } from "../../../core/engine/ports.ts";
import { Waits } from "../../../core/support/condition-waits.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import type { QueueKeys } from "../../command/queue-keys.ts";
import type { RetentionPolicy } from "../../command/retention-policy.ts";
import { type TurnJob, type TurnReply, turnJournal, turnReply } from "../../command/turn-call.ts";
import { addLocalWorker, removeLocalWorker } from "../../job/local-workers.ts";
import type { PoolMember } from "../../pool/pool-member.ts";
import type { JoinPool } from "../../pool/worker-pool.ts";
import { Attempt, type SettlementOp } from "../attempt.ts";
import { settleGivenBack } from "../handler/settlement.ts";
import { HeldAttempts } from "../lease/held-attempts.ts";
import { Presence } from "../presence.ts";
import { AckDelay } from "./ack-delay.ts";
import { ClaimRecovery, type RecoveredJob } from "./claim-recovery.ts";
import { CrashSuspects } from "./crash-suspects.ts";
import { type LoopEvent, type LoopState, NEXT_STATE, type QueueState } from "./loop-state.ts";
import type { Outage } from "./outage.ts";
import type { PollPace } from "./poll-pace.ts";
import type { PrefetchSizer } from "./prefetch-size.ts";
import { RemotePause } from "./remote-pause.ts";
import { RequestTimes } from "./request-times.ts";
import { SettlementQueue } from "./settlement-queue.ts";
import { inSharedTick } from "./shared-tick.ts";
import { afterMicrotasks, BURST_MAX, StartBuffer } from "./start-buffer.ts";
import { StartReports } from "./start-reports.ts";
import type { WakeKeeper, WakeUps } from "./wake-keeper.ts";

/** With as many settlements, this takes about 0.6 ms of server time. */
export const CLAIMS_PER_TURN_MAX = 128;

/** Heartbeat intervals between a busy worker's presence updates: half the presence timeout. */
const BUSY_HEARTBEATS = 5;

export const TURNS_IN_FLIGHT_MAX = 2;

/** The largest journal to receive with a claim, in fields. Replaying a longer one outweighs a round trip. */
const JOURNAL_FIELDS_MAX = "200";

/**
 * The share of capacity that must have finished before a second TURN is sent while jobs are still buffered. A TURN has
 * a fixed cost of about ten jobs, so small ones do not pay off; a full burst always does. Values from a quarter to a
 * half perform alike.
 */
const SECOND_TURN_SHARE = 0.4;

/** Dependencies of {@link TurnLoop}. */
export interface TurnLoopOptions {
  readonly engine: Engine;
  readonly keys: QueueKeys;
  /** Stored in `owner`. It must be unique, because `OWNED` finds lost jobs by it. */
  readonly workerId: string;
  /** The handled job names; `undefined` for all. */
  readonly names: () => readonly string[] | undefined;
  readonly leaseMs: number;
  /** The default retention. */
  readonly retention: RetentionPolicy;
  readonly concurrency: number;
  readonly crashLimit: number;
  /** A pool further limits the claims. Prefetch must be off. */
  readonly joinPool: JoinPool | undefined;
  /** The jobs to claim from one lane before the next; 0 for the fair share. */
  readonly laneBatch: number;
  readonly prefetchSizer: PrefetchSizer;
  readonly outage: Outage;
  readonly pace: PollPace;
  /** The wake keeper calls {@link TurnLoop.wakeUp} and {@link TurnLoop.onHeartbeat}. */
  readonly wake: WakeKeeper;
  /** Returns whether a sweep replaces this heartbeat's poll (docs/protocol/wake.md, rule 4). */
  readonly sweepInstead: () => boolean;
  readonly onStart: (attempt: Attempt) => void;
  /** Called with the server's verdict, which is absent on plain success. */
  readonly onAcknowledged: (attempt: Attempt, verdict: string | undefined) => void;
  /** A held job was claimed again, so its first lease must have expired. */
  readonly onSuperseded: (attempt: Attempt) => void;
  /** Called when no job is running, buffered or available to claim. */
  readonly onIdle: () => void;
}

/** A TURN in flight. */
interface SentTurn {
  /** Jobs requested for free slots, and jobs to prefetch beyond those. */
  readonly want: number;
  readonly ahead: number;
  /** The deadline for starting the prefetched jobs, and the buffer's recall count when they were requested. */
  readonly startBy: number;
  readonly recalls: number;
  readonly starts: readonly Attempt[];
  readonly wakeUps: WakeUps;
  readonly attempts: readonly Attempt[];
  readonly sentAt: number;
  /** Whether the TURN included a presence update. */
  readonly isPresence: boolean;
}

/** Whether a settlement delays its job or the queue, and so needs a timer. */
function schedules(op: SettlementOp | undefined): boolean {
  return op === "f" || op === "d" || op === "a" || op === "l" || op === "g";
}

/** Claims and acknowledges the jobs of one worker. */
export class TurnLoop {
  readonly #options: TurnLoopOptions;
  readonly #engine: Engine;
  readonly #status: ConnectionStatus;
  readonly #clock: Clock;
  readonly #turnKeys: readonly Bytes[];
  readonly #workerBytes: Bytes;
  readonly #leaseText: Bytes;

  readonly #held: HeldAttempts = new HeldAttempts();
  readonly #buffer: StartBuffer;
  readonly #suspects: CrashSuspects;
  readonly #starts: StartReports = new StartReports();
  readonly #recovery: ClaimRecovery;
  readonly #remotePause: RemotePause;
  readonly #settled: SettlementQueue;
  readonly #ackDelay: AckDelay;
  readonly #pool: PoolMember | undefined;
  #concurrency: number;
  #inFlight = 0;
  #wantInFlight = 0;
  #settlementsInFlight = 0;
  #state: LoopState = "new";
  #queue: QueueState = "backlog";
  /** Handlers started since the worker last reported that it is idle. */
  #startsSinceIdle = 0;
  #isStepQueued = false;
  #wantsJournals = false;
  readonly #times: RequestTimes;
  readonly #presence: Presence;
  readonly #waits: Waits = new Waits();

  constructor(options: TurnLoopOptions) {
    this.#options = options;
    this.#engine = options.engine;
    this.#status = statusOf(options.engine, options.keys.base);
    this.#clock = options.engine.ports.clock;
    this.#concurrency = options.concurrency;
    this.#settled = new SettlementQueue(options.retention);
    this.#ackDelay = new AckDelay(this.#clock, this, this.#step);
    this.#times = new RequestTimes(this.#clock, options.wake.heartbeatMs);
    const { names } = options;
    this.#presence = new Presence({
      clock: this.#clock,
      heartbeatMs: options.wake.heartbeatMs,
      pollMs: () => options.pace.intervalMs(),
      names,
    });
    const { pending, active, schedule, wake, base } = options.keys;
    this.#turnKeys = [pending, active, schedule, wake, base];
    this.#workerBytes = bytesOf(options.workerId);
    this.#leaseText = String(options.leaseMs);
    this.#buffer = new StartBuffer({
      ports: options.engine.ports,
      held: this.#held,
      concurrency: () => this.#concurrency,
      prefetchSizer: options.prefetchSizer,
      onStart: (attempt) => {
        this.#startsSinceIdle += 1;
        options.onStart(attempt);
      },
      onRequeued: (attempt) => this.settle(attempt),
      onReady: this.#step,
    });
    this.#suspects = new CrashSuspects({ clock: this.#clock, held: this.#held, crashLimit: options.crashLimit, names });
    this.#remotePause = new RemotePause(options.wake, this.#buffer);
    this.#pool = options.joinPool?.({
      used: () => this.#held.running + this.#held.buffered + this.#wantInFlight,
      room: () => this.#freeSlots(),
      isWaiting: () => this.#wantsJobs() && this.#isConnected() && !this.#recovery.isNeeded,
      wake: () => {
        if (this.#maySend()) this.wakeUp();
      },
    });
    this.#recovery = new ClaimRecovery({
      ...options,
      onFound: (jobs, sentAt) => this.#onRecovered(jobs, sentAt),
      onError: (error) => {
        if (this.#state !== "stopped") options.outage.failed(error);
      },
    });
  }

  get running(): number {
    return this.#held.running;
  }

  /** Handlers still running after an abort. */
  get stuck(): number {
    return this.#held.stuck;
  }

  get holdsNothing(): boolean {
    return this.#held.size === 0;
  }

  get buffered(): number {
    return this.#held.buffered;
  }

  /** Settlements that are not acknowledged yet. */
  get unsettled(): number {
    return this.#settled.length + this.#settlementsInFlight;
  }

  get concurrency(): number {
    return this.#concurrency;
  }

  /** Client time of the last request for work; 0 for never. */
  get lastRequestAt(): number {
    return this.#times.sentAt;
  }

  get lastReplyAt(): number {
    return this.#times.repliedAt;
  }

  held(): Iterable<Attempt> {
    return this.#held;
  }

  heldUnder(id: string): Attempt | undefined {
    return this.#held.under(id);
  }

  /** Starts claiming. Idempotent. */
  start(): void {
    if (!this.#changeState("start")) return;
    this.#ackDelay.traffic = addLocalWorker(this.#engine, this.#options.keys.wake, this);
    this.#options.wake.requestTurn();
  }

  /**
   * Pipelines a claim after a local add, if the worker is idle.
   *
   * The TURN for the add's wake token is deferred until the job starts. Another worker may take that token and wake for
   * nothing, so this is not repeated until a token arrives here. It is disabled after an unknown job name, because this
   * worker would claim and delay every such job.
   */
  claimAfterAdd(): boolean {
    const { wake } = this.#options;
    if (this.#queue === "backlog" || this.#isClaimingPaused() || this.#held.size > 0 || this.#inFlight > 0)
      return false;
    if (wake.isTurnRequired || wake.isTokenMissing || this.#recovery.isNeeded || !this.#maySend()) return false;
    wake.expectToken();
    this.#sendTurn(this.#want());
    wake.defer();
    return true;
  }

  get canClaim(): boolean {
    return this.#mayClaimNow() && !this.#recovery.isNeeded && this.#pool?.available() !== 0;
  }

  #mayClaimNow(): boolean {
    return !this.#isClaimingPaused() && !this.#hasNoSlot() && this.#maySend();
  }

  /** Sends the TURN for the wake token that a local add has taken. Requires {@link canClaim}. */
  claimForAdd(): void {
    this.#options.wake.holdToken();
    this.#sendTurn(this.#want());
  }

  /** Handles another worker's wake token, because delayed completions need a TURN anyway. Returns whether it does. */
  adoptToken(): boolean {
    if (!this.#mayClaimNow()) return false;
    this.#options.wake.requireTurn();
    return true;
  }

  /** From now on, asks for the journal of a resumed job with its claim. Workers without steps never do. */
  expectSteps(): void {
    this.#wantsJournals = true;
  }

  /** The last known remote pause state. */
  get isPausedRemotely(): boolean {
    return this.#remotePause.isOn;
  }

  /** Sends a presence update now to learn whether the worker is paused. */
  sendPresence(): void {
    if (this.#state !== "claiming") return;
    this.#buffer.recall();
    this.#presence.forget();
    this.#options.wake.requestTurn();
  }

  /** Requeues the prefetched jobs that have not started, including those still in flight. */
  recall(): void {
    this.#buffer.recall();
  }

  /** Keeps a job that was cancelled or removed from starting, if it is prefetched here or may be in flight. */
  recallJob(id: string): void {
    const attempt = this.#held.under(id);
    if (attempt === undefined ? this.#wantInFlight > 0 : attempt.phase === "buffered") this.#buffer.recall();
  }

  setConcurrency(concurrency: number): void {
    this.#concurrency = concurrency;
    // The last reply predates the new capacity.
    this.#queue = "backlog";
    this.wakeUp();
  }

  /** Stops claiming and requeues unstarted jobs. */
  hold(): void {
    if (!this.#changeState("pause")) return;
    this.#ackDelay.cancel();
    this.#options.wake.disarm();
    this.#buffer.requeueAll();
    // Remove the worker from the worker list.
    if (this.#presence.isListed) this.#options.wake.requestTurn();
    this.wakeUp();
  }

  /** Resumes claiming. */
  release(): void {
    if (!this.#changeState("resume")) return;
    this.#queue = "backlog";
    this.#presence.forget();
    this.#options.wake.requestTurn();
  }

  /** Schedules a check for anything to send or start. */
  wakeUp(): void {
    if (this.#isStepQueued || this.#state === "stopped") return;
    this.#isStepQueued = true;
    this.#engine.ports.soon(() => {
      this.#isStepQueued = false;
      this.#step();
    });
  }

  /** A server's wake token arrives in a callback of its own, so waiting for the end of the tick would gain nothing. */
  onToken(): void {
    if (this.#engine.kind === "embedded") this.wakeUp();
    else this.#step();
  }

  /** Polls if a slot is free and the polling interval has passed. Returns the ms until the next check. */
  onHeartbeat(heartbeatMs: number): number {
    this.#starts.addRunning(this.#held);
    if (!this.#starts.isEmpty || !this.#suspects.isEmpty) this.wakeUp();
    if (this.#isPaused() || this.#inFlight > 0) return heartbeatMs;
    if (this.#remotePause.isOn) {
      this.#options.wake.requestTurn();
      return heartbeatMs;
    }
    if (this.#hasNoSlot()) {
      if (this.#presence.isDue(BUSY_HEARTBEATS)) this.#options.wake.requestTurn();
      return heartbeatMs;
    }
    // A negative age means that the clock was set back, so poll now.
    const sinceMs = this.#clock.now() - this.#times.checkedAt;
    const pollMs = this.#options.pace.intervalMs();
    const mustRegister = pollMs > heartbeatMs && this.#presence.isOverdue;
    if (sinceMs >= 0 && sinceMs < pollMs && !mustRegister) return Math.min(heartbeatMs, pollMs - sinceMs);
    if (mustRegister || !this.#maySend() || this.#options.outage.isOn || !this.#options.sweepInstead()) {
      this.#times.notePoll();
      this.#options.wake.requestTurn();
    }
    return heartbeatMs;
  }

  sweepSent(): void {
    this.#times.checkedAt = this.#clock.now();
  }

  /** Claims if the sweep found work, because a wake token may never arrive. */
  sweepReplied(sentAt: number, mayHaveWork: boolean): void {
    // The sweep's own token may have arrived first.
    if (mayHaveWork) this.#times.notePoll();
    if (this.#state !== "claiming" || this.#inFlight > 0) return;
    // A successful sweep does not end an outage, which has its own retries.
    if (this.#options.outage.isOn) return;
    this.#times.sentAt = Math.max(this.#times.sentAt, sentAt);
    this.#times.repliedAt = this.#clock.now();
    if (mayHaveWork && !this.#hasNoSlot()) this.#options.wake.requestTurn();
  }

  sweepFailed(): void {
    if (this.#state !== "claiming" || this.#hasNoSlot()) return;
    this.#options.wake.requestTurn();
  }

  /** Stops pipelining claims after local adds, because the queue has jobs that this worker cannot handle. */
  expectOtherNames(): void {
    removeLocalWorker(this.#engine, this.#options.keys.wake, this);
    this.#ackDelay.traffic = undefined;
  }

  /** Queues the settlement recorded on an attempt. */
  settle(attempt: Attempt): void {
    this.#held.move(attempt, "settled");
    const isDelayed = this.#mayDelay() && this.#ackDelay.add(attempt);
    this.#settled.push(attempt);
    if (isDelayed) return;
    this.#ackDelay.cancel();
    if (this.#held.running === 0 || this.#held.buffered > 0 || this.#engine.kind === "embedded") this.wakeUp();
    // Handlers that finish in the same turn of the event loop share one TURN.
    else inSharedTick(this.#engine.ports, this.#step);
  }

  /** Forgets an attempt whose lease has ended. */
  drop(attempt: Attempt): void {
    // This includes a suspended job: a failover can undo the suspension, and leave the job active under the used token.
    if (attempt.phase === "running") this.#recovery.noteAbandonedRun(attempt.claimed);
    this.#held.end(attempt);
    this.wakeUp();
  }

  /** Requeues running jobs without waiting for their handlers. */
  abandonRunning(): void {
    for (const attempt of this.#held.atWork()) {
      attempt.timer?.cancel();
      if (attempt.isLost) {
        this.drop(attempt);
      } else {
        settleGivenBack(attempt);
        this.settle(attempt);
      }
    }
  }

  /**
   * Resolves when no handler, settlement or required TURN remains. Only waits for an unreachable server if jobs are
   * affected.
   */
  quiet(): Promise<void> {
    return this.#waits.until(() => this.#isQuiet());
  }

  /** Resolves when no handler is running or about to start. */
  handlersEnded(): Promise<void> {
    return this.#waits.until(() => this.#held.running === 0 && this.#held.buffered === 0);
  }

  stop(): void {
    this.#changeState("stop");
    this.#pool?.leave();
    removeLocalWorker(this.#engine, this.#options.keys.wake, this);
    this.#buffer.stop();
    this.#ackDelay.cancel();
    for (const attempt of this.#held.atWork()) attempt.timer?.cancel();
    this.#waits.end();
  }

  /** Whether no job waits for a free slot and no earlier settlement is due. */
  #mayDelay(): boolean {
    if (this.#queue === "backlog" || this.#held.buffered > 0 || this.#isClaimingPaused()) return false;
    return this.#options.prefetchSizer.isEnabled && !this.#hasDueSettlements();
  }

  #hasDueSettlements(): boolean {
    return this.#settled.length > 0 && !this.#ackDelay.isOn;
  }

  /** Returns whether the event changed the state. */
  #changeState(event: LoopEvent): boolean {
    const next = NEXT_STATE[this.#state][event];
    if (next !== undefined) this.#state = next;
    return next !== undefined;
  }

  /** Whether the worker is paused locally or closing. */
  #isPaused(): boolean {
    return this.#state !== "claiming" && this.#state !== "new";
  }

  /** Whether the loop has started and not stopped. */
  #isActive(): boolean {
    return this.#state === "claiming" || this.#state === "paused";
  }

  readonly #step = (): void => {
    if (this.#state === "stopped") return;
    // Send first, so that the server works while the next handlers run.
    this.#send();
    this.#buffer.startHandlers();
    if (this.#options.wake.isDeferred && this.#inFlight === 0) this.#endDeferralSoon();
    this.#waitIfIdle();
    this.#pool?.changed();
  };

  /** Sends the deferred TURN after the new handlers' microtasks have drained. */
  #endDeferralSoon(): void {
    afterMicrotasks(this.#engine.ports, () => {
      this.#options.wake.endDeferral();
      this.#step();
    });
  }

  #maySend(): boolean {
    return this.#inFlight < TURNS_IN_FLIGHT_MAX && this.#isConnected();
  }

  #isConnected(): boolean {
    const { outage } = this.#options;
    return this.#isActive() && !this.#recovery.isRunning && !outage.isWaiting && this.#status.state === "ready";
  }

  /** Whether jobs may be waiting, and this worker has a slot for one. */
  #wantsJobs(): boolean {
    return this.#queue === "backlog" && !this.#isClaimingPaused() && !this.#hasNoSlot();
  }

  #send(): void {
    if (!this.#maySend()) return;
    if (this.#recovery.isNeeded) {
      // Wait for TURNs in flight, or their jobs would look lost.
      if (this.#inFlight === 0) this.#recovery.run(this.#held.ids());
      return;
    }
    const suspect = this.#wantInFlight === 0 ? this.#suspects.next() : undefined;
    if (suspect !== undefined) this.#starts.add(suspect);
    const wantsJobs = this.#wantsJobs() && this.#pool?.available() !== 0;
    const isRequired = (this.#options.wake.isTurnRequired && !this.#options.wake.isDeferred) || !this.#starts.isEmpty;
    if (!wantsJobs && !isRequired && (!this.#hasDueSettlements() || this.#waitsForMoreSettlements())) return;
    // A TURN that only settles cannot show whether jobs wait, so another follows it.
    if (this.#settled.isCostly) this.#queue = "backlog";
    this.#sendTurn(this.#settled.isCostly ? 0 : this.#want());
    // Send the remainder later: TURNs sent together return together.
    if (this.#settled.length > 0 || (wantsJobs && !this.#hasNoSlot())) this.wakeUp();
  }

  /** Whether running, buffered and requested jobs fill every slot. */
  #hasNoSlot(): boolean {
    return this.#freeSlots() === 0 || this.#suspects.blocksClaims;
  }

  #freeSlots(): number {
    return Math.max(0, this.#concurrency - this.#held.running - this.#held.buffered - this.#wantInFlight);
  }

  /** Whether claiming is stopped, locally or remotely. */
  #isClaimingPaused(): boolean {
    return this.#isPaused() || this.#remotePause.isOn;
  }

  /** Whether to collect more settlements, because jobs are buffered and a reply is due. */
  #waitsForMoreSettlements(): boolean {
    if (this.#inFlight === 0 || this.#held.buffered === 0) return false;
    return this.#settled.length < Math.min(BURST_MAX, this.#capacity() * SECOND_TURN_SHARE);
  }

  /** Capacity, including requested jobs. */
  #capacity(): number {
    // The first crash of a prefetched job is not counted, so it would run again although the limit forbids that.
    if (this.#options.crashLimit === 1) return this.#concurrency;
    return this.#concurrency + this.#options.prefetchSizer.size(this.#concurrency);
  }

  #want(): number {
    if (this.#isClaimingPaused() || this.#suspects.blocksClaims) return 0;
    const room =
      this.#pool?.available() ?? this.#capacity() - this.#held.running - this.#held.buffered - this.#wantInFlight;
    return Math.min(Math.max(0, room), CLAIMS_PER_TURN_MAX);
  }

  #sendTurn(claims: number): void {
    const want = Math.min(claims, this.#freeSlots());
    const ahead = claims - want;
    this.#pool?.take(claims);
    // Without a slot of the pool, this TURN cannot show whether jobs wait, so the worker asks for the next one.
    const lacksPoolSlot = this.#pool !== undefined && claims === 0 && !this.#hasNoSlot();
    if (lacksPoolSlot) this.#queue = "backlog";
    const args: Bytes[] = [this.#workerBytes, this.#leaseText, String(want)];
    const concurrency = this.#isPaused() ? 0 : this.#concurrency;
    const isPoolFull = lacksPoolSlot && this.#pool?.available() === 0;
    const isPresence = this.#presence.appendTo(args, concurrency, this.running, isPoolFull);
    this.#ackDelay.cancel();
    const attempts = this.#settled.take(args);
    const starts = this.#starts.take(args);
    args.push(this.#options.names() === undefined ? "h" : "q", "1", String(ahead), String(this.#suspects.threshold));
    if (this.#options.laneBatch > 1) args.push("o", "1", String(this.#options.laneBatch));
    if (this.#wantsJournals && want > 0) args.push("j", "1", JOURNAL_FIELDS_MAX);
    const sentAt = this.#clock.now();
    const startBy = sentAt + this.#options.prefetchSizer.windowMs;
    const wakeUps = this.#options.wake.takeWakeUps();
    const turn = { want, ahead, startBy, recalls: this.#buffer.recalls, starts, attempts, wakeUps, sentAt, isPresence };
    this.#inFlight += 1;
    this.#wantInFlight += claims;
    this.#settlementsInFlight += attempts.length;
    this.#times.sentAt = turn.sentAt;
    this.#times.checkedAt = turn.sentAt;
    // Workers with running handlers share a tick, and so a write.
    this.#engine.act("TURN", this.#turnKeys, args, wakeUps.forToken || this.#held.running === 0).then(
      (reply) => this.#onReply(turn, reply),
      (error) => this.#onFailure(turn, error),
    );
  }

  #onReply(turn: SentTurn, reply: Reply): void {
    let result: TurnReply;
    try {
      result = turnReply(reply);
    } catch (error) {
      this.#onFailure(turn, error);
      return;
    }
    this.#endFlight(turn);
    this.#noteReply();
    if (this.#state === "stopped") return;
    const { exceptions, moved, dueMs } = result;
    let scheduled = false;
    let position = 0;
    for (const attempt of turn.attempts) {
      const verdict = exceptions.get(position);
      position += 1;
      if (verdict === undefined && schedules(attempt.op)) scheduled = true;
      // The TURN whose reply was lost acknowledged the job and may have claimed it again for this worker.
      if (attempt.wasSent && verdict?.startsWith("EMQSTALE") === true) this.#recovery.request();
      this.#acknowledge(attempt, verdict);
    }
    if (!this.#isPaused() && this.#remotePause.update(result.isPaused)) this.#queue = "backlog";
    if (this.#times.takePoll() && result.jobs.length > 0) this.#options.pace.alert();
    if (turn.wakeUps.forToken && result.jobs.length > 0) this.#ackDelay.noteArrival(this.#times.repliedAt);
    this.#takeClaims(turn, result, turnJournal(reply));
    this.#options.wake.keepTime(turn.wakeUps, { moved, dueMs, scheduled });
    this.wakeUp();
  }

  #takeClaims(turn: SentTurn, { jobs, prefetch = "denied", deadlines }: TurnReply, journal: Reply | undefined): void {
    this.#options.prefetchSizer.noteReply(prefetch, this.#times.repliedAt - turn.sentAt);
    // A crash suspect waits for this reply before it starts.
    for (const attempt of turn.starts) if (attempt.phase === "buffered") this.#buffer.push(attempt);
    let position = 0;
    for (const job of jobs) {
      const attempt = this.#adopt(job, turn.sentAt);
      attempt.isPrefetched = position >= turn.want && attempt.phase === "buffered";
      attempt.startBy = turn.startBy;
      if (journal !== undefined) attempt.journal = { reply: journal, sentAt: turn.sentAt };
      const deadline = deadlines?.get(job.id);
      if (deadline !== undefined) attempt.expiry = { serverAt: deadline.at, at: turn.sentAt + deadline.leftMs };
      position += 1;
    }
    const isRecalled = jobs.length > turn.want && turn.recalls !== this.#buffer.recalls;
    // The worker may have been paused or closed while the request was in flight.
    if (this.#isClaimingPaused()) this.#buffer.requeueAll();
    else if (isRecalled || prefetch === "denied") this.#buffer.recall();
    // Otherwise two overlapping TURNs would keep recalling each other's jobs.
    if (isRecalled) this.#options.prefetchSizer.tooSlow();
    if (turn.want + turn.ahead === 0) return;
    this.#queue = jobs.length < turn.want + (prefetch === "granted" ? turn.ahead : 0) ? "drained" : "backlog";
  }

  #endFlight(turn: SentTurn): void {
    this.#inFlight -= 1;
    this.#wantInFlight -= turn.want + turn.ahead;
    this.#settlementsInFlight -= turn.attempts.length;
  }

  #onFailure(turn: SentTurn, error: unknown): void {
    this.#endFlight(turn);
    const mayHaveHappened = isUncertain(error);
    if (turn.isPresence) this.#presence.failed();
    for (const attempt of turn.attempts) {
      attempt.wasSent ||= mayHaveHappened;
      if (attempt.op === "u" && mayHaveHappened) {
        // Resending could undo the next claim, which has the same token. Recovery finds the job if we still own it.
        this.#held.end(attempt);
        this.#recovery.request();
      } else this.#settled.push(attempt);
    }
    for (const attempt of turn.starts) this.#starts.add(attempt);
    if (mayHaveHappened && turn.want + turn.ahead > 0) this.#recovery.request();
    this.#options.wake.restoreWakeUps();
    if (this.#state !== "stopped") this.#options.outage.failed(error);
  }

  #onRecovered(jobs: readonly RecoveredJob[], sentAt: number): void {
    this.#noteReply();
    if (this.#state === "stopped") return;
    for (const { job, expiry } of jobs) {
      const hasSlot = (this.#pool?.available() ?? this.#freeSlots()) > 0;
      const mayStart = this.#recovery.mayStartJobs && !this.#isClaimingPaused() && hasSlot;
      const attempt = this.#adopt(job, sentAt);
      attempt.expiry = expiry;
      if (!mayStart) this.#buffer.requeue(attempt);
    }
    this.wakeUp();
  }

  #noteReply(): void {
    this.#times.repliedAt = this.#clock.now();
    this.#options.outage.ended();
  }

  #adopt(job: TurnJob, sentAt: number): Attempt {
    const older = this.#held.under(job.id);
    // A failover has lost the running claim. Requeuing this one uses up the token, which fences that run's writes.
    const isTokenInUse = older?.phase === "running" && older.claimed.token === job.token;
    // Claims are unique, so the older attempt must have lost its lease.
    if (older !== undefined && older.op !== "u") this.#options.onSuperseded(older);
    const attempt = new Attempt(job, this.#times.repliedAt, sentAt + this.#options.leaseMs);
    this.#held.add(attempt, older);
    if (isTokenInUse) this.#buffer.requeue(attempt);
    else if (this.#suspects.matches(job)) this.#suspects.add(attempt);
    else this.#buffer.push(attempt);
    return attempt;
  }

  #acknowledge(attempt: Attempt, verdict: string | undefined): void {
    this.#held.end(attempt);
    this.#options.onAcknowledged(attempt, verdict);
  }

  #waitIfIdle(): void {
    this.#waits.check();
    if (this.#isClaimingPaused() || this.#inFlight > 0 || !this.#maySend() || this.#recovery.isNeeded) return;
    if (
      this.#queue === "backlog" ||
      this.#hasNoSlot() ||
      this.#options.wake.isTurnRequired ||
      this.#hasDueSettlements()
    )
      return;
    this.#options.wake.arm();
    if (this.#startsSinceIdle > 0 && this.#held.size === 0) {
      this.#startsSinceIdle = 0;
      this.#options.onIdle();
    }
  }

  #isQuiet(): boolean {
    if (this.#held.size > 0 || this.#held.running > 0 || this.#settled.length > 0) return false;
    // Only wait for an unreachable server if jobs are affected.
    if (!this.#isActive() || this.#status.state !== "ready") return true;
    return (
      this.#inFlight === 0 &&
      !this.#recovery.isRunning &&
      !this.#recovery.isNeeded &&
      !this.#options.wake.isTurnRequired
    );
  }
}
