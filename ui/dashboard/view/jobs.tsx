/** A queue's jobs by state, with search, selection and bulk actions. */

import { useLayoutEffect, useState } from "preact/hooks";
import { useStore } from "../../component/store.ts";
import { Card, Empty } from "../../component/surfaces.tsx";
import { type Column, Table } from "../../component/table.tsx";
import { type Input, type Output, revision, viewer } from "../api.ts";
import { BulkTools } from "../bulk-tools.tsx";
import { duration, number, optionalDuration, SHOWN_STATES, type ShownState } from "../format.ts";
import { JobLink, Loaded, Pager, Stat, StateBadge, Time } from "../parts.tsx";
import { hrefWith, useView } from "../route.ts";
import { JobWithId } from "../search-box.tsx";
import { restMsAfter, useSearch } from "../use-search.ts";
import { errorColumn, laneColumn, PhoneError } from "./job-columns.tsx";
import { filterOf, JobSearch } from "./job-search.tsx";
import { NotKeptNotice } from "./retention.tsx";
import { StepCounts } from "./step-counts.tsx";
import { ANY_WAIT, WaitTabs } from "./wait-tabs.tsx";

type Job = Output<"jobs">["jobs"][number];
type Filter = Input<"jobs">;

/** A list that is refreshed less often than this says so. */
const UNNOTICED_REST_MS = 10_000;

const TIMES: Record<ShownState, [string, keyof Job & `${string}At`]> = {
  pending: ["Added", "createdAt"],
  active: ["Started", "startedAt"],
  scheduled: ["Due", "dueAt"],
  retrying: ["Next attempt", "dueAt"],
  awaiting_children: ["Added", "createdAt"],
  dead: ["Failed", "finishedAt"],
  completed: ["Finished", "finishedAt"],
};

const MEANINGS: Record<ShownState, string> = {
  pending: "Pending jobs are ready to run and wait for a worker.",
  active: "Active jobs are running in a worker.",
  scheduled: "Scheduled jobs wait for a delay, a retry, a message, a permit or another job.",
  retrying: "Retrying jobs have failed an attempt, or that of a step, and wait for the next one.",
  awaiting_children: "A flow's parents wait here until their children finish.",
  dead: "Dead jobs have failed and will not be retried automatically.",
  completed: "Jobs that succeed are listed here if they are kept.",
};

/** Only a delayed job has to wait until its due time. */
function Due({ dueAt, waitKind, blocked }: Job) {
  if (blocked?.stopped !== undefined) return <small class="clip">retries have stopped</small>;
  return (
    <>
      {dueAt !== undefined && waitKind !== "delay" && (
        <small class="clip">{blocked ? "next retry" : "at the latest"}</small>
      )}
      <Time at={dueAt} />
    </>
  );
}

function columnsOf({ queue, state }: Filter, jobs: readonly Job[]): (Column<Job> | false)[] {
  const [timeLabel, timeField] = TIMES[state ?? "pending"];
  return [
    [
      "Job",
      (job) => (
        <>
          <JobLink {...job} queue={queue} />
          <PhoneError {...job} />
        </>
      ),
    ],
    state === undefined && ["State", (job) => <StateBadge {...job} />],
    errorColumn(jobs),
    laneColumn(jobs),
    jobs.some((job) => job.priority) && ["Priority", (job) => job.priority, "number desktop"],
    ["Attempts", (job) => job.stepAttempts ?? job.attempt, "number desktop"],
    jobs.some((job) => job.attempts !== (job.stepAttempts ?? job.attempt)) && [
      <span key="runs" title="A job also runs when it resumes after a wait or a crash, which uses no attempt.">
        Runs
      </span>,
      (job) => job.attempts,
      "number desktop",
    ],
    jobs.some((job) => job.durationMs !== undefined) && [
      "Run time",
      (job) => optionalDuration(job.durationMs),
      "number desktop",
    ],
    [
      timeLabel,
      (job) => {
        if (state === "retrying")
          return job.state === "pending" ? "Due" : <Time at={job.retryingStep?.dueAt ?? job.dueAt} />;
        return timeField === "dueAt" ? <Due {...job} /> : <Time at={job[timeField]} />;
      },
      state === undefined ? "number desktop" : "number",
    ],
  ];
}

/** Says that a search is going on, or that it is too long to repeat every few seconds. */
function SearchNote({ page, isPart }: { page: Output<"jobs">; isPart?: boolean }) {
  const restMs = restMsAfter(page);
  if (!isPart && restMs <= UNNOTICED_REST_MS) return null;
  return (
    <p class="card-foot muted" role="status">
      {isPart
        ? `Searched ${number(page.scanned)} jobs…`
        : `This long search is repeated every ${duration(restMs)}. Press Search to repeat it now.`}
    </p>
  );
}

