/** How many completed jobs a queue keeps, and the form that changes it. */

import { useState } from "preact/hooks";
import { retentionTexts } from "../../../src/integrations/dashboard/settings.ts";
import { Notice } from "../../component/surfaces.tsx";
import { type Output, perform, useRead } from "../api.ts";
import { changedFields } from "../changed-fields.ts";
import { Action, Field, FormDialog } from "../dialog.tsx";
import { number, plural } from "../format.ts";
import type { Params } from "../route.ts";
import { HistoryKeeps, useHistories } from "./history-notes.tsx";

type Status = Output<"queue">;

const SUGGESTED_COUNT = 1000;

/** The queue's own setting is only a fallback, and the dashboard cannot see the options that precede it. */
export function keptText({ count, age }: Status["retention"]): string {
  if (count === null) return "As the definition, job or worker sets";
  if (count === 0) return "None by default";
  return `${count === "all" ? "All" : `The latest ${number(count)}`}${age ? ` for ${age}` : ""} by default`;
}

export function RetentionForm({ status }: { status: Status }) {
  const { name: queue, retention } = status;
  // Jobs keep completing while the dialog is open.
  const { completed } = (useRead("queue", { queue }).data ?? status).counts;
  const [initial] = useState(
    retention.count === "all" ? "" : (retention.count ?? Math.max(SUGGESTED_COUNT, completed)),
  );
  const [kept, setKept] = useState(Number(initial));
  const [isRemoved, setIsRemoved] = useState(false);
  // With 0, workers delete each job as it completes and leave the stored ones alone.
  const excess = kept > 0 && !isRemoved ? Math.max(0, completed - kept) : 0;
  function run({ count, age }: Params) {
    const wanted = count === undefined ? ("all" as const) : Number(count);
    const entered = { count: isRemoved ? null : wanted, age: age ?? null };
    return perform("keepCompleted", { queue, ...changedFields(retention, entered) }, retentionTexts(retention));
  }
  return (
    <FormDialog
      title="Keep completed jobs"
      danger={excess > 0}
      submit={excess > 0 ? `Save and delete ${plural(excess, "job")}` : "Save"}
      done={
        isRemoved
          ? "The default was removed."
          : "The default was saved. A definition, job or worker that sets removeOnComplete overrides it."
      }
      run={run}
    >
      <p class="full muted">
        Keeping jobs uses memory and lowers peak throughput. Jobs beyond the number are deleted as new ones complete. A
        new age also applies to the jobs that this default already keeps, and running workers delete the older ones.
        With 0, or without a default, stored jobs keep the age that they had. This has no effect where a definition, job
        or worker sets <code>removeOnComplete</code>.
      </p>
      <HistoryKeeps queue={queue} />
      <p class="full muted">Kept now: {keptText(retention).toLowerCase()}.</p>
      <Field
        label="Number of jobs to keep"
        name="count"
        type="number"
        initial={initial}
        placeholder="All"
        disabled={isRemoved}
        onInput={({ currentTarget: { value } }) => setKept(Number(value))}
      />
      <Field
        label="Maximum age"
        name="age"
        initial={retention.age ?? ""}
        placeholder="No limit, or for example 7d"
        disabled={isRemoved}
      />
      {retention.count !== null && (
        <label class="full choice">
          <input type="checkbox" checked={isRemoved} onChange={() => setIsRemoved(!isRemoved)} />
          Remove this default
        </label>
      )}
    </FormDialog>
  );
}

export function KeepAdvice() {
  return (
    <>
      To keep the latest {number(SUGGESTED_COUNT)}, set <code>removeOnComplete: {SUGGESTED_COUNT}</code> on the worker
      or the job.
    </>
  );
}

const keepsNone = ({ counts, retention }: Status) => counts.completed === 0 && !retention.count;

/** For the page of a missing job. The usual reason is that it completed and was deleted. */
export function RetentionHint({ queue }: { queue: string }) {
  const status = useRead("queue", { queue }).data;
  if (status === undefined || keepsNone(status)) return <NotKeptNotice status={status} />;
  return (
    <Notice
      tone="active"
      title="It may have completed without being kept"
      tools={<Action opens={<RetentionForm status={status} />}>Keep completed jobs</Action>}
    >
      This queue keeps only some of its completed jobs. <KeepAdvice />
    </Notice>
  );
}

/** Shown only for a queue that has no completed jobs, and no setting of its own that keeps them. */
export function NotKeptNotice({ status }: { status: Status | undefined }) {
  return status && keepsNone(status) ? <NotKept status={status} /> : null;
}

/** With history, a job is not lost when it leaves memory. */
function NotKept({ status }: { status: Status }) {
  if (useHistories(status.name)?.all.length !== 0) return null;
  return (
    <Notice
      tone="active"
      title="No completed jobs are stored"
      tools={<Action opens={<RetentionForm status={status} />}>Keep completed jobs</Action>}
    >
      Unless its definition or options keep it, a job is deleted with its steps and logs when it completes.{" "}
      <KeepAdvice />
    </Notice>
  );
}
