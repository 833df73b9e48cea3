/** A queue's limits and lanes. */

import { Badge, Card, Empty, Facts } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { act, type Output, useRead, viewer } from "../api.ts";
import { Action, PauseAction } from "../dialog.tsx";
import { duration, exactDuration, number } from "../format.ts";
import { Loaded, Pager, SearchBox } from "../parts.tsx";
import { href, useView } from "../route.ts";
import { type Lane, LaneForm, LimitsForm, NameRateForm } from "./limit-forms.tsx";
import { RetentionForm, retentionText } from "./retention.tsx";

interface Props {
  queue: string;
  status: Output<"queue">;
}

const rateText = (rate: Lane["rate"]) => rate && `${number(rate.max)} per ${exactDuration(Number(rate.duration))}`;

function LaneStatus({ isPaused, restMs, active, limit, depth }: Lane) {
  if (isPaused) return <Badge tone="pending">Paused</Badge>;
  if (restMs > 0) return <Badge tone="warn">Rate-limited for {duration(restMs)}</Badge>;
  if (limit !== undefined && active >= limit) return <Badge tone="warn">At its limit</Badge>;
  return active > 0 ? <Badge tone="good">Running</Badge> : <Badge>{depth > 0 ? "Waiting" : "Idle"}</Badge>;
}

function Limits({ queue, status }: Props) {
  const { limits, retention } = status;
  const names = Object.entries(limits.names);
  return (
    <div class="halves">
      <Card
        title="Queue limits"
        tools={
          <>
            <Action opens={<RetentionForm status={status} />}>Retention</Action>
            <Action opens={<LimitsForm queue={queue} limits={limits} />}>Edit limits</Action>
          </>
        }
      >
        <Facts
          of={{
            Concurrency: limits.concurrency ?? "Unlimited",
            "Rate limit": rateText(limits.rate) ?? "Unlimited",
            "Completed jobs kept": retentionText(retention),
          }}
        />
      </Card>
      <Card title="Rate limits by job name" tools={<Action opens={<NameRateForm queue={queue} />}>Add a limit</Action>}>
        {names.length === 0 && <p class="pad muted">No job name has a rate limit of its own.</p>}
        {names.map(([name, rate]) => (
          <div key={name} class="entry row">
            <strong class="grow">{name}</strong>
            {rateText(rate)}
            <Action opens={<NameRateForm queue={queue} name={name} rate={rate} />}>Edit</Action>
          </div>
        ))}
      </Card>
    </div>
  );
}

export function Lanes({ queue, status }: Props) {
  const { params } = useView();
  return (
    <>
      <Limits queue={queue} status={status} />
      <Card title="Lanes" tools={<SearchBox name="lane" label="Exact lane name" />}>
        <Loaded of={useRead("lanes", { queue, lane: params["lane"], cursor: params["cursor"] })}>
          {({ lanes, cursor }) => (
            <>
              <Table
                stacks
                rows={lanes}
                keyOf={({ lane }) => lane}
                empty={
                  <Empty title="No lanes">Add jobs with the lane option to share workers fairly between tenants.</Empty>
                }
                columns={[
                  [
                    "Lane",
                    ({ lane }) => (
                      <a data-row href={href("jobs", { queue, lane, state: "all" })}>
                        <strong class="clip">{lane}</strong>
                      </a>
                    ),
                  ],
                  ["Status", (lane) => <LaneStatus {...lane} />],
                  ["Pending", (lane) => number(lane.depth), "number"],
                  ["Active", (lane) => number(lane.active), "number"],
                  ["Concurrency", (lane) => (lane.isOrdered ? "1, in order" : lane.limit), "number"],
                  ["Weight", (lane) => lane.weight, "number"],
                  ["Rate limit", (lane) => rateText(lane.rate), "number"],
                  !viewer.value.isReadOnly && [
                    "Actions",
                    (lane) => (
                      <div class="row end">
                        <PauseAction
                          subject="lane"
                          isPaused={lane.isPaused}
                          run={(change) => act("changeQueue", { queue, lane: lane.lane, change })}
                        />
                        <Action opens={<LaneForm queue={queue} lane={lane} />}>Edit</Action>
                      </div>
                    ),
                    "number",
                  ],
                ]}
              />
              <Pager next={cursor} />
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}
