/**
 * Runs middleware around a workflow.
 *
 * A workflow's run does not end with its handler: undos may follow it, and at a suspension the handler never returns.
 * So the step engine gets the handler's outcome as usual, while `next` waits until the whole run exits.
 */

import { ParkedError } from "../retry/control-error.ts";
import { type Ending, isInterruption } from "../steps/defining.ts";
import type { START_WORKFLOW, StartsWorkflow } from "../worker/handler/context-steps.ts";
import { type AnyMiddleware, runMiddleware, type WrappedRun } from "./middleware.ts";

/** What has become of the handler. Only the first two states can change. */
type HandlerState =
  /** The innermost middleware has yet to call `next`. */
  | "waiting"
  | "running"
  /** It returned or threw before the run exited. */
  | "ended"
  /** Middleware threw first. That error counts as the handler's, for example as the reason why the job is blocked. */
  | "replaced"
  /** The run exited while middleware was still preparing it, as at a shutdown. The handler must not start. */
  | "skipped"
  /** The run exited while the handler was running, as at a suspension. */
  | "abandoned";

/** Resolves to what the step engine takes for the handler's outcome. Stays pending as long as the handler does. */
export function wrapWorkflow(
  workflow: ReturnType<StartsWorkflow[typeof START_WORKFLOW]>,
  use: readonly AnyMiddleware[],
  handler: Omit<WrappedRun, "run"> & { readonly run: () => Promise<Ending> },
): Promise<Ending> {
  let state: HandlerState = "waiting";
  const outcome = Promise.withResolvers<Ending>();
  const exit = Promise.withResolvers<Ending | undefined>();
  const middleware = runMiddleware(use, { ...handler, run: onNext });
  void middleware.then(onMiddlewareEnd);
  workflow.beforeExit(onExit);
  return outcome.promise;

  function onNext(): Promise<Ending | undefined> {
    if (state === "waiting") {
      state = "running";
      void handler.run().then(onHandlerEnd);
    }
    return exit.promise;
  }

  function onHandlerEnd(ending: Ending): void {
    if (state === "running") state = "ended";
    outcome.resolve(ending);
  }

  function onMiddlewareEnd(ending: Ending | undefined): void {
    if (state === "waiting" || state === "running") state = "replaced";
    if (ending !== undefined && (state === "replaced" || state === "skipped")) outcome.resolve(ending);
  }

  async function onExit(ending: Ending): Promise<Ending> {
    if (state === "waiting") state = "skipped";
    if (state === "running") state = "abandoned";
    // A replay check exits without an error where a worker would go on or suspend the job.
    const isSuspended = "error" in ending ? ending.error instanceof ParkedError : state !== "ended";
    const isRequeued = "error" in ending && isInterruption(ending.error);
    exit.resolve(isSuspended ? undefined : ending);
    if (!isSuspended && !isRequeued) return (await middleware) ?? ending;
    // The job is back in its queue, or on its way there. Another run may start, so this one cannot wait or fail.
    if (state !== "replaced") void reportLateError(ending);
    return ending;
  }

  async function reportLateError(exited: Ending): Promise<void> {
    const ending = await middleware;
    if (ending === undefined || !("error" in ending)) return;
    const isRethrown = "error" in exited && exited.error === ending.error;
    if (!isRethrown) workflow.report(ending.error);
  }
}
