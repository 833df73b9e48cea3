/**
 * One claim of a job, from the claim reply until the server acknowledges its outcome (the settlement).
 *
 * The turn loop owns the phase and settlement, the handler runner owns the run, and the lease keeper owns the lease.
 * All fields are initialized up front so that attempts share one object shape.
 */

import type { Reply } from "../../core/engine/engine.ts";
import type { Timer } from "../../core/engine/ports.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import type { EchoMQError } from "../../protocol/errors.ts";
import type { RetentionPolicy } from "../command/retention-policy.ts";
import type { TurnJob } from "../command/turn-call.ts";
import type { OutputHost } from "../output/output-host.ts";
import type { RefusalWait } from "../permits/limiter-host.ts";
import type { PermitWait } from "../retry/control-error.ts";
import type { RunningNote } from "../steps/journal/running-note.ts";
import type { StepRun } from "../steps/replay/step-run.ts";
import type { WorkerJob } from "./handler/worker-job.ts";

/** `buffered`: not started. `settled`: the outcome is decided but unacknowledged. `over`: finished. */
export type Phase = "buffered" | "running" | "settled" | "over";

/** The ways to end an attempt, and the letter of each in a `TURN` (docs/protocol/jobs.md). */
export const SETTLEMENT_LETTERS = {
  complete: "c",
  completeWithResult: "r",
  fail: "f",
  kill: "k",
  delay: "d",
  delayUntil: "a",
  requeue: "b",
  limitQueue: "l",
  limitLane: "g",
  unclaim: "u",
} as const;

export type SettlementOp = keyof typeof SETTLEMENT_LETTERS;

/** When a job's TTL ends: on the server's clock, and at the earliest on the client's. */
export interface Expiry {
  readonly serverAt: number;
  readonly at: number;
}

/** What an attempt needs from its handler's context. */
export interface AttemptContext {
  /** Whether the handler may have noticed an abort. */
  readonly isWatched: boolean;
  abort(reason: EchoMQError): void;
  /** Tells a job with steps of its cancellation. */
  cancel(reason: EchoMQError): void;
  /** Asks a versioned workflow to start no further function, and to go back to the queue. */
  handOver(): void;
  /** The run of a handler in this thread, if its job may have steps. */
  stepsIfAny?(): StepRun | undefined;
}

/** What an attempt needs from its output. */
export interface PendingOutput extends OutputHost {
  /** Resolves when the calls so far have been stored or have failed. `undefined` if they all have. */
  readonly pending: Promise<void> | undefined;
  /** If calls are pending, returns true and calls `end` after them. Only once, so that later calls cannot stall it. */
  deferEnd(end: () => void): boolean;
  /** Shows watchers that something of this part was left out, once until its reset. Never rejects. */
  omit(part: string): Promise<void>;
  /** Sends again what the server has confirmed and then lost. */
  repair(): Promise<void>;
}

/** One claim of a job. */
export class Attempt {
  readonly claimed: TurnJob;
  /** Client time of the claim reply. */
  readonly receivedAt: number;
  readonly hasDeadline: boolean;
  phase: Phase = "buffered";
  /** Claimed without a free slot, and its start has not been reported to the server yet. */
  isPrefetched = false;
  /** Prefetched beside a listener, and the report that emits its `active` event has not been sent yet. */
  isUnannounced = false;
  /** The start deadline of a prefetched job, in client time. */
  startBy = 0;
  /** The TTL that the claim ended, until the handler starts. It is restored if the job is returned before that. */
  expiry: Expiry | undefined;
  /** The earliest client time at which the lease can expire. */
  leaseUntil: number;
  startedAt = 0;
  /** How long the handler ran. */
  runMs = 0;
  /** `abandoned`: the handler outlasted its grace period and is still running. */
  handler: "idle" | "running" | "abandoned" = "idle";
  /** Whether a failure would use up the job's attempts. */
  isLast = false;
  hasThrown = false;
  isLost = false;
  /** The job is being suspended, so its lease is expected to end. */
  isParking = false;
  /** Makes the job wait for its children. Set while its handler unwinds from `children.wait`. */
  suspend: (() => Promise<void>) | undefined;
  /** A server problem delayed one of the handler's calls, so a timeout does not count against the job. */
  hasWaitedForServer = false;
  /** The first reason for aborting the handler. */
  stopReason: EchoMQError | undefined;
  job: WorkerJob | undefined;
  context: AttemptContext | undefined;
  /** The timer for the job's expiry, the handler's timeout or the grace period after it. */
  timer: Timer | undefined;

