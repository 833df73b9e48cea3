/** One tenant's jobs in every queue, each with the reason for its state. A tenant is a lane, a tag, or both. */

import { useState } from "preact/hooks";
import { useStore } from "../../component/store.ts";
import { Badge, Card, Empty, Heading, Notice } from "../../component/surfaces.tsx";
import { type Column, Table } from "../../component/table.tsx";
import { type Input, type Output, useRead, viewer } from "../api.ts";
import { Field, submitted } from "../dialog.tsx";
import { number, plural, withLocalTimes } from "../format.ts";
import { FilterTabs, JobLink, Loaded, Pager, StateBadge, Time } from "../parts.tsx";
import { go, href, useView } from "../route.ts";
import { type Group, type Summary, type Tenant, totalOf } from "../tenant-summary.ts";
import { TenantActions } from "./tenant-actions.tsx";
import { TenantResult } from "./tenant-result.tsx";

type List = Input<"tenantJobs">["list"];
type Job = Output<"tenantJobs">["rows"][number];
type Row = Summary["rows"][number];

/** Each read examines many more jobs than it shows. */
const POLL_MS = 10_000;

const GROUPS: Record<Group, string> = { waiting: "Waiting", running: "Running", stuck: "Stuck", finished: "Finished" };

const LISTS: Record<List, [label: string, meaning: string]> = {
  open: ["Open", "Waiting, running or stuck"],
  waiting: [GROUPS.waiting, "For a worker, a time, a message or another job"],
  running: [GROUPS.running, "Held by a worker"],
  stuck: [GROUPS.stuck, "Blocked, waiting for a retry, or dead with a clean-up still owed"],
  finished: [GROUPS.finished, "In memory and in history, newest first in each queue"],
};

function TenantForm({ lane, tag }: Tenant) {
  const { isRedacted, isTextRedacted } = useStore(viewer);
  function onSubmit(event: Event) {
    const values = submitted(event);
    go(href("tenant", { lane: values["lane"]?.trim(), tag: values["tag"]?.trim() }));
  }
  return (
    <form class="card pad fields filters" aria-label="Choose a tenant" onSubmit={onSubmit}>
      <Field label="Lane" name="lane" initial={lane} />
      {!isRedacted && !isTextRedacted && <Field label="Tag" name="tag" initial={tag} />}
      <div class="row">
        <button type="submit" class="primary">
          Show
        </button>
      </div>
    </form>
  );
}

function QueueName({ queue, error, isPaused, isLanePaused, tenant }: Row & { tenant: Tenant }) {
  return (
    <div class="row">
      <a class="clip" href={href("jobs", { queue, state: "all", ...tenant })}>
        <strong>{queue}</strong>
      </a>
      {isLanePaused && <Badge tone="warn">Lane paused</Badge>}
      {isPaused && <Badge tone="warn">Queue paused</Badge>}
      {error !== undefined && <span class="toned bad">Cannot be read: {error}</span>}
    </div>
  );
}

function Queues({ tenant, summary }: { tenant: Tenant; summary: Summary }) {
  const { rows, queues, uncountedQueues } = summary;
  const counts = (Object.keys(GROUPS) as Group[]).map(
    (group): Column<Row> => [
      GROUPS[group],
      (row) => (
        <span class={group === "stuck" && row.counts.stuck > 0 ? "toned bad" : ""}>
          {number(row.counts[group]) + (row.isPartial ? "+" : "")}
        </span>
      ),
      "number",
    ],
  );
  return (
    <Card title="Jobs in memory" tools={<small>{plural(queues.length - uncountedQueues, "queue")} searched</small>}>
      <Table
        rows={rows}
        keyOf={({ queue }) => queue}
        empty={<Empty title="No jobs in memory">Check the spelling, or look for its history under Finished.</Empty>}
        columns={[["Queue", (row) => <QueueName {...row} tenant={tenant} />, "lines"], ...counts]}
      />
      {rows.some(({ isPartial }) => isPartial) && (
        <p class="card-foot muted">A count with + covers only some of its queue's jobs. The lists below reach all.</p>
      )}
      {uncountedQueues > 0 && (
        <p class="card-foot muted">
          These counts leave out {plural(uncountedQueues, "more queue")}, which the lists and actions include.
        </p>
      )}
    </Card>
  );
}

