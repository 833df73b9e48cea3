/** Job schedulers and their next runs. */

import { useStore } from "../../component/store.ts";
import { Badge, Card, Empty } from "../../component/surfaces.tsx";
import { type Column, Table } from "../../component/table.tsx";
import { type Input, type Output, perform, useRead, viewer } from "../api.ts";
import { Action, FormDialog, PauseAction, Subject } from "../dialog.tsx";
import { dateTime, exactDuration, number } from "../format.ts";
import { Loaded, Pager, QueueLink, StateBadge, Time } from "../parts.tsx";
import { href, useView } from "../route.ts";
import { SearchBox } from "../search-box.tsx";
import { useHistories } from "./history-notes.tsx";

function Actions({ problem, queue, id, isPaused, overdueAt, next, seen }: Output<"schedulers">["rows"][number]) {
  const nextAt = overdueAt ?? next[0];
  const run = (change: Input<"changeScheduler">["change"]) => () =>
    perform("changeScheduler", { queue, id, change }, seen);
  return (
    <div class="row end wrap">
      {problem === undefined && (
        <>
          <Action run={run("run")} done="A job was added.">
            Run now
          </Action>
          <PauseAction subject="scheduler" isPaused={isPaused} run={(change) => run(change)()} />
        </>
      )}
      {!isPaused && nextAt !== undefined && (
        <Action
          opens={
            <FormDialog title="Skip 1 run?" submit="Skip run" done="The next run was skipped." run={run("skip")}>
              The run of {id} that is due {dateTime(nextAt)} will not happen.
            </FormDialog>
          }
        >
          Skip
        </Action>
      )}
      <Action
        class="danger"
        opens={
          <FormDialog
            danger
            title="Remove 1 scheduler?"
            submit="Remove scheduler"
            done="The scheduler was removed."
            run={run("remove")}
          >
            {id} stops adding jobs until your application creates it again.
          </FormDialog>
        }
      >
        Remove
      </Action>
    </div>
  );
}

function Schedule({ pattern, every, tz, localTime }: Output<"schedulers">["rows"][number]) {
  return (
    <>
      <code class="rule">
        {pattern ?? (every && `every ${typeof every === "number" ? exactDuration(every) : every}`)}
      </code>
      {localTime && (
        <div>
          <small class="lines">{localTime}</small>
        </div>
      )}
      <small class="clip">{tz}</small>
    </>
  );
}

function NextRuns({ overdueAt, next }: Output<"schedulers">["rows"][number]) {
  const nextAt = overdueAt ?? next[0];
  if (nextAt === undefined) return <Badge>Ended</Badge>;
  return (
    <>
      <strong class={overdueAt === undefined ? "" : "toned warn"}>
        {overdueAt !== undefined && "Overdue: was due "}
        <Time at={nextAt} />
      </strong>
      {next.map((at) => (
        <div key={at}>
          <small>{dateTime(at)}</small>
        </div>
      ))}
    </>
  );
}

function Upcoming(row: Output<"schedulers">["rows"][number]) {
  const { problem, isPaused } = row;
  if (problem === undefined) return isPaused ? <Badge tone="pending">Paused</Badge> : <NextRuns {...row} />;
  return (
    <>
      <Badge tone="bad">Unreadable</Badge>
      <div>
        <small class="lines">{problem}</small>
      </div>
    </>
  );
}

function LastRun({ hasHistory, ...row }: Output<"schedulers">["rows"][number] & { hasHistory: boolean }) {
  const { queue, id, lastJobId, lastAt, lastJob, skippedAt, skipReason } = row;
  const detail = lastJob?.state === "completed" ? undefined : (lastJob?.error ?? lastJob?.activity);
  return (
    <>
      {lastJobId && (
        <div>
          <a class="link" href={href("job", { queue, id: lastJobId })}>
            {lastAt ? <Time at={lastAt} /> : "Manual"}
          </a>{" "}
          {lastJob ? (
            <StateBadge {...lastJob} />
          ) : (
            <small>{hasHistory ? "no longer in memory" : "no longer stored"}</small>
          )}
        </div>
      )}
      {hasHistory && (
        <div>
          <a class="link" href={href("history", { queue, scheduler: id })} aria-label={`Past runs of ${id}`}>
            Past runs
          </a>
        </div>
      )}
      {detail && (
        <div>
          <small>{detail}</small>
        </div>
      )}
      {skipReason && (
        <small class="toned warn">
          No job for the run due <Time at={skippedAt} />: {skipReason}
        </small>
      )}
    </>
  );
}

/** The page of one queue has named it already. */
const actionsColumn = (queue: string | undefined): Column<Output<"schedulers">["rows"][number]> => [
  "Actions",
  (row) => (
    <Subject name={`Scheduler ${row.id}${queue ? "" : ` · Queue ${row.queue}`}`}>
      <Actions {...row} />
    </Subject>
  ),
  "number",
];

export function Schedulers({ queue }: { queue?: string }) {
  const { isReadOnly } = useStore(viewer);
  const { search, cursor: start } = useView().params;
  const recorded = useHistories(queue)?.shown ?? [];
  return (
    <Card title="Recurring jobs" tools={<SearchBox name="search" label="Scheduler ID or job name" />}>
      <Loaded of={useRead("schedulers", { queue, search, cursor: start }, 10_000)}>
        {({ rows, cursor }) => (
          <>
            <Table
              stacks
              rows={rows}
              keyOf={(row) => row.queue + row.id}
              empty={
                search ? (
                  <Empty title={cursor ? "No matches on this page" : "No matching schedulers"} />
                ) : (
                  <Empty title="No schedulers">Create one with queue.upsertJobScheduler().</Empty>
                )
              }
              columns={[
                [
                  queue ? "Scheduler" : "Scheduler and queue",
                  (row) => (
                    <>
                      <strong>{row.id}</strong>
                      <small class="clip">{row.name}</small>
                      {!queue && <QueueLink queue={row.queue} view="schedulers" />}
                    </>
                  ),
                  "wrap",
                ],
                ["Schedule", (row) => <Schedule {...row} />],
                ["Next runs, in your time zone", (row) => <Upcoming {...row} />],
                ["Last run", (row) => <LastRun {...row} hasHistory={recorded.includes(row.queue)} />, "wrap whole"],
                [
                  "Runs",
                  ({ fired, skipped }) => (
                    <>
                      {number(fired)}
                      {skipped > 0 && <small class="clip">{number(skipped)} skipped</small>}
                    </>
                  ),
                  "number",
                ],
                !isReadOnly && actionsColumn(queue),
              ]}
            />
            <Pager next={cursor} />
          </>
        )}
      </Loaded>
    </Card>
  );
}
