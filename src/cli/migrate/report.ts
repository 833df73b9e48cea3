/** What a migration or a rollback prints at its end. */

import { jobCount, printable, queueCount } from "../terminal/printable.ts";
import type { Outcome } from "./migration.ts";
import type { RollbackResult } from "./rollback/rollback.ts";
import type { Survey } from "./survey.ts";

export interface Report {
  readonly outcome: string;
  /** The `queues` of the JSON document. */
  readonly queues: readonly object[];
  readonly text: (problemCount: number) => string;
}

interface Contents {
  readonly jobs: Readonly<Record<string, number>>;
  readonly schedulers: number;
  readonly deduplicationKeys: number;
  readonly isPaused: boolean;
}

export const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

function countsText(counts: Readonly<Record<string, number>>): string {
  return Object.entries(counts)
    .flatMap(([name, count]) => (count > 0 ? [`${name} ${count}`] : []))
    .join(", ");
}

function contentsText({ jobs, schedulers, deduplicationKeys, isPaused }: Contents): string {
  const counts = countsText({ ...jobs, schedulers, "deduplication keys": deduplicationKeys });
  return `${counts || "empty"}${isPaused ? " (paused)" : ""}`;
}

function totalText(queues: readonly Contents[]): string {
  return `${jobCount(sum(queues.flatMap(({ jobs }) => Object.values(jobs))))} in ${queueCount(queues.length)}`;
}

const linesText = (lines: readonly string[]) => `${lines.map((line) => printable(line)).join("\n")}\n`;

export function migrationReport(outcome: Outcome | "dry-run", surveys: readonly Survey[]): Report {
  const queues = surveys.map(({ source, jobs, schedulers, deduplicationKeys, settings }) => ({
    source: source.name,
    queue: source.target,
    jobs,
    schedulers,
    deduplicationKeys,
    isPaused: settings.isPaused,
  }));
  const endings = {
    "dry-run": `Would copy ${totalText(queues)}. Nothing was written.`,
    migrated: `Copied ${totalText(queues)}. The copies match the source.`,
    "already-migrated": "These queues were migrated earlier. Nothing was written.",
    different:
      "The two sides differ, so the target queues stay paused. Stop all producers and workers, run this command with --rollback, and migrate again.",
  };
  const text = (problemCount: number) =>
    linesText([
      ...queues.map((queue) => `${queue.source} -> ${queue.queue}  ${contentsText(queue)}`),
      endings[outcome],
      ...(problemCount > 0 && outcome !== "different" ? [`Skipped: ${problemCount}, listed above.`] : []),
    ]);
  return { outcome, queues, text };
}

export function rollbackReport({ outcome, queues }: RollbackResult): Report {
  const lines = queues.flatMap((queue) => {
    const others = countsText({
      "outdated jobs deleted": queue.outdated,
      "own jobs kept": queue.kept,
      "jobs given a new ID": queue.renumbered,
    });
    return [`${queue.queue} -> ${queue.source}  ${contentsText(queue)}`, ...(others ? [`  on BullMQ: ${others}`] : [])];
  });
  const endings = {
    "dry-run": `Would move ${totalText(queues)} back to BullMQ. Nothing was written.`,
    "rolled-back": `Moved ${totalText(queues)} back to BullMQ.`,
    "already-rolled-back": "These queues have nothing to move back. Nothing was written.",
  };
  const text = (problemCount: number) =>
    linesText([...lines, endings[outcome], ...(problemCount > 0 ? [`Problems: ${problemCount}, listed above.`] : [])]);
  return { outcome, queues, text };
}
