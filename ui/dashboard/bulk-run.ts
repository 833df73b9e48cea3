/** Sends a bulk action batch by batch, and says how far it got. After a failure it can go on with the same batch. */

import { useEffect, useRef, useState } from "preact/hooks";
import { BATCH_JOBS } from "../../src/integrations/dashboard/batch-jobs.ts";
import { type Facts, type Input, type Output, perform, RefusedError } from "./api.ts";
import { closeDialog, report, withWarnings } from "./dialog.tsx";
import { countOutOf, number, plural } from "./format.ts";

type Batch = Output<"bulk">;
export type Skipped = NonNullable<Batch["skipped"]>;

interface Progress {
  /** The jobs that replies have confirmed. */
  done: number;
  skipped: Skipped;
  /** The last reply. */
  batch?: Batch;
  /** Whether a batch has failed, which may have changed jobs too. */
  isUncertain?: boolean;
}

/** `past` is the action's verb, as in "Retried 3 jobs". */
export function useBulkRun(total: number, past: string) {
  const [state, setState] = useState<Progress & { isRunning: boolean; error?: Error }>();
  const isOpen = useRef(true);
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );
  async function start(input: Omit<Input<"bulk">, "limit">, seen: Facts) {
    const { done = 0, skipped = {}, batch, isUncertain } = state ?? {};
    let progress: Progress = { done, skipped, batch, isUncertain };
    // If only its reply was lost, the server replays that, and the count is exact again.
    let hasFailed = state?.error !== undefined;
    try {
      do {
        setState({ ...progress, isRunning: true });
        const { cursor, beganAt } = progress.batch ?? {};
        const reply = await perform("bulk", { ...input, cursor, beganAt, limit: total - progress.done }, seen);
        progress = withBatch(progress, reply, hasFailed && !("isReplay" in reply));
        hasFailed = false;
      } while (progress.batch?.cursor !== undefined && progress.done < total && isOpen.current);
    } catch (cause) {
      const isUntouched = cause instanceof RefusedError && cause.isConflict && progress.done === 0;
      const error = isUntouched
        ? cause
        : new Error(`${failureText(progress, total, past)} ${(cause as Error).message}`);
      setState({ ...progress, isRunning: false, error });
      return isOpen.current ? undefined : report(error.message);
    }
    setState({ ...progress, isRunning: false });
    if (isOpen.current && Object.keys(progress.skipped).length === 0) closeDialog();
    report(withWarnings(doneText(progress, total, past), progress.batch));
  }
  return { ...state, start };
}

function withBatch({ done, skipped, isUncertain }: Progress, batch: Batch, followsFailure: boolean): Progress {
  const sums = { ...skipped };
  for (const [reason, count] of Object.entries(batch.skipped ?? {}) as [keyof Skipped, number][])
    sums[reason] = (sums[reason] ?? 0) + count;
  return { done: done + batch.count, skipped: sums, batch, isUncertain: isUncertain || followsFailure };
}

function doneText({ done, isUncertain }: Progress, total: number, past: string): string {
  return `${past} ${isUncertain && done < total ? "at least " : ""}${countOutOf(done, total)}.`;
}

function failureText(progress: Progress, total: number, past: string): string {
  const unknown = Math.min(BATCH_JOBS, total - progress.done);
  const doubt = `may have been ${past.toLowerCase()} before this error`;
  const rest = progress.done + unknown < total && !progress.isUncertain ? ", and the rest were not" : "";
  if (progress.done === 0) return `Up to ${plural(unknown, "job")} ${doubt}${rest}.`;
  return `${doneText(progress, total, past)} Up to ${number(unknown)} more ${doubt}${rest}.`;
}
