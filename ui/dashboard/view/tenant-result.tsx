/** What a tenant's erasure has left, given up or could not check. */

import type { LeftReason } from "../../../src/features/across/erasure-report.ts";
import { Card, Notice } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import type { Output } from "../api.ts";
import { Action } from "../dialog.tsx";
import { number, plural } from "../format.ts";
import { href } from "../route.ts";
import { EraseDialog, type TenantProps } from "./tenant-actions.tsx";

type Erased = Output<"eraseTenant">;

const LEFT: Record<LeftReason, string> = {
  running: "It was cancelled, and its handler has yet to stop.",
  undoing: "It was cancelled, and a worker has yet to run its clean-up.",
  owed: "An undo or a shield has added it, and it has yet to finish.",
  paused: "Its clean-up cannot run, because its lane or queue is paused. Resume that.",
  undo_failed: "It is a clean-up that has failed, so a refund may still be owed. Retry it from its page.",
  busy: "It changed while it was being removed.",
};

const GIVEN_UP = "Its clean-up had not succeeded. Check whether you still owe something, such as a refund.";
const NOT_RUN = "It had not ended, so the steps in its shields may not have run.";

const DEFINITIONS = "Give the dashboard their definitions and codecs, with --definitions or the option queues.";

interface ListProps {
  title: string;
  total: number;
  jobs: readonly { id: string; queueName: string; text: string }[];
  /** Whether the jobs still have pages. */
  isStored?: boolean;
}

function JobList({ title, total, jobs, isStored }: ListProps) {
  if (total === 0) return null;
  const idOf = ({ id, queueName: queue }: ListProps["jobs"][number]) =>
    isStored ? (
      <a class="link" href={href("job", { queue, id })}>
        <code>{id}</code>
      </a>
    ) : (
      <code>{id}</code>
    );
  return (
    <Card title={`${title}: ${plural(total, "job")}`}>
      <Table
        stacks
        rows={jobs}
        keyOf={({ id, queueName }) => id + queueName}
        columns={[
          ["Job", idOf],
          ["Queue", ({ queueName }) => <span class="clip">{queueName}</span>],
          ["Reason", ({ text }) => text, "wrap whole"],
        ]}
      />
      {total > jobs.length && <p class="card-foot muted">This list leaves out {number(total - jobs.length)}.</p>}
    </Card>
  );
}

export function TenantResult({ erased, ...props }: TenantProps & { erased: Erased }) {
  const { done, incomplete, left, leftCount, unchecked, givenUp, notRun, forcedCount } = erased;
  const force = leftCount > 0 && (
    <Action class="danger" opens={<EraseDialog {...props} force />}>
      Erase with force
    </Action>
  );
  const isArriving = leftCount === 0 && unchecked.length === 0;
  const advice = isArriving
    ? "New jobs keep arriving. Stop the tenant's producers, and erase it again."
    : "Resolve what is listed below, and erase it again. Until then, its history may remain too.";
  return (
    <>
      <Notice tone={incomplete || forcedCount > 0 ? "warn" : "good"} title={done} tools={force}>
        {incomplete ? advice : props.summary.isRestricted && "This covers only the queues that this dashboard shows."}
      </Notice>
      {unchecked.length > 0 && (
        <Notice tone="warn" title={`Could not check some jobs of ${unchecked.join(", ")}`}>
          Only their data says whose they are. {DEFINITIONS}
        </Notice>
      )}
      <JobList isStored title="Left" total={leftCount} jobs={left.map((job) => ({ ...job, text: LEFT[job.reason] }))} />
      <JobList
        title="Removed by force"
        total={forcedCount}
        jobs={[
          ...givenUp.map((job) => ({ ...job, text: GIVEN_UP })),
          ...notRun.map((job) => ({ ...job, text: NOT_RUN })),
        ]}
      />
    </>
  );
}
