/**
 * `echomq counts`: job counts by state.
 *
 * Counting is one atomic operation. The oldest age, the throughput and the waits take further reads, so they are
 * opt-in.
 */

import { type Command, Option } from "commander";
import { THROUGHPUT_MINUTES_MAX } from "../../core/support/defaults.ts";
import { spanText } from "../../core/support/duration-text.ts";
import type { MinuteCount } from "../../features/admin/queue-queries.ts";
import { COUNT_WORDS } from "../../features/command/state-names.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import { CONTEXT } from "../../features/queue/queue-context.ts";
import { SEARCH_BUDGET_MAX } from "../../features/search/search-jobs.ts";
import { countWaits, type WaitCounts } from "../../features/search/wait-counts.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import type { CommandContext } from "../command-context.ts";
import {
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";
import { type Output, paint } from "../host.ts";
import { printable } from "../terminal/printable.ts";

const COUNTS: ServerCommandSpec = {
  name: "counts",
  summary: "count jobs by state",
  description:
    "Count a queue's jobs by state and show whether it is paused. The completed and failed counters are " +
    "cumulative; failed includes cancelled jobs and failed clean-ups, which are shown if there are any. The pending count excludes jobs in lanes.",
  example: "counts mail --oldest --minutes 10",
  memory: "blind",
  isReadonly: true,
};

interface CountsOptions extends ServerOptions {
  readonly overview?: boolean;
  readonly oldest?: boolean;
  readonly waits?: boolean;
  readonly minutes?: number;
}

/** Creates the `echomq counts` command. */
export function countsCommand(context: CommandContext): Command {
  return serverCommand(COUNTS)
    .argument("<queue>", "queue name")
    .option("--oldest", "show the age of the oldest waiting job, including lanes")
    .option("--waits", "split the scheduled jobs by what they wait for: a delay, message, permit or job")
    .option(
      "--minutes <n>",
      `show completed and dead jobs per minute for this many minutes, 1 to ${THROUGHPUT_MINUTES_MAX}`,
      wholeNumber({ min: 1, max: THROUGHPUT_MINUTES_MAX }),
    )
    .addOption(
      new Option(
        "--overview",
        "count stored jobs by state, with lanes under pending; fast for any number of lanes",
      ).conflicts(["oldest", "minutes", "waits"]),
    )
    .action(async (queue: string, options: CountsOptions) => {
      if (options.overview) return await printOverview(context, queue, options);
      const { host } = context;
      const report = await withQueue({ context, spec: COUNTS, options, queue }, async (core) => ({
        ...(await readCounts(core, options)),
        ...(options.waits && { waits: await countWaits(core[CONTEXT], SEARCH_BUDGET_MAX) }),
      }));
      if (options.json === true) writeJson(host, report);
      else host.out.write(countsText(report, COUNT_WORDS, host.out));
    });
}

async function printOverview(context: CommandContext, queue: string, options: CountsOptions): Promise<void> {
  const { host } = context;
  // Keeping the lane index takes writes.
  const spec = { ...COUNTS, isReadonly: false };
  const report = { queue, ...(await withQueue({ context, spec, options, queue }, (core) => core.getOverview())) };
  if (options.json === true) writeJson(host, report);
  else host.out.write(countsText(report, Object.keys(report.counts), host.out));
}

interface CountsReport {
  readonly queue: string;
  readonly isPaused: boolean;
  readonly counts: Readonly<Record<string, number>>;
  /** Subsets of the jobs that have ever died. */
  readonly cancelledTotal: number;
  readonly failedCleanUpTotal: number;
  /** `null` if no job is waiting; omitted unless requested. */
  readonly oldestPendingAgeMs?: number | null;
  /** Oldest first, ending with the current minute. */
  readonly minutes?: readonly MinuteCount[];
  readonly waits?: WaitCounts;
}

async function readCounts(core: QueueCore, { oldest = false, minutes }: CountsOptions): Promise<CountsReport> {
  const [counts, isPaused, age, ended] = await Promise.all([
    core.getJobCounts(),
    core.isPaused(),
    oldest ? core.oldestPendingAge() : undefined,
    minutes === undefined ? undefined : core.throughput({ minutes }),
  ]);
  return {
    queue: core.name,
    isPaused,
    counts,
    cancelledTotal: counts.cancelled,
    failedCleanUpTotal: counts.failed_clean_ups,
    ...(oldest ? { oldestPendingAgeMs: age ?? null } : {}),
    ...(ended === undefined ? {} : { minutes: ended }),
  };
}

function countsText(
  { queue, isPaused, counts, cancelledTotal, failedCleanUpTotal, oldestPendingAgeMs, minutes, waits }: CountsReport,
  words: readonly string[],
  out: Output,
): string {
  const rows: [label: string, value: string][] = words.map((word) => [word, String(counts[word])]);
  const width = Math.max(...rows.map(([, value]) => value.length));
  const labelWidth = Math.max(...words.map(({ length }) => length));
  const lines = rows.map(([label, value]) => `  ${label.padEnd(labelWidth)}  ${value.padStart(width)}`);
  if (waits !== undefined) lines.push(...waitLines(waits));
  const causes = causeTexts(cancelledTotal, failedCleanUpTotal);
  if (causes.length > 0) lines.push(`  of all jobs that have died: ${causes.join(", ")}`);
  if (oldestPendingAgeMs !== undefined) {
    lines.push(`  oldest     ${oldestPendingAgeMs === null ? "none" : `waiting ${spanText(oldestPendingAgeMs)}`}`);
  }
  lines.push(...(minutes ?? []).map(minuteLine));
  const title = paint(out, "strong", printable(queue)) + (isPaused ? paint(out, "note", "  paused") : "");
  return `${title}\n${lines.join("\n")}\n`;
}

function waitLines({ delay, message, permit, job, blocked, isPartial }: WaitCounts): string[] {
  const rows = [
    [delay, "delayed or sleeping"],
    [message, "waiting for a message"],
    [permit, "waiting for a permit"],
    [job, "waiting for another job"],
    [blocked, "blocked"],
  ] as const;
  const width = Math.max(...rows.map(([count]) => String(count).length));
  return [
    `  of the ${isPartial ? `first ${SEARCH_BUDGET_MAX} ` : ""}scheduled jobs:`,
    ...rows.map(([count, label]) => `    ${String(count).padStart(width)}  ${label}`),
  ];
}

function minuteLine({ atMs, completed, failed, cancelled, failedCleanUps }: MinuteCount): string {
  const causes = causeTexts(cancelled, failedCleanUps);
  const line = `  ${new Date(atMs).toISOString().slice(0, 16)}Z  ${completed} completed  ${failed} failed`;
  return causes.length === 0 ? line : `${line} (${causes.join(", ")})`;
}

function causeTexts(cancelled: number, failedCleanUps: number): string[] {
  const texts = [
    cancelled > 0 && `${cancelled} cancelled`,
    failedCleanUps > 0 && `${failedCleanUps} with a failed clean-up`,
  ];
  return texts.filter((text) => text !== false);
}
