/** The start page: totals, live charts and all queues. */

import { Chart, Sparkline, sinceFirst } from "../../component/chart.tsx";
import { Badge, Card, Empty, Heading, Notice } from "../../component/surfaces.tsx";
import { type Column, Table } from "../../component/table.tsx";
import { type Input, type Output, type Reading, useRead } from "../api.ts";
import { compact, number, plural, SHOWN_STATES, type ShownState } from "../format.ts";
import { Loaded, Pager, SearchBox, Stat } from "../parts.tsx";
import { href, hrefWith, useView } from "../route.ts";
import { LowMemory } from "./memory.tsx";

type Data = Output<"overview">;
type Summary = Data["alerts"][number];

const waiting = ({ counts, dueCount }: Summary) => `${plural(counts.pending + dueCount, "job")} waiting`;

function failingText({ failingAttempts, recentDead }: Summary): string {
  if (failingAttempts === undefined) return `${plural(recentDead, "job")} died in the last 15 minutes`;
  const { failed, succeeded, minutes } = failingAttempts;
  const period = minutes === 1 ? "minute" : `${minutes} minutes`;
  return `${number(failed)} of ${plural(failed + succeeded, "attempt")} failed in the last ${period}`;
}

const CONCERNS = {
  "no-workers": {
    tone: "bad",
    label: "No workers",
    text: (queue: Summary) => `${waiting(queue)}, and no worker is running`,
  },
  "no-handler": {
    tone: "bad",
    label: "No handler",
    text: ({ unhandledNames }: Summary) => `No worker handles ${unhandledNames.map((name) => `"${name}"`).join(", ")}`,
  },
  "clean-up": {
    tone: "bad",
    label: "Clean-up failed",
    text: ({ failedCleanUps }: Summary) => `${plural(failedCleanUps, "clean-up")} failed in the last hour`,
  },
  blocked: {
    tone: "bad",
    label: "Blocked jobs",
    text: ({ blocked: { mismatch, failing, stopped } }: Summary) =>
      [
        stopped > 0 && `The tries of ${plural(stopped, "failing workflow")} have stopped`,
        failing > 0 && `An error blocks ${plural(failing, "workflow")}`,
        mismatch > 0 && `The deployed code does not match ${plural(mismatch, "workflow")}`,
      ]
        .filter(Boolean)
        .join(". "),
  },
  failing: {
    tone: "warn",
    label: "Failing",
    text: failingText,
  },
  retrying: {
    tone: "warn",
    label: "Retrying",
    text: ({ counts }: Summary) => `${plural(counts.retrying, "job")} waiting for a retry`,
  },
  backlog: {
    tone: "warn",
    label: "Backlog",
    text: (queue: Summary) => `${waiting(queue)}, more than finished in 15 minutes`,
  },
  paused: { tone: "pending", label: "Paused", text: (queue: Summary) => `Paused with ${waiting(queue)}` },
  "server-full": { tone: "bad", label: "Server full", text: waiting },
  "low-memory": { tone: "warn", label: "Low memory", text: waiting },
  none: { tone: "good", label: "Healthy", text: waiting },
};

/** A queue whose attempts mostly fail stands out from those in which some jobs die. */
export function toneOf({ concern, failingAttempts }: Summary): string {
  return concern === "failing" && failingAttempts !== undefined ? "bad" : CONCERNS[concern].tone;
}

/** Whether waiting parents are healthy depends on other queues, which the Flows view examines. */
export function ConcernBadge(queue: Summary) {
  const { name, concern, counts } = queue;
  if (concern === "none" && counts.awaiting_children > 0)
    return (
      <a href={href("flows", { search: name })}>
        <Badge tone="awaiting_children">Waiting on flows</Badge>
      </a>
    );
  return <Badge tone={toneOf(queue)}>{CONCERNS[concern].label}</Badge>;
}

function concernLink({ name: queue, concern, unhandledNames: [name] }: Summary): string {
  if (concern === "no-handler") return href("jobs", { queue, state: "all", name });
  if (concern === "clean-up") return href("jobs", { queue, state: "dead", cleanUp: "failed" });
  if (concern === "blocked") return href("jobs", { queue, state: "scheduled", blocked: "only" });
  return href(concern === "failing" || concern === "retrying" ? "failures" : "jobs", { queue });
}

/** A second click returns to the order by name. */
function SortLink({ state }: { state: ShownState }) {
  const isCurrent = useView().params["sort"] === state;
  return (
    <a
      class="sort"
      aria-current={isCurrent}
      title="Sort, largest first"
      href={hrefWith({ sort: isCurrent ? undefined : state })}
    >
      {SHOWN_STATES[state]}
    </a>
  );
}