  /** The handler's time limit; 0 for none. */
  timeoutMs = 0;
  /** Time spent waiting for a limiter, by which the timeout will be extended when it ends. */
  excusedMs = 0;
  /** The limiter that last refused one of the handler's calls. */
  refusedBy: string | undefined;
  /** Set if that refusal makes the job wait even if the handler swallows it. */
  refusal: RefusalWait | undefined;
  /** The line that the job joins once its settlement is acknowledged. */
  permitWait: PermitWait | undefined;
  /** Whether the job has steps, and their run if the handler is in this thread. */
  usesSteps = false;
  steps: StepRun | undefined;
  /** The reply of `SREAD`, if it came with the claim, and the client time at which that was sent. */
  stepJournal: { readonly reply: Reply; readonly sentAt: number } | undefined;
  /** Why a job with steps was cancelled. Unlike a stop, that lets the handler go on to clean up. */
  cancelReason: EchoMQError | undefined;
  /** The `lastError` of a job whose steps have decided that it dies. */
  deathText: Bytes | undefined;
  /** Whether the job is cleaning up before it dies. */
  isDying = false;
  /** Whether the job died as it began to wait for its children, because one had failed. */
  isEndedByChild = false;
  /** Records in the journal what was running when the sandbox died. Set while there is something to record. */
  saveCrash: (() => Promise<void>) | undefined;
  /** A manual retry has left the dead children of `context.children` for the handler to retry when it adds them. */
  retriesOwnChildren = false;
  /** Whether the job may have messages that no wait has taken. */
  mayHaveUnread = false;
  announcedMessages = 0;
  /** How many calls of its steps are waiting for the server. */
  stepCalls = 0;
  /** Exists once the function of a step has started. */
  runningNote: RunningNote | undefined;
  /** Exists once the handler has used its output. */
  output: PendingOutput | undefined;
  /** Set while a failover may have lost output. No outcome of the job or of a step may be sent before it resolves. */
  outputRepair: Promise<void> | undefined;
  /** Calls a function in the async context of the handler's span. */
  inSpan: (<Result>(action: () => Result) => Result) | undefined;
  /** Ends the span of a traced handler that will never return. */
  endSpan: ((error: unknown) => void) | undefined;

  op: SettlementOp | undefined;
  /** The settlement arguments after the ID and token: a result, an error, or a delay, attempts and error. */
  values: readonly Bytes[] = [];
  /** The job's retention; `undefined` uses the worker's. */
  retention: RetentionPolicy | undefined;
  /** What the handler returned or threw, for listeners. */
  outcome: unknown;
  /** The settlement got no reply, so it may have been applied. */
  wasSent = false;

  constructor(claimed: TurnJob, receivedAt: number, leaseUntil: number) {
    this.claimed = claimed;
    this.receivedAt = receivedAt;
    this.hasDeadline = claimed.opts.includes('"deadline"');
    this.leaseUntil = leaseUntil;
  }

  get id(): string {
    return this.claimed.id;
  }

  /** The failure count for backoff if this attempt fails, starting at 1. */
  get failureNumber(): number {
    return Math.max(1, this.claimed.token - this.claimed.stalled - this.claimed.deferred);
  }

  /** A message has arrived, which a journal that was read earlier lacks. */
  noteMessage(): void {
    this.stepJournal = undefined;
    this.mayHaveUnread = true;
    this.announcedMessages += 1;
    this.steps?.notify();
  }

  /** Aborts the handler. Only the first reason counts. */
  stop(reason: EchoMQError): void {
    if (this.stopReason !== undefined) return;
    this.stopReason = reason;
    this.context?.abort(reason);
  }
}
