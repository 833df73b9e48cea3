/** Presents the jobs of a batch to a limiter as one caller. */

import { CALLER_RUN, type CallerRun } from "../../permits/limiter-host.ts";
import type { Context } from "../handler/context.ts";

declare const AbortController: new () => { readonly signal: Context["signal"]; abort(reason: unknown): void };

/** The batch has the place of its first job that waited in a line. It is aborted once all its jobs are. */
export function batchCaller(contexts: readonly Context[]): CallerRun | undefined {
  const runs = contexts.map((context) => Reflect.get(context, CALLER_RUN) as CallerRun);
  const first = runs[contexts.findIndex(({ token }) => token > 1)] ?? runs[0];
  if (first === undefined) return undefined;
  const controller = new AbortController();
  const abortIfLast = (): void => {
    if (contexts.every(({ signal }) => signal.aborted)) controller.abort(first.signal?.reason);
  };
  for (const { signal } of contexts) signal.addEventListener("abort", abortIfLast, { once: true });
  abortIfLast();
  const excuse = (ms: number): void => {
    for (const run of runs) run.excuse(ms);
  };
  // A refused call may concern other jobs of the batch than the first.
  const host = { ...first.host, noteRefusal: () => {} };
  return { ...first, host, signal: controller.signal, excuse };
}
