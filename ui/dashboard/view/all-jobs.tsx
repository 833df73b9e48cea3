/** The jobs of all queues, in any choice of states, and optionally of one lane or tag. */

import { useStore } from "../../component/store.ts";
import { Card, Empty } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { useRead, viewer } from "../api.ts";
import { SHOWN_STATES, type ShownState } from "../format.ts";
import { JobLink, Loaded, Pager, StateBadge, Time } from "../parts.tsx";
import { go, href, hrefWith, useView } from "../route.ts";
import { SearchBox } from "../search-box.tsx";
import { laneColumn } from "./job-columns.tsx";

const ALL = Object.keys(SHOWN_STATES) as ShownState[];

/** A search examines many more jobs than it lists. */
const SEARCH_POLL_MS = 10_000;

/** Choosing no state shows all of them. */
function StateChoice({ chosen }: { chosen: readonly ShownState[] }) {
  const choose = (states: readonly ShownState[]) => go(hrefWith({ state: states.join() }));
  return (
    <nav class="row" aria-label="Job states">
      <button type="button" aria-pressed={chosen.length === 0} onClick={() => choose([])}>
        All
      </button>
      {ALL.map((state) => (
        <button
          key={state}
          type="button"
          aria-pressed={chosen.includes(state)}
          onClick={() => choose(ALL.filter((one) => chosen.includes(one) !== (one === state)))}
        >
          {SHOWN_STATES[state]}
        </button>
      ))}
    </nav>
  );
}

export function AllJobs() {
  const { state = "", search, lane, tag, cursor } = useView().params;
  const chosen = ALL.filter((one) => state.split(",").includes(one));
  const states = chosen.length > 0 ? chosen : ALL;
  const scope = [tag && `Tag ${tag}`, lane && `Lane ${lane}`].filter(Boolean).join(", ");
  const pollMs = scope || search ? SEARCH_POLL_MS : undefined;
  const { isRedacted, isTextRedacted } = useStore(viewer);
  const tools = (
    <>
      {!isRedacted && !isTextRedacted && <SearchBox name="tag" label="Tag" />}
      <SearchBox name="lane" label="Lane" />
      <SearchBox name="search" label="Queue, name or ID" />
    </>
  );
  return (
    <>
      <StateChoice chosen={chosen} />
      <Card title={scope === "" ? "All queues" : `${scope} in all queues`} tools={tools}>
        <Loaded of={useRead("allJobs", { states, search, lane, tag, cursor }, pollMs)}>
          {({ rows, cursor: next }) => (
            <>
              <Table
                rows={rows}
                keyOf={({ id, queue }) => id + queue}
                empty={
                  next === undefined ? (
                    <Empty title="No jobs found">Open a queue for more filters and bulk actions.</Empty>
                  ) : (
                    <Empty title="No jobs on this page">Go to the next page to keep searching.</Empty>
                  )
                }
                columns={[
                  ["Job", (job) => <JobLink {...job} />],
                  [
                    "Queue",
                    (job) => (
                      <a class="clip" href={href("jobs", { queue: job.queue, state: job.state, lane, tag })}>
                        {job.queue}
                      </a>
                    ),
                  ],
                  (states.length > 1 || search !== undefined) && ["State", (job) => <StateBadge {...job} />],
                  laneColumn(rows),
                  [
                    "Last error",
                    ({ error, state: own }) =>
                      error && <span class={own === "completed" ? "clip muted" : "clip toned bad"}>{error}</span>,
                    "fill desktop",
                  ],
                  ["Added", (job) => <Time at={job.createdAt} />, states.length > 1 ? "number desktop" : "number"],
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