/** While jobs are selected the rows stay fixed, so that nothing moves under the pointer. */
function useSelection(latest: readonly Job[]) {
  const [{ ids, frozen }, setSelection] = useState({ ids: [] as string[], frozen: latest });
  const jobs = ids.length > 0 ? frozen : latest;
  const select = (next: string[]) => setSelection({ ids: next, frozen: jobs });
  const version = useStore(revision);
  useLayoutEffect(() => select([]), [version]);
  const isAll = ids.length === jobs.length;
  const column: Column<Job> = [
    <label key="all">
      <span class="offscreen">Select this page</span>
      <input type="checkbox" checked={isAll} onChange={() => select(isAll ? [] : jobs.map(({ id }) => id))} />
    </label>,
    ({ id }) => (
      <input
        type="checkbox"
        aria-label={`Select ${id}`}
        checked={ids.includes(id)}
        onChange={() => select(ids.includes(id) ? ids.filter((other) => other !== id) : [...ids, id])}
      />
    ),
  ];
  return { jobs, ids: ids.length > 0 ? ids : undefined, column };
}

function JobList({ filter, cursor, isFiltered }: { filter: Filter; cursor?: string; isFiltered: boolean }) {
  const reading = useSearch({ ...filter, cursor });
  const { jobs, ids, column } = useSelection(reading.data?.jobs ?? []);
  const { state } = filter;
  const canChange = !useStore(viewer).isReadOnly && jobs.length > 0;
  const selected = ids && jobs.filter(({ id }) => ids.includes(id));
  const tools = canChange && <BulkTools filter={filter} selected={selected} isFiltered={isFiltered} />;
  // The search form looks for a custom ID only in memory, and only if no field was chosen.
  const mayBeId = filter.id ?? filter.payload ?? filter.tag ?? filter.name ?? filter.error ?? filter.lane;
  const empty = isFiltered ? (
    <Empty title="No matching jobs">
      Examined {number(reading.data?.scanned ?? 0)}.{" "}
      {reading.data?.cursor ? "Go to the next page to keep searching." : "Try another state or fewer filters."}
      {mayBeId && (
        <span class="row links">
          <JobWithId queue={filter.queue} id={mayBeId} />
        </span>
      )}
    </Empty>
  ) : (
    <Empty title={state ? "No jobs in this state" : "No jobs"}>{state && MEANINGS[state]}</Empty>
  );
  const hasWorkflows = !["dead", "completed", "retrying"].includes(state ?? "") && jobs.some((job) => job.isWorkflow);
  const list = (
    <Card title={state ? SHOWN_STATES[state] : "All states"} tools={tools}>
      <Loaded of={reading}>
        {(page) => (
          <>
            <Table
              rows={jobs}
              keyOf={({ id }) => id}
              empty={!reading.isPart && empty}
              columns={[canChange && column, ...columnsOf(filter, jobs)]}
            />
            <SearchNote page={page} isPart={reading.isPart} />
            {!reading.isPart && <Pager next={page.cursor} />}
          </>
        )}
      </Loaded>
    </Card>
  );
  return (
    <>
      {hasWorkflows && !isFiltered && <StepCounts queue={filter.queue} />}
      {list}
    </>
  );
}

export function Jobs({ queue, status }: { queue: string; status: Output<"queue"> }) {
  const { counts } = status;
  const { params } = useView();
  const states = Object.keys(SHOWN_STATES) as ShownState[];
  const [firstBusy] = useState(states.find((one) => counts[one] > 0) ?? "pending");
  const state = states.find((one) => one === (params["state"] ?? firstBusy));
  // Puts the default state into the URL, so that a copied link shows the same list.
  useLayoutEffect(() => {
    if (params["state"] === undefined) history.replaceState(null, "", hrefWith({ state, cursor: params["cursor"] }));
  }, [params]);
  const search = filterOf(params);
  const filter = { ...search, queue, state };
  return (
    <>
      <nav class="stats" aria-label="Job states">
        {states.map((one) => (
          <Stat
            key={one}
            label={SHOWN_STATES[one]}
            tone={one}
            value={number(counts[one])}
            link={hrefWith({ ...ANY_WAIT, state: one })}
            isCurrent={one === state}
          />
        ))}
      </nav>
      {state === "completed" && <NotKeptNotice status={status} />}
      {state === "scheduled" && <WaitTabs queue={queue} />}
      <JobSearch queue={queue} params={params} />
      <JobList
        key={JSON.stringify([filter, params["cursor"]])}
        filter={filter}
        cursor={params["cursor"]}
        isFiltered={Object.values(search).some((value) => value !== undefined)}
      />
    </>
  );
}
