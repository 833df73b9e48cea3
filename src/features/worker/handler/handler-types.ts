/** The types of the handlers that a user writes. */

import type { RequiredResult } from "../../job/result-types.ts";
import type { IfWorkflow, WorkflowStep } from "../../steps/defining.ts";
import type { JobOf, WorkerJob } from "../attempt/worker-job.ts";
import type { Context } from "./context.ts";

/** The second argument of a `Workflow`'s handler. You can pass it to a function that takes a plain {@link Context}. */
export interface WorkflowContext<Data> extends Omit<Context, "step"> {
  /** Durable steps, checked against the workflow's types. */
  readonly step: WorkflowStep<Data>;
}

/** The second argument of a handler for this data: a {@link WorkflowContext} if it is a `Workflow`. */
export type ContextOf<Data> = IfWorkflow<Data, WorkflowContext<Data>, Context>;

/**
 * Processes a job and returns its result. Throwing fails the attempt, except for control errors such as
 * `UnrecoverableError` and `snooze`. So does returning an error, or a `Response` with a status from 400.
 */
export type Handler<Payloads = Record<string, unknown>, Result = RequiredResult<Payloads>> = (
  job: JobOf<Payloads>,
  context: ContextOf<Payloads[keyof Payloads]>,
) => Result | Promise<Result>;

/** Handlers by job name. Other jobs are requeued for another worker and reported by `unknown-name`. */
export type Handlers<Payloads = Record<string, unknown>, Result = RequiredResult<Payloads>> = {
  readonly [Name in keyof Payloads & string]?: NamedHandler<
    Payloads[Name],
    Name,
    Result & RequiredResult<Payloads, Name>
  >;
};

/** One of {@link Handlers}. Declared as a method, because untyped queues need bivariant parameters. */
type NamedHandler<Payload, Name extends string, Result> = {
  run(job: WorkerJob<Payload, Name>, context: ContextOf<Payload>): Result | Promise<Result>;
}["run"];
