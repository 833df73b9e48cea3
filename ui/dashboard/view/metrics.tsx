/** Throughput, failures and latency, for a queue or one job name. */

import { Chart, sinceFirst } from "../../component/chart.tsx";
import { Card, Empty } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Output, useRead } from "../api.ts";
import { compact, duration, number, optionalDuration } from "../format.ts";
import { Loaded, Stat } from "../parts.tsx";
import { go, hrefWith, useView } from "../route.ts";

type Stats = Output<"stats">;

const RANGES = ["1h", "3h", "24h", "7d"] as const;

/** A step's failure does not fail its job's attempt, so the two are shown apart. */
const failedSteps = ({ steps }: Stats["total"]) => steps?.failed ?? 0;

function failureRate({ completed, failed }: { completed: number; failed: number }): string {
  return `${number((100 * failed) / Math.max(1, completed + failed))}%`;
}

function Charts({ total, points: all, stepMs }: Stats) {
  const points = sinceFirst(all, (point) => point.completed + point.failed + failedSteps(point) + point.stalled > 0);
  return (
    <>
      <div class="stats">
        <Stat label="Completed" tone="good" value={number(total.completed)} />
        <Stat label="Failed attempts" tone="warn" value={number(total.failed)} />
        <Stat label="Dead" tone="bad" value={number(total.dead)} />
        <Stat label="Failure rate" tone="warn" value={failureRate(total)} />
        <Stat label="Wait time, p95" tone="pending" value={optionalDuration(total.wait?.p95Ms) ?? "–"} />
        <Stat label="Run time, mean" tone="active" value={optionalDuration(total.run?.meanMs) ?? "–"} />
      </div>
      {total.steps && (
        <div class="stats">
          <Stat label="Completed steps" tone="good" value={number(total.steps.completed)} />
          <Stat label="Failed step attempts" tone="warn" value={number(total.steps.failed)} />
          <Stat label="Step failure rate" tone="warn" value={failureRate(total.steps)} />
        </div>
      )}
      <Chart
        title={`Jobs per ${stepMs > 60_000 ? "hour" : "minute"}`}
        points={points}
        format={compact}
        series={[
          ["Completed", "good", (point) => point.completed],
          ["Failed attempts", "warn", (point) => point.failed],
          ["Failed step attempts", "active", failedSteps],
          ["Stalled", "pending", (point) => point.stalled],
          ["Dead", "bad", (point) => point.dead],
        ]}
      />
      <div class="halves">
        {(["wait", "run"] as const).map((kind) => (
          <Chart
            key={kind}
            title={kind === "wait" ? "Wait time" : "Run time, last run only"}
            points={points}
            format={duration}
            empty={total[kind] && "Under 1 ms for nearly all jobs"}
            series={[
              ["p99", "warn", (point) => point[kind]?.p99Ms],
              ["p95", "pending", (point) => point[kind]?.p95Ms],
              ["p50", "active", (point) => point[kind]?.p50Ms],
            ]}
          />
        ))}
      </div>
    </>
  );
}

export function Metrics({ queue }: { queue: string }) {
  const { name, range } = useView().params;
  const last = RANGES.find((one) => one === range) ?? "1h";
  return (
    <>
      <div class="row spread">
        <div class="row">
          <h2>{name ?? "All job names"}</h2>
          {name && (
            <a class="link" href={hrefWith({ name: undefined })}>
              Show all
            </a>
          )}
        </div>
        <div class="row">
          {RANGES.map((one) => (
            <button type="button" key={one} aria-pressed={one === last} onClick={() => go(hrefWith({ range: one }))}>
              {one}
            </button>
          ))}
        </div>
      </div>
      <Loaded of={useRead("stats", { queue, last, name }, 10_000)}>
        {(stats) => (
          <>
            <Charts {...stats} />
            <Card
              title="By job name"
              tools={<small>A workflow's last run starts after its last wait. The mean covers all runs.</small>}
            >
              <Table
                stacks
                rows={stats.names}
                keyOf={(row) => row.name}
                empty={<Empty title="No metrics in this period">Workers report their metrics every 10 seconds.</Empty>}
                columns={[
                  [
                    "Name",
                    (row) => (
                      <a data-row href={hrefWith({ name: row.name })}>
                        <strong class="clip">{row.name || "(unnamed)"}</strong>
                      </a>
                    ),
                  ],
                  ["Completed", (row) => number(row.completed), "number"],
                  ["Failure rate", failureRate, "number"],
                  stats.total.steps !== undefined && [
                    "Step failure rate",
                    (row) => row.steps && failureRate(row.steps),
                    "number",
                  ],
                  ["Stalled", (row) => number(row.stalled), "number"],
                  ["Wait p95", (row) => optionalDuration(row.wait?.p95Ms), "number"],
                  ["Mean run time", (row) => optionalDuration(row.run?.meanMs), "number"],
                  ["Last run p50", (row) => optionalDuration(row.run?.p50Ms), "number"],
                  ["Last run p95", (row) => optionalDuration(row.run?.p95Ms), "number"],
                  ["Last run p99", (row) => optionalDuration(row.run?.p99Ms), "number"],
                ]}
              />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}
