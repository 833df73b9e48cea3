/** How many completed jobs a queue keeps, and the form that changes it. */

import { useState } from "preact/hooks";
import { Notice } from "../../component/surfaces.tsx";
import { type Output, perform, useRead } from "../api.ts";
import { Action, Field, FormDialog } from "../dialog.tsx";
import { number, plural } from "../format.ts";

type Status = Output<"queue">;

const SUGGESTED_COUNT = 1000;

function limitsOf(retention: Status["retention"]) {
  if (typeof retention === "number") return { count: retention, age: undefined };
  return typeof retention === "object" ? retention : { count: undefined, age: undefined };
}

function retentionText(retention: Status["retention"] = true): string {
  if (retention === true) return "None";
  const { count, age } = limitsOf(retention);
  return (count === undefined ? "All" : `The latest ${number(count)}`) + (age ? ` for ${age}` : "");
}

/** The queue's own setting is only a fallback, and the dashboard cannot see the options that precede it. */
export function keptText(retention: Status["retention"]): string {
  return retention === undefined ? "As the definition, job or worker sets" : `${retentionText(retention)} by default`;
}

export function RetentionForm({ status }: { status: Status }) {
  // Jobs keep completing while the dialog is open.
  const { name, counts, retention } = useRead("queue", { queue: status.name }).data ?? status;
  const [initial] = useState(limitsOf(retention).count ?? Math.max(SUGGESTED_COUNT, counts.completed));
  const [kept, setKept] = useState(initial);
  // With 0, workers delete each job as it completes and leave the stored ones alone.
  const excess = kept > 0 ? Math.max(0, counts.completed - kept) : 0;
  return (
    <FormDialog
      title="Keep completed jobs"
      danger={excess > 0}
      submit={excess > 0 ? `Save and delete ${plural(excess, "job")}` : "Save"}
      done="The default was saved. A definition, job or worker that sets removeOnComplete overrides it."
      run={({ count }) => perform("keepCompleted", { queue: name, count: Number(count) })}
    >
      <p class="full muted">
        Keeping jobs uses memory and lowers peak throughput. The oldest jobs beyond this number are deleted as new ones
        complete. This replaces the current default: {retentionText(retention).toLowerCase()}. It has no effect where a
        definition, job or worker sets <code>removeOnComplete</code>.
      </p>
      <Field
        label="Number of jobs to keep"
        name="count"
        type="number"
        initial={initial}
        required
        onInput={({ currentTarget: { value } }) => setKept(value === "" ? initial : Number(value))}
      />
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

const keepsNone = ({ counts, retention = true }: Status) => counts.completed === 0 && retention === true;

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
  if (status === undefined || !keepsNone(status)) return null;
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
