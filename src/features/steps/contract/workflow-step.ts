/**
 * The types of `context.step` in a job that the job map declares as a `Workflow`.
 *
 * No two signatures of a method take the same number of arguments, or errors would only say "No overload matches".
 * `call` has two because the compiler then ignores its type parameters, so a `WorkflowStep` fits a plain `Step`.
 */

import type { DurationInput } from "../../../core/support/duration.ts";
import type { ExactTime } from "../../../core/support/time-values.ts";
import type {
  DataPart,
  DefinedJob,
  FlowJob,
  FlowJobOptions,
  FlowNodeLiteral,
  Returning,
} from "../../flow/add/flow-literal.ts";
import type { AddedJob } from "../../job/job.ts";
import type { ResultOf, Untagged } from "../../job/result-types.ts";
import type { StorableReturn } from "../../payload/storable.ts";
import type { KeptBy, MessagesOf, QueuesOf, RepliesOf } from "../messages/workflow-types.ts";
import type { RaceBranches, RaceResult, Step, StepCallOptions, StepContext, StepRunOptions } from "./step.ts";

/**
 * {@link Step}, checked against a `Workflow`. You can pass it to a function that takes a plain `Step`.
 *
 * @example
 * const review = (step: WorkflowStep<Orders["order"]>) => step.wait("approve");
 */
export interface WorkflowStep<Data>
  extends Omit<Step, "run" | "wait" | "reply" | "call" | "add" | "race" | "shield" | "restart"> {
  /**
   * A step: runs a function until it succeeds, and stores its result, which must be plain data. A replay gets that
   * result without running it again. Pass `key` to your provider as the idempotency key.
   *
   * @example
   * await step.run("charge", ({ key }) => charge(key), { undo: ({ stepKey }) => refund(stepKey) });
   */
  run<Result>(
    name: string,
    work: (context: StepContext) => StorableReturn<Result, KeptBy<Data> | NoInfer<AddedIn<Awaited<Result>>>>,
    options?: StepRunOptions<NoInfer<Stored<Awaited<Result>>>>,
  ): Promise<Stored<Awaited<Result>>>;
  /**
   * Suspends the job until `queue.send` delivers a message in `for`, or else the one with the step's name. Returns
   * `undefined` after the `timeout`.
   */
  wait<
    Name extends keyof MessagesOf<Data> & string,
    For extends keyof MessagesOf<Data> & string = never,
    Timeout extends DurationInput | ExactTime | undefined = undefined,
  >(
    name: Name | ([For] extends [never] ? never : string),
    options?: { readonly for?: For | readonly For[]; readonly timeout?: Timeout },
  ): Promise<Reply<MessagesOf<Data>, NoInfer<[For] extends [never] ? Name : For>, Timeout>>;
  /** Replies to a message from `queue.ask`, with the type in the workflow's `replies`. See {@link Step.reply}. */
  reply<Name extends keyof RepliesOf<Data> & string>(
    name: string,
    message: { readonly name: Name; readonly data: unknown },
    ...value: NoInfer<Optional<RepliesOf<Data>[Name]>>
  ): Promise<void>;
  /** Adds a child job from `definition.job()` or the workflow's `queues`, waits for it and returns its result. */
  call<Queue extends keyof QueuesOf<Data> & string, Name extends keyof QueuesOf<Data>[Queue] & string, Result = never>(
    name: string,
    job: Child<QueuesOf<Data>, Queue, Name> | DefinedChild<Result>,
  ): Promise<NoInfer<Called<Result, QueuesOf<Data>[Queue][Name]>>>;
  /** Adds a child job with options such as `undo` or `deadline`, waits for it and returns its result. */
  call<Queue extends keyof QueuesOf<Data> & string, Name extends keyof QueuesOf<Data>[Queue] & string, Result = never>(
    name: string,
    job: Child<QueuesOf<Data>, Queue, Name> | DefinedChild<Result>,
    options: NoInfer<StepCallOptions<Called<Result, QueuesOf<Data>[Queue][Name]>>> | undefined,
  ): Promise<NoInfer<Called<Result, QueuesOf<Data>[Queue][Name]>>>;
  /** Adds an independent job from `definition.job()` or the workflow's `queues` once, and returns its ID. */
  add(name: string, job: DefinedJob | FlowNodeLiteral<QueuesOf<Data>>): Promise<string>;
  /** Runs the branches together, stores which finishes first, and stops the others. See {@link Step.race}. */
  race<Branches extends RaceBranches<WorkflowStep<Data>>>(
    name: string,
    branches: Branches,
  ): Promise<RaceResult<Branches>>;
  /** Runs steps that a cancellation must not interrupt. */
  shield<Result>(work: (step: WorkflowStep<Data>) => Result): Promise<Awaited<Result>>;
  /** Runs the handler again with new data, and without its stored steps and undos. Never resolves. */
  restart(data?: Data): Promise<never>;
}

/** The jobs from `queue.add` in a union. It is `never` for `any`, and while `Value` is a type parameter. */
type AddedIn<Value> = { added: Extract<Value, AddedJob>; other: never }[KindOf<Value & Untagged>];

type KindOf<Value> = unknown extends Value ? "other" : Value extends AddedJob ? "added" : "other";

/** A step's result as it comes back. In generic code, it remains assignable to `Value`. */
type Stored<Value> =
  | Exclude<Value, AddedJob>
  | { added: ReturnType<Extract<Value, AddedJob>["toJSON"]>; other: never }[KindOf<Value & Untagged>];

type Optional<Value> = undefined extends Value ? [value?: Value] : [value: Value];

type Child<Queues, Queue extends keyof Queues, Name extends keyof Queues[Queue]> = {
  readonly queueName: Queue;
  readonly name: Name;
  readonly opts?: FlowJobOptions;
  readonly children?: readonly FlowJob<Queues>[];
} & NoInfer<DataPart<Queues[Queue][Name]>>;

/** It leaves out `data`, which would otherwise let unknown properties pass in the data of a literal child. */
type DefinedChild<Result> = Pick<FlowJob, "queueName" | "name" | "children"> & Required<Returning<Result>>;

/** The result of a defined child, or else the one that the child's entry in `queues` declares. */
type Called<Result, Data> = [Result] extends [never] ? ResultOf<Data> : Result;

/** A conditional type has no name once it is resolved, so editors show the messages themselves. */
type Reply<Messages, Name extends keyof Messages, Timeout> = [Timeout] extends [undefined]
  ? MessagesByName<Messages, Name>[Name & string]
  : MessagesByName<Messages, Name>[Name & string] | undefined;

type MessagesByName<Messages, Name extends keyof Messages> = {
  [Each in Name & string]: { readonly name: Each; readonly data: Messages[Each] };
};
