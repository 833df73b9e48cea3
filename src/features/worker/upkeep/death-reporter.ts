/**
 * Emits `dead`, or logs a line, for each job that dies in one of this worker's attempts or that its sweep reports. A
 * job that was cancelled on purpose gets no line, unless its clean-up has failed.
 *
 * The server hands each death to one worker, once. A crash or a lost reply after that loses the report, not the job.
 */

import { errorText } from "../../../core/support/error-text.ts";
import { loggedError } from "../../../core/support/logged-error.ts";
import { beforeTimeout } from "../../../core/support/timeout-after.ts";
import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { withoutRejectedValues } from "../../../protocol/mismatch-text.ts";
import { printable } from "../../../protocol/printable.ts";
import { quote } from "../../../protocol/quote.ts";
import { NAME_DEFAULT } from "../../../protocol/shared-values.ts";
import type { SweepDeath } from "../../command/reply/job/sweep.generated.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import { aliasText } from "../../deduplication/dedup-name.ts";
import { errorLine } from "../../job/error-line.ts";
import { cleanUpOf, readMarks } from "../../job/job-marks.ts";
import { stopOf } from "../../job/stop-cause.ts";
import { validated } from "../../payload/schema.ts";
import type { Attempt } from "../attempt/attempt.ts";
import { jobIdOf } from "../attempt/worker-job.ts";
import type { ClaimParts } from "../claim/claim-parts.ts";
import { DeadJob, type DeathCause, type JobDeath } from "../reporting/dead-job.ts";
import { diesOfCrashes } from "./poison-reporter.ts";

/** How long a report waits for the codec, the schema or the server. It is then made without what they add. */
const DETAILS_MS_MAX = 10_000;

/** A dead job, with its data if a run has decoded it. */
interface Subject extends Pick<TurnJob, "id" | "name" | "lane" | "opts" | "bytes"> {
  readonly jobId: string | undefined;
  readonly decoded?: { readonly data: unknown } | undefined;
}

/** Reports the deaths that one worker learns of. */
export class DeathReporter {
  readonly #worker: ClaimParts;
  readonly #pending = new Set<Promise<void>>();
  #isClosed = false;

  constructor(worker: ClaimParts) {
    this.#worker = worker;
  }