function countColumn(state: ShownState, classes = ""): Column<Summary> {
  return [
    <SortLink key={state} state={state} />,
    ({ name, counts }) => (
      <a
        class={counts[state] === 0 ? "muted" : state === "retrying" ? "toned bad" : ""}
        href={href("jobs", { queue: name, state })}
      >
        {number(counts[state])}
      </a>
    ),
    `number ${classes}`,
  ];
}

function QueueTable({ queues, nextOffset }: Data) {
  return (
    <>
      <Table
        rows={queues}
        keyOf={({ name }) => name}
        empty={
          <Empty title="No queues found">A queue appears here when you add a job to it or start its worker.</Empty>
        }
        columns={[
          [
            "Queue",
            ({ name }) => (
              <a data-row href={href("jobs", { queue: name })}>
                <strong class="clip">{name}</strong>
              </a>
            ),
          ],
          ["Status", (queue) => <ConcernBadge {...queue} />],
          ["Last 15 minutes", ({ trend }) => <Sparkline values={trend} />, "desktop"],
          countColumn("pending"),
          countColumn("active", "desktop"),
          countColumn("scheduled", "desktop"),
          countColumn("retrying"),
          countColumn("dead"),
          ["Workers", ({ workerCount }) => number(workerCount), "number desktop"],
        ]}
      />
      <Pager next={nextOffset?.toString()} />
    </>
  );
}

function FilteredQueues(input: Input<"overview">) {
  return <Loaded of={useRead("overview", input)}>{(data) => <QueueTable {...data} />}</Loaded>;
}

function Attention({ alerts, alertCount, errors }: Data) {
  if (alertCount + errors.length === 0) return null;
  return (
    <>
      <h2>
        Needs attention{" "}
        {alertCount > alerts.length && (
          <small>
            {alerts.length} of {number(alertCount)}
          </small>
        )}
      </h2>
      <div class="thirds">
        {errors.map(([name, message]) => (
          <Notice key={name} tone="bad" title={`Cannot read ${name}`}>
            {message}
          </Notice>
        ))}
        {alerts.map((queue) => (
          <a key={queue.name} href={concernLink(queue)}>
            <Notice tone={toneOf(queue)} title={queue.name}>
              {CONCERNS[queue.concern].text(queue)}
            </Notice>
          </a>
        ))}
      </div>
    </>
  );
}

function Totals(data: Data) {
  return (
    <div class="stats">
      {(["pending", "active", "scheduled", "retrying", "awaiting_children", "dead"] as const).map((state) => (
        <Stat
          key={state}
          label={SHOWN_STATES[state]}
          tone={state}
          link={state === "retrying" ? href("failures") : href("jobs", { state })}
          value={(data.isPartial ? "~" : "") + number(data.totals[state])}
        />
      ))}
      <Stat
        label="Completed, 1h"
        tone="completed"
        value={number(data.history.reduce((sum, { completed }) => sum + completed, 0))}
      />
    </div>
  );
}

export function Overview({ overview }: { overview: Reading<Data> }) {
  const { search, sort, cursor } = useView().params;
  const known = overview.data;
  return (
    <>
      <Heading
        title="Overview"
        tools={
          known && (
            <span class="muted">
              {known.isPartial && "Still reading "}
              {plural(known.queueCount, "queue")}
            </span>
          )
        }
      />
      <Loaded of={overview}>
        {(data) => (
          <>
            <Totals {...data} />
            {data.lowMemory && <LowMemory {...data.lowMemory} />}
            <Attention {...data} />
            <div class="halves">
              <Chart
                title="Jobs per minute"
                bars
                points={sinceFirst(data.history, ({ completed, dead, cancelled }) => completed + dead + cancelled > 0)}
                format={compact}
                series={[
                  ["Completed", "good", (point) => point.completed],
                  ["Dead", "bad", (point) => point.dead],
                  ["Cancelled", "pending", (point) => point.cancelled],
                ]}
              />
              <Chart
                title="Jobs per second, live"
                empty="No jobs are finishing right now"
                points={data.live}
                format={compact}
                series={[
                  ["Completed", "good", (point) => point.completed],
                  ["Dead", "bad", (point) => point.dead],
                ]}
              />
            </div>
            <Card title="Queues" tools={<SearchBox name="search" label="Filter queues" />}>
              {search || sort || cursor ? (
                <FilteredQueues search={search} sort={sort as ShownState | undefined} offset={Number(cursor ?? 0)} />
              ) : (
                <QueueTable {...data} />
              )}
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}
