/** Presents the jobs of a batch to a limiter as one caller. */

import { onAbort } from "../../../core/support/abort.ts";
import type { Signal } from "../../../core/support/signal.ts";
import { CALLER_RUN, type CallerRun } from "../../permits/limiter-host.ts";
import type { Context } from "../handler/context.ts";

declare const AbortController: new () => { readonly signal: Signal; abort(reason: unknown): void };

/** The batch has the place of its first job that waited in a line. It is aborted once all its jobs are. */
export function batchCaller(contexts: readonly Context[]): CallerRun | undefined {
  const runs = contexts.map((context) => Reflect.get(context, CALLER_RUN) as CallerRun);
  const first = runs[contexts.findIndex(({ token }) => token > 1)] ?? runs[0];
  if (first === undefined) return undefined;
  const excuse = (ms: number): void => {
    for (const run of runs) run.excuse(ms);
  };
  // A refused call may concern other jobs of the batch than the first.
  const host = { ...first.host, noteRefusal: () => {} };
  const ended = afterAll(runs.flatMap((run) => run.endSignal?.() ?? []));
  return { ...first, host, signal: afterAll(contexts.map(({ signal }) => signal)), endSignal: () => ended, excuse };
}

/** Returns a signal that is aborted once all of these are. */
function afterAll(signals: readonly Signal[]): Signal {
  const controller = new AbortController();
  let left = signals.length;
  for (const signal of signals) {
    onAbort(signal, () => {
      if (--left === 0) controller.abort(signal.reason);
    });
  }
  return controller.signal;
}
