/** The types of `context.step`. */

import type { DueTime } from "../../../core/support/due-time.ts";
import type { DurationInput } from "../../../core/support/duration.ts";
import type { Signal } from "../../../core/support/signal.ts";
import type { ExactTime } from "../../../core/support/time-values.ts";
import type { FlowJob, FlowNodeLiteral, Returning } from "../../flow/add/flow-literal.ts";
import type { DefinedQueue, QueueSource } from "../../job/definition.ts";
import type { JobBackoff } from "../../retry/backoff.ts";
import type { SendArguments } from "../messages/send-message.ts";
import type { MessagesOf } from "../messages/workflow-types.ts";

/** The argument of a step's function. */
export interface StepContext {
  /** An idempotency key. It is constant across attempts and replays, and new after a restart or `fromStep`. */
  readonly key: string;
  /** Aborted when the step times out or its job must stop. */
  readonly signal: Signal;
  /** The step's attempt number, starting at 1. */
  readonly attempt: number;
  /** Whether the step fails permanently if this attempt throws. It is `false` if the error would only block the job. */
  readonly isLastAttempt: boolean;
}

/** The argument of an undo. Its `key` differs from that of its step. */
export interface UndoContext<Result = unknown> extends StepContext {
  /** The step's result, or `undefined` if the step started but stored none. Its effect may still have happened. */
  readonly result: Result | undefined;
  /** The idempotency key that the step had. */
  readonly stepKey: string;
}

/**
 * Reverses a step's effect. It must tolerate work that never happened. It fails if it throws, or returns an error or a
 * `Response` with a status from 400, except 404 and 410.
 */
export type Undo<Result = unknown> = (context: UndoContext<Result>) => unknown;

/** Options of {@link Step.run}. The defaults are the job's. */
export interface StepRunOptions<Result = unknown> {
  /**
   * Runs before the job dies, in a rollback, or when the step's branch loses a race. It has its step's `backoff` and
   * `timeout`.
   */
  readonly undo?: Undo<Result> | undefined;
  /** How often the undo may fail, including its first run. Without it, an undo that keeps failing blocks the job. */
  readonly undoAttempts?: number | undefined;
  /**
   * Marks the point of no return. Once the function has returned, neither this step nor one that had ended before it
   * was called is undone. Give it an `undo` for the time until then, because a call whose reply is lost may have gone
   * through. Adding or removing it needs no version guard.
   *
   * It also covers the earlier steps of other branches and items. If the job then gives up, its clean-up fails and
   * names those that it can recognise. Give each item a child workflow.
   */
  readonly commit?: boolean | undefined;
  /**
   * How many attempts the step gets before it throws `step_failed`. This holds even if the workflow then runs
   * its undos. Without it, see {@link Step.run}.
   */
  readonly attempts?: number | undefined;
  /** The delay before each retry. */
  readonly backoff?: JobBackoff | undefined;
  /** The time limit of one attempt; 0 for none. */
  readonly timeout?: DurationInput | undefined;
}

/** Options of {@link Step.call}. */
export interface StepCallOptions<Result = unknown> {
  /** Like the `undo` of {@link Step.run}, but without `commit` it runs only if the child completed. */
  readonly undo?: Undo<Result> | undefined;
  /** How often the undo may fail, including its first run. Without it, an undo that keeps failing blocks the job. */
  readonly undoAttempts?: number | undefined;
  /** Like the `commit` of {@link Step.run}, once the child has completed. */
  readonly commit?: boolean | undefined;
  /** How long the child may take, or until when. It is then cancelled, and the step throws. Default: no limit. */
  readonly deadline?: DurationInput | ExactTime | undefined;
}

/** Options of {@link Step.send}. */
export interface StepSendOptions {
  /** Whether a dead job keeps the message for its retry. Default `"keep"`. */
  readonly ifDead?: "keep" | "discard" | undefined;
}

/** The messages that a definition declares. A queue by name accepts any. */
type MessagesFor<Queue> =
  Queue extends DefinedQueue<infer Jobs> ? MessagesOf<Jobs[keyof Jobs]> : Record<string, unknown>;

/** The branches of {@link Step.race} by name. */
export type RaceBranches<Steps = Step> = Readonly<Record<string, (step: Steps) => unknown>>;

/** The result of {@link Step.race}. Checking `winner` narrows `value`. */
export type RaceResult<Branches extends RaceBranches<never>> = {
  [Name in keyof Branches & string]: { readonly winner: Name; readonly value: Awaited<ReturnType<Branches[Name]>> };
}[keyof Branches & string];

