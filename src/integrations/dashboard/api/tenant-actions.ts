/** Pauses, resumes and erases one tenant's jobs, in every queue that the dashboard shows. */

import * as v from "valibot";
import { canStall } from "../../../core/support/timer-time.ts";
import type { Erasure, NotErased } from "../../../features/across/erasure-report.ts";
import { everyQueue, TenantQueues } from "../../../features/across/tenant-queues.ts";
import { type JobPlace, readEach } from "../../../features/command/job-place.ts";
import { counted } from "../../../features/health/queue-check.ts";
import { queuePauseWarnings } from "../../../features/queue/change-warnings.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { COUNTED_QUEUES_MAX, isLanePaused, pauseFacts, shownQueues, TENANT, tenantIn } from "../tenant-scope.ts";
import { type Basis, endpoint, FORCE, OPTIONAL_TEXT, partlyApplied, type Services, TEXT, warned } from "./endpoint.ts";

/** These actions have no queue of their own, so the page names the one that stores the receipt of its request. */
const HOME = { home: OPTIONAL_TEXT };

/** How long an erasure waits for handlers and undos. A proxy usually gives a request a minute. */
const ERASE_TIMEOUT = "10s";

/** The most jobs in each list of a result, and the most paused queues that it names. */
const LISTED_JOBS_MAX = 50;
const WARNINGS_MAX = 5;

/** Pauses or resumes a lane in every queue. */
export const changeTenant = endpoint(
  { ...HOME, lane: TEXT, change: v.picklist(["pause", "resume"]) },
  async (services, { lane, change }) => {
    const queues = await shownQueues(services);
    const jobs = tenantIn(services, { lane }, queues);
    await jobs[change]().catch(after(`The lane may have been ${change}d in some queues`));
    const warnings = change === "resume" ? await readEach(queues, queuePauseWarnings) : [];
    const done = `The lane was ${change}d in ${counted(queues.length, "queue")}.`;
    return { done, ...warned(warnings.flat().slice(0, WARNINGS_MAX)) };
  },
);

/** A resume must not lift a pause that a colleague has set since, in any queue. */
export const ON_TENANT_PAUSE: Basis<{ lane: string }> = {
  subject: ({ lane }) => `tenant:${lane}`,
  describe: (_, { was, now }) => {
    if (was === "") return "The lane has already been paused, in some or all queues.";
    return now === "" ? "The lane has already been resumed." : "The lane has been paused or resumed in some queues.";
  },
  async read(_, { lane }, services) {
    const queues = (await shownQueues(services)).slice(0, COUNTED_QUEUES_MAX);
    const paused = await readEach(queues, async (queue) => ((await isLanePaused(queue, lane)) ? [queue.name] : []));
    return pauseFacts(paused.flat());
  },
};

/** Erases the tenant. If something is left, the reply lists it, and has `incomplete`. */
export const eraseTenant = endpoint(
  { ...HOME, ...TENANT, force: FORCE },
  async (services, { home: _, force = false, ...tenant }) => {
    const past = new TenantQueues(services.engine);
    const jobs = tenantIn(services, tenant, [], () => erasedQueues(services, past));
    // A test world's clock stands still, and `erase` does not wait there by default.
    const timeout = canStall(services.engine.ports.clock) ? ERASE_TIMEOUT : undefined;
    try {
      return resultOf(services, await jobs.erase({ force, timeout }).catch(ifNotErased));
    } finally {
      await past.close();
    }
  },
);

/** Adds the queues of which only history is left, unless the dashboard has a list of queues. */
async function erasedQueues(services: Services, past: TenantQueues): Promise<QueueCore[]> {
  const shown = await shownQueues(services);
  if (services.options.queues !== undefined) return shown;
  const names = new Set(await everyQueue(services.engine)).difference(new Set(shown.map(({ name }) => name)));
  return [...shown, ...past.open([...names])];
}

type Outcome = Erasure & Partial<NotErased>;

function ifNotErased(error: unknown): Outcome {
  if (isEchoMQError(error, "not_erased")) return error.details as unknown as Outcome;
  return after("Some of the tenant's data may have been erased")(error);
}

/** A child can be in a queue that the dashboard leaves out. It is counted, but not named. */
function resultOf({ directory }: Services, outcome: Outcome) {
  const { jobs, pastJobs, schedulers, forcedCount, left, leftCount = 0, unchecked = [] } = outcome;
  const listed = <Job extends JobPlace>(all: readonly Job[] = []) =>
    all.filter(({ queueName }) => directory.isShown(queueName)).slice(0, LISTED_JOBS_MAX);
  const erased = [counted(jobs, "job"), counted(schedulers, "scheduler"), `the history of ${counted(pastJobs, "job")}`];
  const removed = `Removed ${new Intl.ListFormat("en-GB").format(erased)}.`;
  return {
    count: jobs,
    done: `${left === undefined ? "The tenant was erased." : "The tenant is not erased yet."} ${removed}`,
    ...(left !== undefined && { incomplete: { code: "not_erased", applied: removed } }),
    left: listed(left),
    leftCount,
    unchecked,
    givenUp: listed(outcome.givenUp),
    notRun: listed(outcome.notRun),
    forcedCount,
  };
}

/** A rejection handler for an action that is not atomic. */
function after(applied: string): (error: unknown) => never {
  return (error) => {
    throw partlyApplied(error, `${applied} before this error.`);
  };
}
