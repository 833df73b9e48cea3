/** What to do about blocked and dead jobs. test/unit/cli/scenarios/ runs each of these commands as it is printed. */

import { quote } from "../../protocol/quote.ts";
import { type JobPlace, readEach } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readCaller } from "../flow/read/flow-parents.ts";
import type { BlockedState } from "../job/blocked-state.ts";
import { readDeathReason } from "../job/death-cause.ts";
import type { JobSummary } from "../search/job-summary.ts";
import { commandText, QUOTED_NAMES_MAX, type QueueCheck } from "./queue-check.ts";

type BlockedJob = BlockedState & Pick<JobSummary, "id" | "cleanUp" | "isCancelled">;

/** Advises on the first of `count` blocked workflows. */
export async function unblockText(check: QueueCheck, job: BlockedJob, count: number): Promise<string> {
  const { id, reason, stopped, child, part } = job;
  const place = { id, queueName: check.keys.queue };
  const explain = explainText(check, child ?? place);
  if (reason !== "failing") return `See the difference with ${explain}, and deploy code that matches its steps.`;
  const caller = await readCaller(check.engine, place);
  // The job may move on before anyone reads this. `retry` would override a cancellation, and `promote` end a sleep.
  const one = commandText(check, "search", "--id", id, "--blocked", "--promote");
  const all = commandText(check, "search", "--blocked", "--promote");
  const isEnding = part === "undo" || job.cleanUp !== undefined || job.isCancelled === true;
  const sentences = [
    `Fix the error that ${explain} shows.`,
    stopped === undefined
      ? `The next retry follows within ten minutes, or at once with ${count > 1 ? all : one}.`
      : `Its automatic retries have stopped, so check whether the step has taken effect before you run ${one}.`,
    // A stopped job may have outlived its idempotency key, so those are checked before they are resumed in bulk.
    count > 1 && stopped !== undefined && `Once you have checked them all, run ${all}.`,
    check.isPaused && "No retry runs while the queue is paused.",
    caller !== undefined && `A workflow called it: see ${explainText(check, caller)}.`,
    !isEnding && caller === undefined && `To give it up, run ${commandText(check, "cancel", id)}.`,
    child === undefined && (part === "undo" || (part === "step" && !isEnding)) && byHandText(check, job, part),
  ];
  return sentences.filter(Boolean).join(" ");
}

/** Without the pause, an automatic retry could succeed while the operator does the same work. */
function byHandText(check: QueueCheck, { id, expected = "" }: BlockedJob, part: "step" | "undo"): string {
  const record =
    part === "undo"
      ? commandText(check, "complete-undo", id, expected)
      : `${commandText(check, "complete-step", id, expected)} followed by any result as JSON`;
  const pause = `first run ${commandText(check, "pause")}, and check that the job is not active and still blocked`;
  return `To do the ${part} by hand, ${pause}. Afterwards, run ${record}, and ${commandText(check, "resume")}.`;
}

/** Advises on each name among the `reported` jobs. A retry by name would also reach that name's other `dead` jobs. */
export async function retryDeadText(check: QueueCheck, reported: JobSummary[], dead: JobSummary[]): Promise<string> {
  const names = [...new Set(reported.map(({ name }) => name))].sort();
  const texts = await readEach(names.slice(0, QUOTED_NAMES_MAX), (name) => {
    const own = reported.filter((job) => job.name === name);
    return retryNameText(check, name, own.length === 1 ? own : dead);
  });
  if (names.length > texts.length) texts.push(`For the other names, see ${commandText(check, "search", "dead")}.`);
  return texts.join(" ");
}

async function retryNameText(check: QueueCheck, name: string, dead: JobSummary[]): Promise<string> {
  const { engine, keys } = check;
  const jobs = dead.filter((job) => job.name === name).map((job) => ({ ...job, queueName: keys.queue }));
  const caller = (await readEach(jobs, (job) => readCaller(engine, job))).find(Boolean);
  if (caller !== undefined)
    return `A workflow called ${quote(name)}, and may have undone or replaced that work. Start from each job's parent, as with ${explainText(check, caller)}.`;
  if ((await readEach(jobs, (job) => readDeathReason(engine, job))).includes("expired"))
    return `Jobs named ${quote(name)} expired before they started, so a retry would run them late. Add workers, or raise their expireIn.`;
  const [job] = jobs;
  // A retry by name also reaches jobs that this check has not seen, which a workflow may have called.
  if (job === undefined || jobs.length > 1)
    return `Preview a retry with ${commandText(check, "search", "dead", "--name", name, "--newer-than", "1h", "--retry", "--dry-run")}, with a longer time if the deaths began earlier. Read its warnings, remove any job that should not run again, and repeat it without --dry-run.`;
  // Unlike a single retry, a bulk retry skips a job that was cancelled since or must not go on, and says why.
  const retry = commandText(check, "search", "dead", "--id", job.id, "--retry");
  return `Then run ${retry}, or remove the job if it should not run again.`;
}

function explainText(check: QueueCheck, { id, queueName }: JobPlace): string {
  return commandText({ ...check, keys: new QueueKeys(queueName) }, "explain", id);
}
