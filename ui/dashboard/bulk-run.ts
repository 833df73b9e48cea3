/** Sends the counted jobs batch by batch, and says how far it got. After a failure it can go on with the same batch. */

import { useEffect, useRef, useState } from "preact/hooks";
import { type Output, RefusedError } from "./api.ts";
import type { Batch } from "./bulk-batches.ts";
import { addSkipped, type Skipped } from "./bulk-count.ts";
import { closeDialog, useReport, withWarnings } from "./dialog.tsx";
import { countOutOf, number, plural } from "./format.ts";

interface Progress {
  /** The batches that have got a reply, and their jobs. */
  batches: number;
  sent: number;
  /** The jobs that replies have confirmed. */
  done: number;
  skipped: Skipped;
  /** The last reply. */
  reply?: Output<"bulk">;
  /** Whether a batch has failed, which may have changed jobs too. */
  isUncertain?: boolean;
}

const NONE: Progress = { batches: 0, sent: 0, done: 0, skipped: {} };

/** `past` is the action's verb, as in "Retried 3 jobs". */
export function useBulkRun(total: number, past: string) {
  const [state, setState] = useState<Progress & { isRunning: boolean; error?: Error }>();
  const isOpen = useRef(true);
  const report = useReport();
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );
  async function start(batches: readonly Batch[]) {
    const { error: earlier, ...before } = state ?? { ...NONE, error: undefined };
    let progress: Progress = before;
    // If only its reply was lost, the server replays that, and the count is exact again.
    let hasFailed = earlier !== undefined;
    for (const { size, send } of batches.slice(progress.batches)) {
      if (!isOpen.current) break;
      setState({ ...progress, isRunning: true });
      try {
        const reply = await send();
        progress = withReply(progress, reply, size, hasFailed && !("isReplay" in reply));
        hasFailed = false;
      } catch (cause) {
        const isUntouched = cause instanceof RefusedError && cause.isConflict && progress.batches === 0;
        const error = isUntouched
          ? cause
          : new Error(`${failureText(progress, size, total, past)} ${(cause as Error).message}`);
        setState({ ...progress, isRunning: false, error });
        return isOpen.current ? undefined : report(error.message);
      }
    }
    setState({ ...progress, isRunning: false });
    if (isOpen.current && Object.keys(progress.skipped).length === 0) closeDialog();
    report(withWarnings(doneText(progress, total, past), progress.reply));
  }
  return { ...state, start };
}

function withReply(progress: Progress, reply: Output<"bulk">, size: number, followsFailure: boolean): Progress {
  const warnings = [...new Set([...(progress.reply?.warnings ?? []), ...(reply.warnings ?? [])])];
  return {
    batches: progress.batches + 1,
    sent: progress.sent + size,
    done: progress.done + reply.count,
    skipped: addSkipped({ ...progress.skipped }, reply.skipped),
    reply: { ...reply, warnings },
    isUncertain: progress.isUncertain || followsFailure,
  };
}

function doneText({ done, isUncertain }: Progress, total: number, past: string): string {
  return `${past} ${isUncertain && done < total ? "at least " : ""}${countOutOf(done, total)}.`;
}

function failureText(progress: Progress, unknown: number, total: number, past: string): string {
  const doubt = `may have been ${past.toLowerCase()} before this error`;
  const rest = progress.sent + unknown < total && !progress.isUncertain ? ", and the rest were not" : "";
  if (progress.done === 0) return `Up to ${plural(unknown, "job")} ${doubt}${rest}.`;
  return `${doneText(progress, total, past)} Up to ${number(unknown)} more ${doubt}${rest}.`;
}
