/** The flows that are dead or in progress, with a graph of the most urgent. */

import { Badge, Card, Empty } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Output, useRead } from "../api.ts";
import { FilterTabs, JobLink, Loaded, Pager, QueueLink, Time } from "../parts.tsx";
import { href, useView } from "../route.ts";
import { SearchBox } from "../search-box.tsx";
import { FlowGraph } from "./flow-graph.tsx";

type Flow = Output<"flows">["rows"][number];

/** Finding each flow's blocker takes several reads. */
const POLL_MS = 5000;

const STATUSES = { dead: "Dead", stuck: "Stuck", running: "In progress" };
const TONES = { dead: "dead", stuck: "warn", running: "awaiting_children" };

const PROBLEMS = {
  dead: "is dead",
  missing: "was removed",
  blocked: "is blocked",
  paused: "is in a paused queue",
  "lane-paused": "is in a paused lane",
  "lane-held": "is in a held lane",
  "no-workers": "has no worker",
  "no-handler": "has no handler",
};

function Cause({ cause, error, isPartial }: Flow) {
  if (cause === undefined) return <span class="clip muted">{error ?? "–"}</span>;
  const { id, queueName, name, problem, isRetrying, behind } = cause;
  return (
    <a href={href("job", { queue: queueName, id })}>
      <span class={problem ? "lines toned bad" : "lines"}>
        {name || id} {problem ? PROBLEMS[problem] : isRetrying && "is retrying"}
      </span>
      <small class="clip">{queueName}</small>
      {behind?.problem && (
        <small class="lines">
          It waits for {behind.name || behind.id}, which {PROBLEMS[behind.problem]}
        </small>
      )}
      {isPartial && <small class="lines">Only its oldest unfinished children were examined</small>}
    </a>
  );
}

export function Flows() {
  const { status, search, cursor } = useView().params;
  const reading = useRead("flows", { status: status as Flow["status"] | undefined, search, cursor }, POLL_MS);
  const [first] = reading.data?.rows ?? [];
  return (
    <>
      <FilterTabs name="status" label="Flow status" current={status ?? ""} choices={{ "": "All", ...STATUSES }} />
      <Card title="Flows" tools={<SearchBox name="search" label="Queue, name or ID" />}>
        <Loaded of={reading}>
          {({ rows, cursor: next }) => (
            <>
              <Table
                rows={rows}
                keyOf={({ id, queue }) => id + queue}
                empty={
                  <Empty title={next === undefined ? "No flows found" : "No flows on this page"}>
                    Jobs and workflows appear here while they wait for children, and when they are dead.
                  </Empty>
                }
                columns={[
                  ["Final job", (job) => <JobLink {...job} />],
                  ["Queue", ({ queue }) => <QueueLink queue={queue} />, "desktop"],
                  ["Status", (flow) => <Badge tone={TONES[flow.status]}>{STATUSES[flow.status]}</Badge>],
                  ["Held up by", (flow) => <Cause {...flow} />, "fill"],
                  ["Added", (job) => <Time at={job.createdAt} />, "number desktop"],
                ]}
              />
              <Pager next={next} />
            </>
          )}
        </Loaded>
      </Card>
      {first && <FlowGraph queue={first.queue} id={first.id} title={`Flow of ${first.name || first.id}`} />}
    </>
  );
}
