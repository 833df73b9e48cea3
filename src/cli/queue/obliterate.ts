/**
 * `echomq obliterate`: deletes all of a queue's keys. Preconditions are checked before prompting.
 */

import type { QueueCore } from "../../features/queue/queue.ts";
import { CONTEXT } from "../../features/queue/queue-context.ts";
import { assertQueueOwesNoUndo } from "../../features/search/obliterated-undos.ts";
import { CliError } from "../cli-error.ts";
import { defineQueueCommand } from "../connection/define-command.ts";
import type { QueueCall } from "../connection/server-command.ts";
import { DRY_RUN_OPTION, YES_OPTION } from "../terminal/confirm.ts";
import { withLossFlags } from "../terminal/lost-work.ts";
import { jobCount, printable, shellWord } from "../terminal/printable.ts";
import { type Removal, type RemovalOptions, type RemovalPreview, runRemoval } from "./removal.ts";

export const obliterateCommand = defineQueueCommand<RemovalOptions>({
  name: "obliterate",
  summary: "delete a queue and all its data",
  description:
    "Delete a queue with all its jobs, lanes, settings and counters, after confirmation. Without --force, it " +
    "must be paused, and have no active jobs or pending undos. Stop producers first: jobs added during deletion may survive. " +
    "Ctrl-C stops after the current batch and leaves the queue paused. Rerun the command to continue.",
  example: "obliterate mail --force",
  isReadonly: false,
  declare: (command) =>
    command
      .option("--force", "pause the queue and also delete active jobs, and undos and refunds that then never run")
      .option(...DRY_RUN_OPTION)
      .option(...YES_OPTION),
  run: (call) => runRemoval(call, removalOf(call)),
});

function removalOf({ queue, options }: QueueCall<RemovalOptions>): Removal {
  const force = options.force === true;
  return {
    wish: { force },
    // An empty queue can still have settings, counters and a pause flag.
    isAlwaysDue: true,
    preview: async (core) => await inspect(core, { isChecked: !force }),
    remove: async (core, { total }, { onProgress }) => {
      await core.obliterate({ force, onProgress }).catch(withLossFlags);
      return total;
    },
    successText: () => `the queue ${printable(queue)} was deleted`,
    interrupted: "; the queue is paused; rerun the command to continue",
  };
}

/** Counts the jobs. Throws if deletion requires `--force`. */
async function inspect(core: QueueCore, { isChecked }: { readonly isChecked: boolean }): Promise<RemovalPreview> {
  const queue = core.name;
  const [counts, sizes, isPaused] = await Promise.all([
    core.getJobCounts("pending", "active", "scheduled", "awaiting_children", "dead"),
    core.jobs.getSizes(queue, ["completed"]),
    core.isPaused(),
  ]);
  if (isChecked && !isPaused) {
    const line = `echomq pause ${shellWord(queue)}`;
    throw new CliError("failed", `the queue is not paused: ${line}, or use --force`, { code: "not_paused" });
  }
  if (isChecked && counts.active > 0) {
    const what = `${jobCount(counts.active)} ${counts.active === 1 ? "is" : "are"} active`;
    throw new CliError("failed", `${what}: wait for them, or use --force`, { code: "jobs_active" });
  }
  if (isChecked) await assertQueueOwesNoUndo(core[CONTEXT]).catch(withLossFlags);
  const jobs = { ...counts, completed: sizes.completed };
  const total = Object.values(jobs).reduce((sum, count) => sum + count, 0);
  const parts = Object.entries(jobs).filter(([, count]) => count > 0);
  const list = parts.map(([word, count]) => `${word} ${count}`).join(", ");
  const held = total === 0 ? "no jobs" : `${jobCount(total)} (${list})`;
  return { total, text: `the queue ${printable(queue)} with ${held}, its settings and counters`, details: { jobs } };
}
