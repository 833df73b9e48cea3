/** The shipped alert rules, evaluated by `promtool`. A series has one sample a minute. */

import { execFileSync, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { metricsText } from "../../../src/cli/metrics/metrics-text.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { tempFolder } from "../../support/temp-folder.ts";

const RULES = "prometheus/alerts.yml";
const MINUTES = 30;

/** The values of `echomq_queue_*` metrics by minute. A `cause` follows the name after a colon. */
type Metrics = Readonly<Record<string, (minute: number) => number>>;

const HEALTHY: Metrics = {
  up: () => 1,
  paused: () => 0,
  workers: () => 5,
  runnable_jobs: () => 3,
  oldest_pending_seconds: () => 2,
  retrying_jobs: () => 0,
  held_lanes: () => 0,
  blocked_jobs: () => 0,
  "blocked_jobs_by_cause:mismatch": () => 0,
  "blocked_jobs_by_cause:failing": () => 0,
  "blocked_jobs_by_cause:stopped": () => 0,
  completed_jobs_total: (minute) => 1e6 + 100 * minute,
  died_jobs_total: () => 40,
  cancelled_jobs_total: () => 10,
  failed_clean_ups_total: () => 3,
  history_oldest_seconds: () => 120,
  history_full: () => 0,
  history_old_workers: () => 0,
  history_gap_timestamp_seconds: () => 0,
  memory_used_bytes: () => 79,
  memory_max_bytes: () => 100,
};

const risesAt = (at: number, from: number) => (minute: number) => from + Number(minute >= at);

const TROUBLES: Readonly<Record<string, Metrics>> = {
  EchoMQServerUnreachable: { up: () => 0 },
  EchoMQBacklogOld: { oldest_pending_seconds: () => 700 },
  EchoMQNoWorker: { workers: () => 0 },
  EchoMQJobsRetrying: { retrying_jobs: () => 100 },
  EchoMQJobsDying: { died_jobs_total: risesAt(12, 40) },
  EchoMQCleanUpFailed: { failed_clean_ups_total: risesAt(12, 3) },
  EchoMQWorkflowsBlocked: { blocked_jobs: () => 1, "blocked_jobs_by_cause:mismatch": () => 1 },
  EchoMQWorkflowsFailing: { blocked_jobs: () => 1, "blocked_jobs_by_cause:failing": () => 1 },
  EchoMQWorkflowsStopped: { blocked_jobs: () => 1, "blocked_jobs_by_cause:stopped": () => 1 },
  EchoMQLaneHeld: { held_lanes: () => 1 },
  EchoMQHistoryBehind: { history_oldest_seconds: () => 121 },
  EchoMQHistoryFull: { history_full: () => 1 },
  EchoMQHistoryOldWorker: { history_old_workers: () => 1 },
  EchoMQHistoryGap: { history_gap_timestamp_seconds: () => 600 },
  EchoMQMemoryHigh: { memory_used_bytes: () => 80 },
  EchoMQMemoryFull: { memory_used_bytes: () => 98 },
};

/** The alerts that an alert's trouble fires. */
const firedWith = (alert: string) => (alert === "EchoMQMemoryFull" ? [alert, "EchoMQMemoryHigh"] : [alert]);

let promtool: string;

beforeAll(() => {
  const script = join(root, "tools/server/find-promtool.ts");
  promtool = execFileSync(process.execPath, [script], { encoding: "utf8" }).trim();
}, 600_000);

/** The series of a pod that is scraped from the minute `from` until just before `to`. */
function pod(name: string, metrics: Metrics, { from = 0, to = MINUTES, queue = "mail" } = {}) {
  return Object.entries({ ...HEALTHY, ...metrics }).map(([metric, valueAt]) => {
    const sampleAt = (minute: number) => (minute >= from && minute < to ? valueAt(minute) : "stale");
    const values = Array.from({ length: MINUTES }, (_, minute) => sampleAt(minute)).join(" ");
    const [family, cause = ""] = metric.split(":");
    return { series: `echomq_queue_${family}{instance="${name}",queue="${queue}",cause="${cause}"}`, values };
  });
}

const PODS = ["a", "b", "c", "d", "e"];
const replacedPod = (metrics: Metrics) => [...pod("old", metrics, { to: 16 }), ...pod("new", metrics, { from: 19 })];

/** Expects exactly these alerts, each as its name and queue, in every minute from `from` to 25. */
function expectFiring(series: object[], alerts: readonly (readonly [name: string, queue?: string])[], from = 15): void {
  const checks = Array.from({ length: 26 - from }, (_, at) => ({
    expr: 'count by (alertname, queue) (ALERTS{alertstate="firing"})',
    eval_time: `${from + at}m`,
    exp_samples: alerts.map(([name, queue]) => ({
      labels: queue === undefined ? `{alertname="${name}"}` : `{alertname="${name}",queue="${queue}"}`,
      value: 1,
    })),
  }));
  const file = join(tempFolder(), "test.yml");
  const tests = [{ interval: "1m", input_series: series, promql_expr_test: checks }];
  writeFileSync(file, JSON.stringify({ rule_files: [join(root, RULES)], tests }));
  const { status, stdout, stderr } = spawnSync(promtool, ["test", "rules", file], { encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
}

it("every rule is tested and documented, and reads metrics that exist", () => {
  const names = readText(RULES).match(/(?<=alert: )\w+/g)!;
  expect(names.toSorted()).toEqual([...Object.keys(TROUBLES), "EchoMQMetricsMissing"].toSorted());
  for (const name of names) expect(readText("docs/operate/monitoring.md")).toContain(name);
  for (const metric of readText(RULES).match(/echomq_queue_\w+/g)!)
    expect(metricsText(new Map())).toContain(`# TYPE ${metric} `);
});

describe.each(Object.entries(TROUBLES))("%s", (alert, trouble) => {
  it("fires once for each affected queue with five pods", () => {
    const series = PODS.flatMap((name) => [
      ...pod(name, trouble),
      ...pod(name, trouble, { queue: "orders" }),
      ...pod(name, {}, { queue: "healthy" }),
    ]);
    expectFiring(
      series,
      ["mail", "orders"].flatMap((queue) => firedWith(alert).map((name) => [name, queue] as const)),
    );
  });

  it("keeps firing while the only pod is replaced", () => {
    expectFiring(
      replacedPod(trouble),
      firedWith(alert).map((name) => [name, "mail"]),
    );
  });
});

it("a release that reports no cause still fires for blocked workflows", () => {
  const series = pod("a", { blocked_jobs: () => 1 }).filter((each) => !each.series.includes("by_cause"));
  expectFiring(series, [["EchoMQWorkflowsBlocked", "mail"]]);
});

it("a death and a failed clean-up between two pods are noticed", () => {
  const series = replacedPod({ died_jobs_total: risesAt(17, 40), failed_clean_ups_total: risesAt(17, 3) });
  expectFiring(
    series,
    ["EchoMQJobsDying", "EchoMQCleanUpFailed"].map((name) => [name, "mail"]),
    21,
  );
});

it("the end of the pod with the newest counters hides no retries", () => {
  const trouble = TROUBLES["EchoMQJobsRetrying"]!;
  const ahead = { ...trouble, completed_jobs_total: (minute: number) => 1e6 + 100 * minute + 150 };
  expectFiring([...pod("a", trouble), ...pod("b", ahead, { to: 16 })], [["EchoMQJobsRetrying", "mail"]]);
});

it.each<[string, Metrics]>([
  ["a healthy queue", {}],
  ["one retrying job on a quiet queue", { retrying_jobs: () => 1, completed_jobs_total: () => 7 }],
  ["a few retries on a busy queue", { retrying_jobs: () => 20 }],
  ["cancellations", { died_jobs_total: (minute) => 40 + 7 * minute, cancelled_jobs_total: (minute) => 7 * minute }],
  ["a paused backlog", { paused: () => 1, oldest_pending_seconds: () => 9000 }],
  ["an idle queue without workers", { workers: () => 0, runnable_jobs: () => 0 }],
])("nothing fires for %s, even during a deploy", (_what, metrics) => {
  expectFiring(replacedPod(metrics), [], 0);
});

it("lost connections fire once, and not beside the alert of their queue", () => {
  const down = PODS.map((name) => ({ series: `echomq_process_connections_down{instance="${name}"}`, values: "1x30" }));
  expectFiring([...down, ...pod("a", {})], [["EchoMQServerUnreachable"]]);
  expectFiring([...down, ...pod("a", {}), ...pod("b", { up: () => 0 })], [["EchoMQServerUnreachable", "mail"]]);
});

it("missing metrics fire once", () => {
  const failed = PODS.map((name) => ({ series: `up{job="echomq",instance="${name}"}`, values: "0x30" }));
  for (const series of [failed, [...failed, ...pod("f", {})], pod("a", {}, { to: 5 })])
    expectFiring(series, [["EchoMQMetricsMissing"]]);
});
