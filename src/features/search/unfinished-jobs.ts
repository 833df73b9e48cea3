/** Finds out why an awaited job has not finished, for the error of a wait that has timed out. */

import type { Engine } from "../../core/engine/engine.ts";
import { statusOf } from "../../core/engine/node-status.ts";
import { within } from "../../core/support/with-deadline.ts";
import { quote } from "../../protocol/quote.ts";
import { isLive, isNameHandled, readWorkers, type WorkerInfo } from "../admin/worker-registry.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import type { TimeoutCause } from "../job/result-value.ts";
import { timeText } from "./activity-text.ts";
import { type JobSummary, readCandidate } from "./job-summary.ts";
import { withWait } from "./scheduled-waits.ts";
import { withStepFailures } from "./workflow-steps.ts";

/** How much longer than its timeout a wait may take to find the cause. */
const READ_MS_MAX = 500;

/** Explains the timeouts of one queue. Whatever cannot be read, as under a producer's ACL rules, is left out. */
export class UnfinishedJobs {
  readonly #engine: Engine;
  readonly #keys: QueueKeys;
  /** Waits often time out together, so they share a read of the registry. */
  #liveWorkers: Promise<WorkerInfo[] | undefined> | undefined;

  constructor(engine: Engine, queue: string) {
    this.#engine = engine;
    this.#keys = new QueueKeys(queue);
  }

  /** Never rejects. */
  async causeOf(id: string): Promise<TimeoutCause | undefined> {
    if (statusOf(this.#engine, this.#keys.base).state !== "ready") return undefined;
    const reading = Promise.all([this.#readJob(id).catch(() => undefined), this.#readLiveWorkers()]);
    if (!(await within(this.#engine.ports.clock, reading, READ_MS_MAX))) return undefined;
    const [job, workers] = await reading;
    return describe(this.#keys.queue, job, workers);
  }

  async #readJob(id: string): Promise<JobSummary | undefined> {
    const engine = this.#engine;
    const found = await readCandidate(engine, this.#keys, id);
    if (found === undefined) return undefined;
    const atSteps = await withStepFailures({ engine, queue: this.#keys.queue }, [found]).catch(() => undefined);
    const { job } = atSteps?.candidates[0] ?? found;
    return await withWait(engine, this.#keys, job).catch(() => job);
  }

  #readLiveWorkers(): Promise<WorkerInfo[] | undefined> {
    const engine = this.#engine;
    this.#liveWorkers ??= Promise.all([readWorkers({ engine, keys: this.#keys }), readServerNow(engine)])
      .then(([workers, now]) => workers.filter((worker) => isLive(worker, now)))
      .catch(() => undefined)
      .finally(() => {
        this.#liveWorkers = undefined;
      });
    return this.#liveWorkers;
  }
}

function describe(queue: string, job: JobSummary | undefined, workers: WorkerInfo[] | undefined): TimeoutCause {
  const { error: lastError, errorCode, retryingStep } = job ?? {};
  const nextAttemptAt = job?.isRetrying === true ? (retryingStep?.dueAt ?? job.dueAt) : undefined;
  const reason = workers === undefined || job?.state === "active" ? undefined : missingWorker(workers, job?.name);
  const code = errorCode === undefined || lastError?.includes(errorCode) ? "" : ` (${errorCode})`;
  const subject = retryingStep === undefined ? "Its last error" : `The last error of step ${quote(retryingStep.name)}`;
  const sentences = [
    reason === "no-worker" && `No live worker is registered for the queue ${quote(queue)}`,
    reason === "unknown-name" && `No live worker of the queue ${quote(queue)} handles the name ${quote(job?.name)}`,
    nextAttemptAt !== undefined && `Its next attempt is at ${timeText(nextAttemptAt)}`,
    nextAttemptAt === undefined && job?.isRetrying === true && job.state === "pending" && "Its next attempt is due",
    lastError !== undefined && `${subject}: ${lastError}${code}`,
  ];
  const details = Object.entries({ lastError, nextAttemptAt, step: retryingStep?.name, reason });
  return {
    sentences: sentences.filter((sentence) => sentence !== false),
    details: Object.fromEntries(details.filter(([, value]) => value !== undefined)),
  };
}

function missingWorker(live: WorkerInfo[], name: string | undefined): "no-worker" | "unknown-name" | undefined {
  if (live.length === 0) return "no-worker";
  return name === undefined || isNameHandled(live, name) ? undefined : "unknown-name";
}
