/** What a job's page shows of history: where its data is from, and each ending of the job or its `jobId`. */

import { useState } from "preact/hooks";
import { Badge, Card, Notice } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Input, type Output, useRead } from "../api.ts";
import { dateTime, ENDINGS } from "../format.ts";
import { Loaded } from "../parts.tsx";
import { href } from "../route.ts";
import { errorColumn, PhoneError } from "./job-columns.tsx";

type Row = Output<"endings">["rows"][number];

export function EndingBadge({ ending }: Pick<Row, "ending">) {
  const [label, tone] = ENDINGS[ending];
  return <Badge tone={tone}>{label}</Badge>;
}

export function PastNotice({ queue, id, job }: { queue: string; id: string; job: Output<"job"> }) {
  const { past, details, isFinal } = job;
  if (past === undefined) return null;
  if (details === undefined)
    return (
      <Notice tone="active" title="This job is not in the queue">
        If it was removed before it finished, that ending is listed below. Otherwise, history has no record of it: that
        may have expired or have been erased.
      </Notice>
    );
  const endedAt = dateTime(details.finishedAt ?? Number.NaN);
  if (past.ending === undefined)
    return (
      <Notice tone="active" title={`From history: it ended on ${endedAt}, and has left memory`}>
        {isFinal
          ? "It has a parent or children, so it can no longer be retried. To repeat its work, add a new job."
          : "Counts and bulk actions leave it out."}
      </Notice>
    );
  const link = (
    <a class="button" href={href("job", { queue, id })}>
      View the job as it is now
    </a>
  );
  return (
    <Notice tone="active" title={`From history: the job as it was on ${endedAt}`} tools={link}>
      This is the record of one ending.{job.isInFlow && " Its parents and children are shown as they are now."}
    </Notice>
  );
}

/** Its errors stay in this card, so a job in memory can be used without the database. */
export function Endings({ queue, id, ending, jobId }: Input<"job"> & { jobId: string | undefined }) {
  const [before, setBefore] = useState<number>();
  const reading = useRead("endings", { queue, id: jobId ?? id, before }, 0);
  const link = (row: Row) => (
    <>
      <a class="link" href={href("job", { queue, id: row.id, ending: String(row.sequence) })}>
        {dateTime(row.finishedAt ?? Number.NaN)}
      </a>{" "}
      {row.sequence === ending && <small>shown here</small>}
      {row.id !== id && (
        <small class="clip">
          Another job: <code>{row.id}</code>
        </small>
      )}
      <PhoneError {...row} />
    </>
  );
  return (
    <Card title={jobId === undefined ? "Endings in history" : "Endings of its jobId in history"}>
      <Loaded of={reading}>
        {({ rows, next }) => (
          <>
            <Table
              rows={rows}
              keyOf={({ sequence }) => sequence}
              empty={<p class="pad muted">History has no ending of this job.</p>}
              columns={[["Ended", link], ["Ending", (row) => <EndingBadge {...row} />], errorColumn(rows)]}
            />
            {(before ?? next) !== undefined && (
              <div class="card-foot row end">
                <button type="button" disabled={before === undefined} onClick={() => setBefore(undefined)}>
                  Newest
                </button>
                <button type="button" disabled={next === undefined} onClick={() => setBefore(next)}>
                  Earlier
                </button>
              </div>
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}
