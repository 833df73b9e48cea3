/** Calls a function under permits, and ends them with the function, or one lease after its job has stopped. */

import { tolerateRejection } from "../../core/engine/rejection-ports.ts";
import { onAbort } from "../../core/support/abort.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { enclosingPermits, runInsidePermits } from "../permits/enclosing-permits.ts";
import { CALLER_RUN, type CallerRun } from "../permits/limiter-host.ts";
import { RequeueError } from "../retry/control-error.ts";
import type { Caller } from "./acquire-for.ts";
import { type Grant, isBatchContext, JobPermits } from "./job-permits.ts";
import type { Permit } from "./permit.ts";
import { createTicket } from "./request-order.ts";

/** @throws EchoMQError `invalid_option` unless these are a handler's context and a function. */
export function callerOf(context: unknown, action: unknown): Caller {
  if (typeof context === "object" && context !== null && typeof action === "function") {
    const { [CALLER_RUN]: run } = context as { [CALLER_RUN]?: CallerRun };
    if (run !== undefined) return { run, signal: run.signal };
    if ("signal" in context || isBatchContext(context)) return { run, signal: (context as Partial<Caller>).signal };
  }
  const example = "(job, context) => limiter.run(context, () => send(job.data))";
  throw new EchoMQError("invalid_option", `A limiter needs a handler's context and a function: write ${example}`);
}

/** Takes the permits in order and calls `action`. If that is never called, the permits are refunded. */
export async function callWithPermits<Result>(
  context: object,
  caller: Caller,
  permits: readonly [Permit, ...Permit[]],
  action: () => Result | PromiseLike<Result>,
): Promise<Result> {
  const { run, signal } = caller;
  if (run?.host.isCheck === true) return await action();
  const job = JobPermits.of(context);
  const outer = job.takeOuter(permits);
  const ticket = outer?.ticket ?? createTicket();
  // Only this function puts permits there.
  const enclosing = enclosingPermits() as Permit[];
  let grant: Grant | undefined;
  let wasCalled = false;
  let isSuspended = false;
  const end = () => Promise.all(permits.map((permit) => permit.end(wasCalled)));
  const held = permits.filter(({ source }) => source.settings.concurrency > 0);
  // A function that waits for a step of a suspended job never continues, and the job's next run needs its permit. This
  // is why a limiter around steps is no lock.
  const forget = run?.onSuspend(() => {
    isSuspended = true;
    return wasCalled && held.every(({ wrapsSteps }) => wrapsSteps) ? end() : undefined;
  });
  let stopWatching: (() => void) | undefined;
  let failure: unknown;
  const isNested = outer !== undefined || enclosing.length > 0;
  const noted = run?.noteRequest?.(permits[0].source.settings.name, { isNested });
  try {
    const granted = job.acquire(permits, { ...caller, enclosing, ticket }, outer);
    grant = await (run?.during(granted) ?? granted);
    signal?.throwIfAborted();
    // The job left the worker while this call was waiting. Its next run makes the call.
    if (isSuspended) throw new RequeueError();
    wasCalled = true;
    noted?.onGrant();
    stopWatching = run && limitHangingCall(run, permits);
    const nested = () => runInsidePermits([...enclosing, ...held], action);
    return await job.open(grant, held.length === 0 ? action : nested);
  } catch (error) {
    failure = error;
    // If a directly nested limiter refused, nothing was sent, so this call counts as not made and is refunded.
    if (grant?.innerFailure !== undefined && grant.innerFailure.error === error) wasCalled = false;
    if (outer !== undefined && !wasCalled) outer.innerFailure = { error };
    throw error;
  } finally {
    noted?.onEnd();
    ticket.end();
    forget?.();
    stopWatching?.();
    await end();
    // Code that has failed may never await its other calls, whose rejections would then end the process.
    if (!wasCalled && run?.hasFailed() === true) tolerateRejection(failure, permits[0].source.engine.ports);
  }
}

/** Keeps a function that outlives its job from holding its permits forever. Returns a function that stops watching. */
function limitHangingCall(run: CallerRun, permits: readonly Permit[]): () => void {
  const onStop = (inMs: number): void => {
    for (const permit of permits) permit.endAfterLease(inMs);
  };
  const stops = [
    onAbort(run.signal, () => {
      onStop(run.graceMs());
      for (const { line, id } of permits) run.host.releaseIfKilled?.(line, id);
    }),
    onAbort(run.endSignal?.(), () => onStop(0)),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}
