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
type Problem = Data["problems"][number];

const waiting = ({ counts, dueCount }: Summary) => `${plural(counts.pending + dueCount, "job")} waiting`;

function failingText({ failingAttempts, recentDead }: Summary): string {
  if (failingAttempts === undefined) return `${plural(recentDead, "job")} died in the last 15 minutes`;
  const { failed, succeeded, minutes } = failingAttempts;
  const period = minutes === 1 ? "minute" : `${minutes} minutes`;
  return `${number(failed)} of ${plural(failed + succeeded, "attempt")} failed in the last ${period}`;
}

const CONCERNS = {
  "no-workers": {
    tone: "warn",
    label: "No workers",
    text: (queue: Summary) => `${waiting(queue)}, and no worker is running`,
  },
  "no-handler": {
    tone: "warn",
    label: "No handler",
    text: ({ unhandledNames }: Summary) => `No worker handles ${unhandledNames.map((name) => `"${name}"`).join(", ")}`,
  },
  "clean-up": {
    tone: "warn",
    label: "Clean-up failed",
    text: ({ failedCleanUps }: Summary) => `${plural(failedCleanUps, "clean-up")} failed in the last hour`,
  },
  blocked: {
    tone: "warn",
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
  none: { tone: "good", label: "No problems", text: waiting },
};

const PROBLEMS: Record<Problem["code"], string> = {
  not_writable: "Cannot write",
  no_worker: "No workers",
  no_handler: "No handler",
  blocked: "Blocked jobs",
  clean_up_failed: "Clean-up failed",
  long_run: "Long run",
  long_rate_limit: "Rate-limited",
  dying: "Jobs dying",
  retrying: "Retrying",
  scheduler_held: "Skipping runs",
  long_wait: "Long wait",
  low_memory: "Low memory",
};

/** The problems that already say what a concern would. */
const COVERED_BY: Partial<Record<Summary["concern"], Problem["code"][]>> = {
  "no-workers": ["no_worker"],
  "no-handler": ["no_handler"],
  "clean-up": ["clean_up_failed"],
  blocked: ["blocked"],
  failing: ["dying", "retrying"],
  retrying: ["dying", "retrying"],
};

/** Red is for problems. What is only happening right now may end by itself. */
export function toneOf({ concern, problems }: Summary): string {
  return problems.length > 0 ? "bad" : CONCERNS[concern].tone;
}

/** Whether waiting parents are healthy depends on other queues, which the Flows view examines. */
export function ConcernBadge(queue: Summary) {
  const {
    name,
    concern,
    counts,
    problems: [problem],
  } = queue;
  if (problem !== undefined && concern !== "paused") return <Badge tone="bad">{PROBLEMS[problem.code]}</Badge>;
  if (concern === "none" && queue.isChecking) return <Badge>Checking</Badge>;
  if (concern === "none" && counts.awaiting_children > 0)
    return (
      <a href={href("flows", { search: name })}>
        <Badge tone="awaiting_children">Waiting on flows</Badge>
      </a>
    );
  return <Badge tone={CONCERNS[concern].tone}>{CONCERNS[concern].label}</Badge>;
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

function problemLink({ queue, code, jobId }: Problem): string {
  if (code === "dying" || code === "retrying") return href("failures", { queue });
  if (jobId !== undefined) return href("job", { queue, id: jobId });
  if (code === "clean_up_failed") return href("jobs", { queue, state: "dead", cleanUp: "failed" });
  return href(code === "no_worker" ? "workers" : "lanes", { queue });
}

/** Only the title is a link, so that the commands in the message can be selected. */
function ProblemNotice(problem: Problem) {
  const { queue, code, message } = problem;
  return (
    <Notice
      tone="bad"
      title={
        <a href={problemLink(problem)}>
          <bdi>{queue}</bdi>: {PROBLEMS[code]}
        </a>
      }
    >
      {message
        .split(/`(echomq (?:'[^']*'|\\'|[^`'\\])*)`/)
        .map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>))}
    </Notice>
  );
}

function hasNoProblems({ problemCount, errors, lowMemory, isPartial, isChecking, queueCount }: Data): boolean {
  return problemCount + errors.length === 0 && !lowMemory && !isPartial && !isChecking && queueCount > 0;
}

function Attention({ problems, problemCount, errors }: Data) {
  if (problemCount + errors.length === 0) return null;
  return (
    <>
      <h2>
        Needs attention{" "}
        {problemCount > problems.length && (
          <small>
            {problems.length} of {number(problemCount)}
          </small>
        )}
      </h2>
      <div class="problems">
        {errors.map(([name, message]) => (
          <Notice key={name} tone="bad" title={`Cannot read ${name}`}>
            {message}
          </Notice>
        ))}
        {problems.map((problem) => (
          <ProblemNotice key={`${problem.queue} ${problem.code} ${problem.jobId}`} {...problem} />
        ))}
      </div>
    </>
  );
}

/** A problem waits out deploys and short outages, but a viewer wants to see those at once. */
function RightNow({ alerts }: Data) {
  const queues = alerts.filter(
    ({ concern, problems }) => !problems.some(({ code }) => COVERED_BY[concern]?.includes(code)),
  );
  if (queues.length === 0) return null;
  return (
    <>
      <h2>Right now</h2>
      <div class="thirds">
        {queues.map((queue) => (
          <a key={queue.name} href={concernLink(queue)}>
            <Notice tone={CONCERNS[queue.concern].tone} title={queue.name}>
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
      >
        {known && !overview.error && hasNoProblems(known) && <Badge tone="good">No problems</Badge>}
      </Heading>
      <Loaded of={overview}>
        {(data) => (
          <>
            <Totals {...data} />
            {data.lowMemory && <LowMemory {...data.lowMemory} />}
            <Attention {...data} />
            <RightNow {...data} />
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
