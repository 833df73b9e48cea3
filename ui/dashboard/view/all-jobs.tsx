/** The jobs of all queues in one state. */

import { Card, Empty } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { useRead } from "../api.ts";
import { STATES, type State } from "../format.ts";
import { FilterTabs, JobLink, Loaded, Pager, SearchBox, Time } from "../parts.tsx";
import { href, useView } from "../route.ts";

export function AllJobs() {
  const { state = "active", search, cursor } = useView().params;
  return (
    <>
      <FilterTabs name="state" label="Job state" current={state} choices={STATES} />
      <Card title="All queues" tools={<SearchBox name="search" label="Queue, name or ID" />}>
        <Loaded of={useRead("allJobs", { state: state as State, search, cursor })}>
          {({ rows, cursor: next }) => (
            <>
              <Table
                rows={rows}
                keyOf={({ id, queue }) => id + queue}
                empty={
                  <Empty title={next === undefined ? "No jobs found" : "No jobs on this page"}>
                    Open a queue for more filters and bulk actions.
                  </Empty>
                }
                columns={[
                  ["Job", (job) => <JobLink {...job} />],
                  [
                    "Queue",
                    ({ queue }) => (
                      <a class="clip" href={href("jobs", { queue, state })}>
                        {queue}
                      </a>
                    ),
                  ],
                  ["Last error", ({ error }) => error && <span class="clip toned bad">{error}</span>, "fill desktop"],
                  ["Added", (job) => <Time at={job.createdAt} />, "number"],
                ]}
              />
              <Pager next={next} />
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}
