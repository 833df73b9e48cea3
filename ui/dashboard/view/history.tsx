/** The search of a queue's history. It offers no bulk actions, because those see only memory. */

import { useStore } from "../../component/store.ts";
import { Badge, Card, Empty, Notice } from "../../component/surfaces.tsx";
import { type Column, Table } from "../../component/table.tsx";
import { type Output, reload, useRead, viewer } from "../api.ts";
import { Field, submitted } from "../dialog.tsx";
import { dateTime, localMinute, STATES } from "../format.ts";
import { FilterTabs, JobLink, Loaded, Pager, StateBadge } from "../parts.tsx";
import { go, href, hrefWith, type Params, useView } from "../route.ts";
import { JobWithId } from "../search-box.tsx";
import { errorColumn, laneColumn, PhoneError } from "./job-columns.tsx";
import { filterOf, periodOf } from "./job-search.tsx";

type Page = Output<"history">;

const FIELDS = { lane: "Lane (tenant)", tag: "Tag", name: "Name", scheduler: "Scheduler", id: "ID or jobId" };
const TIMES = { since: "Ended from", until: "Ended until" };

function SearchForm({ queue, params }: { queue: string; params: Params }) {
  const { isRedacted, isTextRedacted } = useStore(viewer);
  const fields = Object.entries(FIELDS).filter(([name]) => name !== "tag" || !(isRedacted || isTextRedacted));
  function onSubmit(event: Event) {
    const values = submitted(event);
    const texts = Object.fromEntries(fields.map(([name]) => [name, values[name]?.trim()]));
    const link = href("history", { queue, state: params["state"], ...texts, ...periodOf(values) });
    // The list is not polled, so the same search again refreshes it.
    if (link === location.hash) reload();
    else go(link);
  }
  return (
    <form class="card pad fields filters" aria-label="Search history" onSubmit={onSubmit}>
      {fields.map(([name, label]) => (
        <Field key={name} label={label} name={name} initial={params[name]} />
      ))}
      {Object.entries(TIMES).map(([name, label]) => (
        <Field key={name} label={label} name={name} type="datetime-local" initial={localMinute(Number(params[name]))} />
      ))}
      <div class="row">
        <button type="submit" class="primary">
          Search
        </button>
        <a class="button" href={href("history", { queue })}>
          Clear
        </a>
      </div>
    </form>
  );
}

/** A gap matters to every search that reaches back before its end. */
function Incomplete({ isRecording, gap, since = 0 }: Page & { since?: number }) {
  if (!isRecording)
    return (
      <Notice tone="warn" title="History is turned off">
        Jobs that end now are not recorded.
      </Notice>
    );
  if (gap === undefined || gap.at < since) return null;
  return (
    <Notice tone="warn" title={`History has a gap before ${dateTime(gap.at)}`}>
      {gap.reason}
    </Notice>
  );
}

function columnsOf(queue: string, jobs: Page["jobs"]): (Column<Page["jobs"][number]> | false)[] {
  return [
    [
      "Job",
      (job) => (
        <>
          <JobLink {...job} queue={queue} activity={undefined} />
          <PhoneError {...job} />
        </>
      ),
    ],
    [
      "Ended",
      (job) => (
        <>
          {job.isCancelled ? <Badge tone="awaiting_children">Cancelled</Badge> : <StateBadge state={job.state} />}
          <div>
            <small class="date">{dateTime(job.finishedAt ?? Number.NaN)}</small>
          </div>
        </>
      ),
    ],
    errorColumn(jobs),
    laneColumn(jobs),
    jobs.some((job) => job.tags) && [
      "Tags",
      ({ tags }) =>
        tags?.map((tag) => (
          <a key={tag} class="clip" href={hrefWith({ tag })}>
            {tag}
          </a>
        )),
      "desktop",
    ],
  ];
}

export function History({ queue }: { queue: string }) {
  const { params } = useView();
  const { scheduler, cursor } = params;
  const { id, name, lane, tag, since, until } = filterOf(params);
  const state = (["completed", "dead"] as const).find((one) => one === params["state"]);
  const reading = useRead("history", { queue, state, id, name, lane, tag, scheduler, since, until, cursor }, 0);
  const choices = { "": "All", completed: STATES.completed, dead: STATES.dead };
  const empty = reading.data?.cursor ? (
    <Empty title="No matches on this page">Go to the next page to keep searching.</Empty>
  ) : (
    <Empty title="No matching jobs in history">
      This list has only jobs that have finished.
      <span class="row links">
        <a class="link" href={href("jobs", { queue, state: "all", lane, tag, name })}>
          Search the jobs in memory
        </a>
        {id && <JobWithId queue={queue} id={id} />}
      </span>
    </Empty>
  );
  return (
    <>
      <SearchForm key={JSON.stringify(params)} queue={queue} params={params} />
      <FilterTabs name="state" label="Outcome" current={state ?? ""} choices={choices} />
      <Loaded of={reading} label="Searching history…">
        {(page) => (
          <>
            <Incomplete {...page} since={since} />
            <Card title="Finished jobs in history" tools={<small>Newest first, as each last ended</small>}>
              <Table rows={page.jobs} keyOf={(job) => job.id} empty={empty} columns={columnsOf(queue, page.jobs)} />
              <Pager next={page.cursor} />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}