/** Options of {@link Step.wait}. */
export interface StepWaitOptions<Name extends string = string> {
  /** The message names to accept. Default: the step's name. */
  readonly for?: Name | readonly Name[] | undefined;
  /** How long to wait, or until when. Default: no limit. */
  readonly timeout?: DurationInput | ExactTime | undefined;
}

/** A received message. Checking `name` narrows `data`. */
export type StepMessage<Messages = Record<string, unknown>> = {
  [Name in keyof Messages & string]: { readonly name: Name; readonly data: Messages[Name] };
}[keyof Messages & string];

/**
 * Durable steps. Each outcome is stored under the step's name, and a later run of the handler gets it back without
 * running the step again. Names are 1 to 256 bytes without braces, and unique within a job.
 *
 * Every method throws `invalid_step` for a repeated name or a nested step, `step_limit` if the step journal is full,
 * and `cancelled` if the job is cancelled before the step finishes. A suspended job leaves its promises pending.
 */
export interface Step {
  /**
   * Declares the version of this handler, which is otherwise 1, and returns the version on which the job started. That
   * is 0 if a release before 0.13 started it without one. Call it once, before any other step.
   *
   * Put changed steps behind a check of the result. A job whose stored steps do not match the handler is blocked until
   * matching code is deployed.
   *
   * @example
   * const version = await step.version(2);
   * if (version >= 2) await step.run("fraud", check);
   */
  version(current: number): Promise<number>;
  /**
   * Whether the job has stored this step, in any state. Use it to repair a release that added, removed or renamed a
   * step without a check of the version. The answer can differ between runs, so it may guard only that step, or the one
   * that it replaced.
   *
   * @throws EchoMQError `invalid_step` unless `step.version` has returned.
   * @example
   * if (version >= 2 || step.has("fraud")) await step.run("fraud", check);
   */
  has(name: string): boolean;
  /**
   * Runs a function until it succeeds, stores its result and returns it as the codec decodes it.
   *
   * A function that keeps throwing blocks the job and is retried for about 22 hours. The handler does not see those
   * errors. If the job has an undo to run, waits for a called job or was called itself, it then stays blocked. Any
   * other gives up on the step, after the job's `attempts` if you have set them. `ifExhausted` overrides this.
   *
   * Returning an error, or a `Response` with a status from 400, fails the attempt too, but never runs an undo.
   *
   * @throws EchoMQError `step_failed` if the function throws `UnrecoverableError` or uses up `attempts` that you set on
   *   this step, or if the job gives up on it. `cause` is a copy of the last error.
   */
  run<Result>(
    name: string,
    work: (context: StepContext) => Result,
    options?: StepRunOptions<NoInfer<Awaited<Result>>>,
  ): Promise<Awaited<Result>>;
  /** Suspends the job for a duration, or until a `Date` or its ISO string by the server's clock. */
  sleep<Text extends string = never>(name: string, until: DueTime<Text>): Promise<void>;
  /** Suspends the job until a message from `queue.send` arrives. Earlier messages are kept for it. */
  wait<Messages = Record<string, unknown>>(
    name: string,
    options?: StepWaitOptions<keyof NoInfer<Messages> & string> & { readonly timeout?: undefined },
  ): Promise<StepMessage<Messages>>;
  /** Suspends the job until a message arrives. Returns `undefined` if the timeout comes first. */
  wait<Messages = Record<string, unknown>>(
    name: string,
    options: StepWaitOptions<keyof NoInfer<Messages> & string>,
  ): Promise<StepMessage<Messages> | undefined>;
  /**
   * Replies to a message from `queue.ask`. Pass the object that {@link Step.wait} has returned. The first reply counts,
   * and one to a message from `send` does nothing. The value is encoded like a result, and can have 1 MiB.
   *
   * @throws EchoMQError `step_failed` like a {@link Step.run} that keeps failing, if no wait has returned `message` or
   *   the value cannot be encoded.
   * @example
   * const message = await step.wait("item-1", { for: "add" });
   * await step.reply("total-1", message, total);
   */
  reply(name: string, message: { readonly name: string; readonly data: unknown }, value?: unknown): Promise<void>;
  /**
   * Adds a child job, suspends this job until it finishes, and returns its result.
   *
   * A child that is invalid or keeps failing blocks this job. A plain child job dies of repeated errors only if it has
   * its own `attempts`. If those come from its definition and you do not catch the error, this job is blocked instead
   * of running undos. To give up then, write `attempts` in the child's options.
   *
   * @throws EchoMQError `step_failed` if the child dies, is removed or misses its deadline. Under
   *   `ifExhausted: "dead"`, also if it is invalid or has used its worker's attempts.
   */
  call<Result = unknown>(
    name: string,
    job: FlowJob & Returning<Result>,
    options?: StepCallOptions<Result>,
  ): Promise<Result>;
  /**
   * Adds a job once, and returns its ID without waiting for it. The job is no child, so a cancellation does not reach
   * it. An undo can call this too.
   *
   * @throws EchoMQError `step_failed` like a {@link Step.run} that keeps failing, if the job is invalid or cannot be
   *   added.
   * @example
   * await step.add("welcome", mail.job("send", { to: "ada@example.com" }));
   */
  add(name: string, job: FlowNodeLiteral): Promise<string>;
  /**
   * Sends a message once to the job with this ID or `jobId`. The outcomes are those of `queue.send`. An undo can call
   * this too.
   *
   * @throws EchoMQError `step_failed` like a {@link Step.run} that keeps failing, if the message is invalid or cannot
   *   be sent.
   * @example
   * await step.send("tell", orders, "order-7", "paid", { cents: 900 });
   */
  send<Queue extends QueueSource>(
    name: string,
    queue: Queue,
    id: string,
    ...message: SendArguments<MessagesFor<Queue>, StepSendOptions>
  ): Promise<"sent" | "kept" | "finished" | "gone">;
  /**
   * Runs the branches together, and stores which one returns or throws first. The steps of the others throw
   * `cancelled`, their children are cancelled, and their undos run before the race returns. They start nothing once the
   * winning message is stored, so end a branch at its wait.
   *
   * @throws the winner's error; EchoMQError `step_failed` if an undo fails permanently, as for {@link Step.rollback}.
   */
  race<Branches extends RaceBranches>(name: string, branches: Branches): Promise<RaceResult<Branches>>;
  /**
   * Waits for the functions and calls in progress, runs the undos of the steps so far, latest first, and lets the
   * handler go on. Steps that a `commit` covers are not undone. A cancellation does not interrupt the undos.
   *
   * An undo that keeps throwing blocks the job and is retried.
   *
   * @throws EchoMQError `step_failed` if an undo throws `UnrecoverableError` or uses up its `undoAttempts`.
   *   The other undos have still run. It also throws that if a commit has covered a step of another branch or item.
   */
  rollback(name: string): Promise<void>;
  /**
   * Registers a hook that runs durably each time the job dies, and is retried like an undo. It reverses nothing, so
   * rollbacks and commits leave it alone, and a retry keeps the results after it. `error` is a copy of the error that
   * the job dies of, with the `code` `cancelled` after a cancellation or a deadline.
   *
   * @example
   * await step.onFailure("notice", ({ error, key }) => mailer.send({ key, text: error.message }));
   */
  onFailure(name: string, hook: (context: StepContext & { readonly error: Error }) => unknown): Promise<void>;
  /**
   * Runs steps that a cancellation must not interrupt. It waits until `work` has finished. After a cancellation, a step
   * outside a shield does not run, and fails the clean-up.
   *
   * If its first step is a `commit`, it does not start in a cancelled job, unless the calling code has received the
   * cancellation. The clean-up then fails and names that step, unless the job was undone and the commit directly
   * follows an unshielded step, outside any `catch` or `finally` block. To find that out, the handler is replayed once
   * more.
   *
   * A shielded commit that has started and has no `undo` waits out an outage, even after a cancellation or a deadline.
   */
  shield<Result>(work: (step: Step) => Result): Promise<Awaited<Result>>;
  /**
   * Runs the handler again without its stored steps, and with `data` if given. Buffered messages stay, and undos are
   * discarded. Never resolves.
   */
  restart(data?: unknown): Promise<never>;
  /**
   * Calls `listener` if this run ends before the handler does, as at a suspension, which runs no `finally` block.
   * The listener may abort the handler's work: if the handler rejects as the listener runs or settles, the job stays
   * suspended. Returns a function that removes the listener.
   */
  onSuspend(listener: () => unknown): () => void;
  /** Whether the handler is repeating code that an earlier run has passed. It is `false` inside a step's function. */
  readonly isReplaying: boolean;
}