  /** Resolves when the deaths so far have been reported. */
  async ended(): Promise<void> {
    await Promise.all(this.#pending);
  }

  /** From now on, deaths are logged, because `closed` is the last event. */
  close(): void {
    this.#isClosed = true;
  }

  /** Reports an attempt whose job is dead. With `isHeard`, a `failed` listener has got it, so it needs no log line. */
  reportAttempt(attempt: Attempt, cause: DeathCause, isHeard: boolean): void {
    const { id, name, lane, opts, bytes } = attempt.claimed;
    // The job's parents may have died with it, which only a sweep reports.
    this.#worker.pace.quietFor(0);
    if (!this.#worker.reporter.events.isHandled("dead")) {
      if (!isHeard && !endsAsRequested(attempt, cause)) this.#log(attempt.claimed, cause.error);
      return;
    }
    const subject = { id, name, lane, opts, bytes, jobId: jobIdOf(opts), decoded: attempt.run.job };
    this.#track(this.#deathOf(attempt, cause).then((death) => this.#emit(subject, death)));
  }

  /** Reports a death that `SWEEP` has returned. */
  reportSwept({ id, reason, error, name, payload: bytes, alias, lane, cleanUp, opts }: SweepDeath): void {
    const subject = { id, name: textOf(name), lane: textOf(lane), opts: textOf(opts), bytes, jobId: aliasText(alias) };
    const text = this.#worker.settings.queues.texts.open(textOf(error));
    const death = {
      reason,
      error: new EchoMQError("job_failed", text, { details: { id } }),
      hasFailedCleanUp: cleanUpOf("dead", cleanUp || undefined) === "failed",
    };
    if (!this.#worker.reporter.events.isHandled("dead")) {
      if (needsWarning(death)) this.#log(subject, describe(reason, text));
      return;
    }
    this.#track(this.#emit(subject, death));
  }

  /** The server can know more than the attempt: of a late cancellation, or of the child that began a clean-up. */
  async #deathOf(attempt: Attempt, { error, isByChild }: DeathCause): Promise<JobDeath> {
    const { engine, queue: queueName } = this.#worker;
    const reading = readMarks(engine, { id: attempt.id, queueName }, "failed_child");
    const { stopCause, failed_child: child, hasUndosLeft } = (await this.#inTime(() => reading, undefined)) ?? {};
    const abort = attempt.abortReason;
    const cancel = stopCause ?? (abort?.code === "cancelled" ? stopOf(abort).cause : undefined);
    let reason: JobDeath["reason"] = "failed";
    if (cancel !== undefined) reason = cancel === "deadline" ? "deadline" : "cancelled";
    else if (child || isByChild) reason = "child";
    else if (diesOfCrashes(attempt)) reason = "crashed";
    return {
      reason,
      // Listeners pass it on to logs and error trackers.
      error: withoutRejectedValues(error),
      hasFailedCleanUp: hasUndosLeft === true || isEchoMQError(error, "clean_up_failed"),
    };
  }

  async #emit(subject: Subject, death: JobDeath): Promise<void> {
    const { actions, reporter } = this.#worker;
    const name = subject.name || NAME_DEFAULT;
    const data = subject.decoded === undefined ? await this.#decode(name, subject.bytes) : subject.decoded.data;
    const job = new DeadJob(actions, { ...subject, name, data, lane: subject.lane || undefined }, subject.opts);
    const isHeard = !this.#isClosed && reporter.events.emit("dead", job, death);
    if (!isHeard && needsWarning(death)) this.#log(subject, death.error);
  }

  async #decode(name: string, bytes: Bytes): Promise<unknown> {
    const { codec, resultBytesMax, schemas } = this.#worker.settings;
    const data = await this.#inTime(() => codec.decode(bytes, resultBytesMax), undefined);
    const schema = schemas?.[name];
    return schema === undefined ? data : await this.#inTime(() => validated(schema, data), data);
  }

  async #inTime<Value>(read: () => Value | Promise<Value>, fallback: Value): Promise<Value> {
    const reading = Promise.resolve()
      .then(read)
      .catch(() => fallback);
    return (await beforeTimeout(this.#worker.engine.ports.clock, reading, DETAILS_MS_MAX)) ? await reading : fallback;
  }

  #track(reporting: Promise<void>): void {
    this.#pending.add(reporting);
    void reporting.then(() => this.#pending.delete(reporting));
  }

  #log({ id, name }: Pick<Subject, "id" | "name">, error: unknown): void {
    const why = errorText(loggedError(error));
    this.#worker.reporter.warn(`job ${id} (${quote(name || NAME_DEFAULT)}) is dead: ${printable(errorLine(why))}`);
  }
}

function needsWarning({ reason, hasFailedCleanUp }: JobDeath): boolean {
  return reason !== "cancelled" || hasFailedCleanUp;
}

/** Whether a run ends with nothing but a requested cancellation. A deadline also cancels, but it is a failure. */
function endsAsRequested({ abortReason }: Attempt, { error }: DeathCause): boolean {
  const isRequested = abortReason?.code === "cancelled" && stopOf(abortReason).cause === "requested";
  return isRequested && isEchoMQError(error, "cancelled");
}

/** The cause of a death outside a handler, for the log. */
function describe(reason: JobDeath["reason"], error: string): string {
  if (reason === "expired") return "expired before starting";
  if (reason === "crashed") return `it reached the crash limit (${error})`;
  if (reason === "child") return `a child failed: ${error}`;
  return reason === "cancelled" ? `cancelled: ${error}` : error;
}