/** The reason of an unfinished job quotes its error, except that of a step that is only retrying. */
function Reason({ reason, activity, error, state, retryingStep, blocked, isOwed }: Job) {
  const text = reason ? withLocalTimes(reason) : activity;
  const showsError = error && (state === "dead" || (retryingStep && !blocked));
  if (!(text || showsError || isOwed)) return <span class="muted">–</span>;
  return (
    <div>
      {text && <div class={reason ? "" : "activity"}>{text}</div>}
      {showsError && <div class="toned bad">{error}</div>}
      {isOwed && <small>An undo or a shield has added this job.</small>}
    </div>
  );
}

function State(job: Job) {
  return (
    <span class="row">
      <StateBadge {...job} />
      {job.isCancelled && <Badge>Cancelled</Badge>}
      {job.isFromHistory && <small>In history</small>}
    </span>
  );
}

function Jobs({ tenant, list, cursor }: { tenant: Tenant; list: List; cursor: string | undefined }) {
  const isFinished = list === "finished";
  // The dashboard does not poll the database.
  const reading = useRead("tenantJobs", { ...tenant, list, cursor }, isFinished ? 0 : POLL_MS);
  const [label, meaning] = LISTS[list];
  return (
    <Card title={`${label} jobs`} tools={<small>{meaning}</small>}>
      <Loaded of={reading}>
        {({ rows, unread, cursor: next }) => (
          <>
            {unread.length > 0 && (
              <div role="alert">
                <Notice
                  tone="warn"
                  title={`This list leaves out ${plural(unread.length, "queue")} that cannot be read`}
                >
                  {unread[0]}
                </Notice>
              </div>
            )}
            <Table
              stacks
              rows={rows}
              keyOf={({ id, queue }) => id + queue}
              empty={
                next === undefined ? (
                  <Empty title={`No ${cursor === undefined ? "" : "more "}${label.toLowerCase()} jobs`} />
                ) : (
                  <Empty title="No jobs on this page">Go to the next page to keep searching.</Empty>
                )
              }
              columns={[
                ["Job", (job) => <JobLink {...job} activity={undefined} />],
                ["Queue", ({ queue }) => <span class="clip">{queue}</span>],
                ["State", (job) => <State {...job} />],
                ["Reason", (job) => <Reason {...job} />, "wrap whole"],
                isFinished
                  ? ["Ended", (job) => <Time at={job.finishedAt} />, "number"]
                  : ["Added", (job) => <Time at={job.createdAt} />, "number"],
              ]}
            />
            <Pager next={next} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function ChosenTenant({ tenant }: { tenant: Tenant }) {
  const { params } = useView();
  const lists = Object.keys(LISTS) as List[];
  const list = lists.find((each) => each === params["list"]) ?? "open";
  const reading = useRead("tenant", tenant, POLL_MS);
  const [result, setResult] = useState<Output<"eraseTenant">>();
  const { data } = reading;
  // History has finished jobs that no count includes.
  const tabOf = (each: List) =>
    data === undefined || each === "finished" ? LISTS[each][0] : `${LISTS[each][0]} (${totalOf(data, each)})`;
  const actions = data && <TenantActions tenant={tenant} summary={data} onResult={setResult} />;
  return (
    <>
      <Heading title="Tenant" tools={actions} />
      <TenantForm {...tenant} />
      <Loaded of={reading}>
        {(summary) => (
          <>
            {result && <TenantResult tenant={tenant} summary={summary} erased={result} onResult={setResult} />}
            <Queues tenant={tenant} summary={summary} />
            <FilterTabs
              name="list"
              label="Jobs"
              current={list}
              choices={Object.fromEntries(lists.map((each) => [each, tabOf(each)]))}
            />
            <Jobs tenant={tenant} list={list} cursor={params["cursor"]} />
          </>
        )}
      </Loaded>
    </>
  );
}

export function TenantPage() {
  const { lane, tag } = useView().params;
  const tenant = { ...(lane && { lane }), ...(tag && { tag }) };
  if ((lane ?? tag) !== undefined) return <ChosenTenant key={JSON.stringify(tenant)} tenant={tenant} />;
  return (
    <>
      <Heading title="Tenant" />
      <TenantForm />
      <Empty title="Choose a tenant">
        Enter a lane or a tag to see its jobs in every queue. With both, a job must match both.
      </Empty>
    </>
  );
}
