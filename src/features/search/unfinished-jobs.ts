/** Finds out why an awaited job has not finished, for the error of a wait that has timed out. */

import type { Engine } from "../../core/engine/engine.ts";
import { statusOf } from "../../core/engine/node-status.ts";
import { within } from "../../core/support/with-deadline.ts";
import { quote } from "../../protocol/quote.ts";
import { isLive, isNameHandled, readWorkers, type WorkerInfo } from "../admin/worker-registry.ts";
import { Jobs } from "../command/job-commands.ts";
import type { JobPlace } from "../command/job-place.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import { withCause } from "../job/error-line.ts";
import type { TimeoutCause } from "../job/result-value.ts";
import { readCalledJobs } from "../steps/reading.ts";
import { timeText } from "./activity-text.ts";
import { type JobSummary, readCandidate } from "./job-summary.ts";
import { withWait } from "./scheduled-waits.ts";
import { withStepFailures } from "./workflow-steps.ts";

/** How much longer than its timeout a wait may take to find the cause. */
const READ_MS_MAX = 500;

/** How many called jobs are examined for one timeout, at any depth. */
const CALLED_JOBS_MAX = 10;

/** What can keep a queue's jobs from starting. */
interface QueueStatus {
  readonly liveWorkers: WorkerInfo[] | undefined;
  readonly isPaused: boolean;
}

/** Explains the timeouts of one queue. Whatever cannot be read, as under a producer's ACL rules, is left out. */
export class UnfinishedJobs {
  readonly #engine: Engine;
  readonly #keys: QueueKeys;
  /** Waits often time out together, so they share the reads of a queue's status. */
  readonly #statusReads = new Map<string, Promise<QueueStatus>>();

  constructor(engine: Engine, queue: string) {
    this.#engine = engine;
    this.#keys = new QueueKeys(queue);
  }

  /** Never rejects. */
  async causeOf(id: string): Promise<TimeoutCause | undefined> {
    if (statusOf(this.#engine, this.#keys.base).state !== "ready") return undefined;
    const { clock } = this.#engine.ports;
    const until = clock.now() + READ_MS_MAX;
    const place = { id, queueName: this.#keys.queue };
    const reading = this.#examine(place);
    if (!(await within(clock, reading, READ_MS_MAX))) return undefined;
    const { cause, mayWaitForCall } = await reading;
    if (!mayWaitForCall) return cause;
    const following = this.#causeInCalls(place, until).catch(() => undefined);
    return (await within(clock, following, Math.max(0, until - clock.now()))) ? ((await following) ?? cause) : cause;
  }

  async #examine(place: JobPlace): Promise<{ cause: TimeoutCause; mayWaitForCall: boolean }> {
    const [job, status] = await Promise.all([
      this.#readJob(place).catch(() => undefined),
      this.#readStatus(place.queueName),
    ]);
    const cause = describe(place.queueName, job, status);
    const isFailing = job?.isRetrying === true || job?.blocked?.stopped !== undefined;
    const mayWaitForCall = job?.isWorkflow === true && !isFailing && cause.details["reason"] === undefined;
    return { cause, mayWaitForCall };
  }

  /** A workflow that waits at `step.call` has no error of its own, so this finds the nearest child that is held up. */
  async #causeInCalls(parent: JobPlace, until: number): Promise<TimeoutCause | undefined> {
    const called = await readCalledJobs(this.#engine, parent);
    // The list grows while it is walked.
    for (const [at, child] of called.entries()) {
      if (at === CALLED_JOBS_MAX || this.#engine.ports.clock.now() > until) break;
      const { cause, mayWaitForCall } = await this.#examine(child);
      if (mayWaitForCall) called.push(...(await readCalledJobs(this.#engine, child)));
      else if (cause.sentences.length > 0) {
        return {
          sentences: [`It waits for job ${child.id} in the queue ${quote(child.queueName)}`, ...cause.sentences],
          details: { ...cause.details, childId: child.id },
        };
      }
    }
    return undefined;
  }

  async #readJob({ id, queueName: queue }: JobPlace): Promise<JobSummary | undefined> {
    const engine = this.#engine;
    const keys = new QueueKeys(queue);
    const found = await readCandidate(engine, keys, id);
    if (found === undefined) return undefined;
    const atSteps = await withStepFailures({ engine, queue }, [found]).catch(() => undefined);
    const { job } = atSteps?.candidates[0] ?? found;
    return await withWait(engine, keys, job).catch(() => job);
  }

  #readStatus(queue: string): Promise<QueueStatus> {
    const read = () => readStatus(this.#engine, queue).finally(() => this.#statusReads.delete(queue));
    return this.#statusReads.getOrInsertComputed(queue, read);
  }
}

async function readStatus(engine: Engine, queue: string): Promise<QueueStatus> {
  const [liveWorkers, isPaused] = await Promise.all([
    Promise.all([readWorkers({ engine, keys: new QueueKeys(queue) }), readServerNow(engine)])
      .then(([workers, now]) => workers.filter((worker) => isLive(worker, now)))
      .catch(() => undefined),
    new Jobs(engine).isPaused(queue).catch(() => false),
  ]);
  return { liveWorkers, isPaused };
}

function describe(queue: string, job: JobSummary | undefined, status: QueueStatus): TimeoutCause {
  const { error: lastError, errorCause, errorCode, retryingStep } = job ?? {};
  const nextAttemptAt = job?.isRetrying === true ? (retryingStep?.dueAt ?? job.dueAt) : undefined;
  const reason = job?.state === "active" ? undefined : hindrance(status, job?.name);
  const error = withCause(lastError ?? "", errorCause);
  const code = errorCode === undefined || error.includes(errorCode) ? "" : ` (${errorCode})`;
  const subject = retryingStep === undefined ? "Its last error" : `The last error of step ${quote(retryingStep.name)}`;
  const sentences = [
    reason === "no-worker" && `No live worker is registered for the queue ${quote(queue)}`,
    reason === "unknown-name" && `No live worker of the queue ${quote(queue)} handles the name ${quote(job?.name)}`,
    reason === "paused" && `The queue ${quote(queue)} is paused`,
    nextAttemptAt !== undefined && `Its next attempt is at ${timeText(nextAttemptAt)}`,
    nextAttemptAt === undefined && job?.isRetrying === true && job.state === "pending" && "Its next attempt is due",
    lastError !== undefined && `${subject}: ${error}${code}`,
  ];
  const details = Object.entries({ lastError, nextAttemptAt, step: retryingStep?.name, reason });
  return {
    sentences: sentences.filter((sentence) => sentence !== false),
    details: Object.fromEntries(details.filter(([, value]) => value !== undefined)),
  };
}

function hindrance(
  { liveWorkers, isPaused }: QueueStatus,
  name: string | undefined,
): "no-worker" | "unknown-name" | "paused" | undefined {
  if (liveWorkers?.length === 0) return "no-worker";
  if (liveWorkers !== undefined && name !== undefined && !isNameHandled(liveWorkers, name)) return "unknown-name";
  return isPaused ? "paused" : undefined;
}
