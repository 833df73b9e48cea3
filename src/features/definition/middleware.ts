/**
 * Runs middleware around a handler.
 *
 * Middleware can fail a run, but it cannot complete one: what the handler returned or threw stands, unless the
 * middleware throws. A `catch` that only logs therefore never turns a failed job into a completed one.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import type { JudgesErrors } from "../retry/stopped-program.ts";
import type { Ending } from "../steps/defining.ts";
import type { WorkerJob } from "../worker/attempt/worker-job.ts";
import type { Context } from "../worker/handler/context.ts";
import { DECIDE_ENDING, type DecidesEnding } from "../worker/settlement/decided-ending.ts";

declare const FROM_NEXT: unique symbol;

/** A handler's context without `step`, which only workflows get. */
export interface PlainContext<Progress = unknown> extends Omit<Context, "step" | "progress"> {
  /** See {@link Context.progress}. */
  progress(this: void, value: Progress): Promise<"ok" | "gone">;
}

/** What `next` resolves to. A middleware must return it, so one that forgets to call `next` does not compile. */
export interface RunEnd {
  /** Whether a workflow has stopped to wait. Its middleware runs again when it continues. */
  readonly isSuspended: boolean;
  readonly [FROM_NEXT]: true;
}

/**
 * Wraps every run of a handler, including a workflow's replays and undos. `next` runs the rest, and rejects if that
 * throws or times out. `Adds` is what the middleware adds to the context, and `Data` what it needs of a job's data.
 *
 * @example
 * const withLogger: Middleware<{ logger: Logger }> = (job, _context, next) =>
 *   next({ logger: root.child({ id: job.id }) });
 */
export type Middleware<Adds = void, Data = unknown> = (
  job: WorkerJob<Data>,
  context: PlainContext,
  next: (adds: Adds) => Promise<RunEnd>,
) => Promise<RunEnd>;

/** The members that a union of middleware adds to the context. */
export type AddedBy<Each> = (
  Each extends Middleware<infer Adds, never>
    ? (adds: Members<Adds>) => void
    : never
) extends (all: infer All) => void
  ? All
  : never;

type Members<Adds> = [Adds] extends [object] ? Adds : unknown;

/** Middleware as it is called. */
export type AnyMiddleware = Middleware<object | void>;

/** One run of a handler. */
export interface WrappedRun {
  readonly job: WorkerJob;
  readonly context: Context;
  /** Calls the handler, and resolves to how its run has ended, or to `undefined` if it was suspended. Never rejects. */
  readonly run: () => Promise<Ending | undefined>;
}

/** The context's own members, which middleware must not replace. */
const RESERVED: ReadonlySet<string> = new Set(["token", "signal", "children", "step", "log", "progress", "output"]);

/** Calls the middleware in order, and then `run`. Resolves to how the run ends, like `run`. Never rejects. */
export async function runMiddleware(use: readonly AnyMiddleware[], wrapped: WrappedRun): Promise<Ending | undefined> {
  const [middleware, ...others] = use;
  if (middleware === undefined) return await judged(wrapped.context, await wrapped.run());
  let inner: Promise<Ending | undefined> | undefined;
  let rejection: { readonly error: unknown } | undefined;
  let hasEnded = false;
  const next = (adds: object | void): Promise<RunEnd> => {
    if (inner !== undefined || hasEnded) throw invalidMiddleware("must call next once, before it returns");
    addMembers(wrapped.context, adds);
    inner = runMiddleware(others, wrapped);
    const end = inner.then((ending) => runEndOf(wrapped.context, ending));
    // The error reaches the job through `inner`, even if the middleware never awaits this promise.
    end.catch((error: unknown) => {
      rejection = { error };
    });
    return end;
  };
  try {
    await middleware(wrapped.job, wrapped.context, next);
  } catch (error) {
    // A rethrow changes nothing, so the worker still gets the ending that a timeout or a shutdown has overruled.
    if (rejection === undefined || rejection.error !== error) return { error };
  } finally {
    hasEnded = true;
  }
  return await (inner ?? { error: invalidMiddleware("returned without calling next") });
}

/** A program that the worker's stop signal has ended is no failure for middleware either. */
async function judged(context: object, ending: Ending | undefined): Promise<Ending | undefined> {
  const error = ending !== undefined && "error" in ending && (context as JudgesErrors).judgeError?.(ending.error);
  return error instanceof Promise ? { error: await error } : ending;
}

function runEndOf(context: Context & Partial<DecidesEnding>, ending: Ending | undefined): RunEnd {
  if (ending === undefined) return { isSuspended: true } as RunEnd;
  // A unit test may call a handler with a context of its own.
  const decided = context[DECIDE_ENDING]?.(ending) ?? ending;
  if ("error" in decided) throw decided.error;
  return { isSuspended: false } as RunEnd;
}

/** The members go on the context itself. It belongs to one run, and a copy would lose its private state. */
function addMembers(context: Context, adds: object | void): void {
  if (adds === undefined) return;
  if (typeof adds !== "object" || adds === null) throw invalidMiddleware("must pass an object to next, or nothing");
  for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(adds))) {
    // The methods through which the worker controls a context are on its prototype.
    if (RESERVED.has(name) || name in Object.getPrototypeOf(context))
      throw invalidMiddleware(`cannot replace context.${name}. Choose another name`);
    // Copying the descriptor keeps a getter lazy.
    Object.defineProperty(context, name, { ...member, configurable: true });
  }
}

function invalidMiddleware(problem: string): EchoMQError {
  return new EchoMQError("invalid_handler", `A middleware ${problem}`);
}
