/** Job schedulers and their next runs. */

import { Badge, Card, Empty } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Input, type Output, perform, useRead, viewer } from "../api.ts";
import { Action, FormDialog, PauseAction } from "../dialog.tsx";
import { dateTime, exactDuration, number } from "../format.ts";
import { Loaded, Pager, QueueLink, StateBadge, Time } from "../parts.tsx";
import { href, useView } from "../route.ts";

function Actions({ queue, id, isPaused, next: [nextAt], seen }: Output<"schedulers">["rows"][number]) {
  const run = (change: Input<"changeScheduler">["change"]) => () =>
    perform("changeScheduler", { queue, id, change }, seen);
  return (
    <div class="row end wrap">
      <Action run={run("run")} done="A job was added.">
        Run now
      </Action>
      <PauseAction subject="scheduler" isPaused={isPaused} run={(change) => run(change)()} />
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

function NextRuns({ next }: { next: number[] }) {
  if (next.length === 0) return <Badge>Ended</Badge>;
  return (
    <>
      <strong>
        <Time at={next[0]} />
      </strong>
      {next.map((at) => (
        <small key={at} class="clip">
          {dateTime(at)}
        </small>
      ))}
    </>
  );
}

function LastRun({ queue, lastJobId, lastAt, lastJob, skippedAt, skipReason }: Output<"schedulers">["rows"][number]) {
  const detail = lastJob?.state === "completed" ? undefined : (lastJob?.error ?? lastJob?.activity);
  return (
    <>
      {lastJobId && (
        <div>
          <a class="link" href={href("job", { queue, id: lastJobId })}>
            {lastAt ? <Time at={lastAt} /> : "Manual"}
          </a>{" "}
          {lastJob ? <StateBadge {...lastJob} /> : <small>no longer stored</small>}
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

export function Schedulers({ queue }: { queue?: string }) {
  return (
    <Loaded of={useRead("schedulers", { queue, cursor: useView().params["cursor"] }, 10_000)}>
      {({ rows, cursor, isTruncated }) => (
        <Card
          title="Recurring jobs"
          tools={
            !queue && isTruncated && <small>This list is incomplete. Open a queue to see all of its schedulers.</small>
          }
        >
          <Table
            stacks
            rows={rows}
            keyOf={(row) => row.queue + row.id}
            empty={<Empty title="No schedulers">Create one with queue.upsertJobScheduler().</Empty>}
            columns={[
              [
                "Scheduler",
                ({ id, name }) => (
                  <>
                    <strong class="clip">{id}</strong>
                    <small class="clip">{name}</small>
                  </>
                ),
              ],
              !queue && ["Queue", (row) => <QueueLink queue={row.queue} view="schedulers" />],
              [
                "Schedule",
                ({ pattern, every, tz }) => (
                  <>
                    <code>{pattern ?? `every ${typeof every === "string" ? every : exactDuration(every ?? 0)}`}</code>
                    <small class="clip">{tz}</small>
                  </>
                ),
              ],
              [
                "Next runs, in your time zone",
                ({ next, isPaused }) => (isPaused ? <Badge tone="pending">Paused</Badge> : <NextRuns next={next} />),
              ],
              ["Last run", (row) => <LastRun {...row} />, "wrap whole"],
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
              !viewer.value.isReadOnly && ["Actions", (row) => <Actions {...row} />, "number"],
            ]}
          />
          {queue && <Pager next={cursor} />}
        </Card>
      )}
    </Loaded>
  );
}
