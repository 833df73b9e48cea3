/** Fetches jobs, renews their locks and moves them out of `active`. A lock is a lease whose owner is the token. */

import type { KeepJobs, MinimalJob, MoveToDelayedOpts, MoveToWaitingChildrenOpts, RetryJobOpts } from "bullmq";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import { KEEP_ALL } from "../../../protocol/shared-values.ts";
import { FINISH_REF, FINISH_TOKEN, type NextJob } from "../cycle-batcher.ts";
import { CONNECTION_CLOSED, connectionClosed, jobError } from "../errors.ts";
import type { HeldJobs } from "../held-jobs.ts";
import { changeJob } from "../job-changes.ts";
import { rememberLongId } from "../long-ids.ts";
import { queueNameOf, refOf } from "../names.ts";
import { type QueueStore, whole } from "../queue-store.ts";
import type { BackendConnection } from "./backend-connection.ts";

type Retention = boolean | number | KeepJobs | undefined;
type Failure = { readonly failedReason?: string; readonly stacktrace?: string } | undefined;
type FinishingJob = Pick<MinimalJob, "id" | "parentKey">;
interface Finished {
  result: NextJob | [];
  finishedOn: number;
}

const KEEP_EVERY_JOB = String(KEEP_ALL);
const KEEP_NONE = ["keep", "0", "0", "0"];
const KEEP_UNLIMITED = ["keep", KEEP_EVERY_JOB, "0", "0"];
const NO_ATTEMPT = ["count", "deferred", "1"];

const tokenOf = (token: string | number | undefined): Bytes => bytesOf(String(token ?? "")) || "-";
const messageOf = (reason: string | number | undefined): Bytes => bytesOf(String(reason ?? ""));

function failureSteps(fields: Failure): Bytes[] {
  if (fields === undefined) return [];
  return ["failure", messageOf(fields.failedReason), "set", "stacktrace", messageOf(fields.stacktrace)];
}

export class WorkerMethods {
  readonly #store: QueueStore;
  readonly #connection: BackendConnection;
  readonly #held: HeldJobs;

  constructor(connection: BackendConnection) {
    this.#store = connection.store;
    this.#connection = connection;
    this.#held = connection.held;
  }

  async moveToActive(token: string): Promise<NextJob> {
    const claim = this.#connection.presence?.isPaused === true ? undefined : tokenOf(token);
    return (await this.#connection.cycles.send({ token: claim })).next ?? [null, 0, 0, 0];
  }

  moveToCompleted(
    job: FinishingJob,
    returnValue: unknown,
    retention: Retention,
    token: string,
    fetchNext: boolean,
  ): Promise<Finished> {
    const step = ["done", "", tokenOf(token), bytesOf(JSON.stringify(returnValue) ?? "null")];
    return this.#finish(job, step, retention ?? this.#connection.opts.removeOnComplete, fetchNext);
  }

  moveToFailed(
    job: FinishingJob & Pick<MinimalJob, "opts">,
    ...[reason, retention, token, fetchNext, fields]: [string, Retention, string, boolean, Failure?]
  ): Promise<Finished> {
    // A closing worker stops waiting for the server. That is not the job's fault, so the job is left to run again.
    if (reason === CONNECTION_CLOSED && this.#connection.hasAbandonedCall) return Promise.reject(connectionClosed());
    const step = [
      "fail",
      "",
      tokenOf(token),
      messageOf(reason),
      messageOf(fields?.stacktrace),
      whole(job.opts.attempts),
    ];
    return this.#finish(job, step, retention ?? this.#connection.opts.removeOnFail, fetchNext);
  }

  async moveToDelayed(
    jobId: string,
    timestamp: number,
    delay: number,
    token = "0",
    opts: MoveToDelayedOpts = {},
  ): Promise<NextJob | []> {
    const steps = [
      "owner",
      tokenOf(token),
      "move",
      "scheduled",
      whole(timestamp + Math.max(delay, 0)),
      "set",
      "delay",
      whole(delay),
    ];
    const held = this.#held.release(jobId, tokenOf(token));
    await changeJob(this.#store, { command: "moveToDelayed", jobId }, [
      ...steps,
      ...failureSteps(opts.fieldsToUpdate),
      ...(opts.skipAttempt ? NO_ATTEMPT : []),
    ]);
    if (opts.fieldsToUpdate !== undefined) this.#held.record(held, "scheduled");
    const next = opts.fetchNext && this.#connection.closing === undefined ? await this.moveToActive(token) : undefined;
    if (next?.[0]) return next;
    // An empty reply carries no due time, so the worker has to ask again.
    this.#connection.wakeup.signal();
    return [];
  }

  async moveToWaitingChildren(
    jobId: string,
    token: string,
    { child }: MoveToWaitingChildrenOpts = {},
  ): Promise<boolean> {
    const childId = child ? ((await this.#store.other(queueNameOf(child.queue)).job(refOf(child.id)))?.id ?? "-") : "";
    const move = ["move", "awaiting_children", whole(this.#store.session.now()), ...NO_ATTEMPT];
    const [verdict] = await this.#store.edit(refOf(jobId), "waits", childId, "owner", tokenOf(token), ...move);
    if (verdict === "ok") this.#held.release(jobId, tokenOf(token));
    if (verdict === "ok" || verdict === "no_children") return verdict === "ok";
    throw jobError(verdict, { command: "moveToWaitingChildren", jobId });
  }

  async moveJobFromActiveToWait(jobId: string, token = "0"): Promise<number> {
    this.#held.release(jobId, tokenOf(token));
    const [[verdict], ttl] = await Promise.all([
      this.#store.edit(refOf(jobId), "owner", tokenOf(token), "move", "front", "0", ...NO_ATTEMPT),
      this.#store.command<number>("PTTL", "limiter"),
    ]);
    if (verdict !== "ok" && verdict !== "state") throw jobError(verdict, { command: "moveJobFromActiveToWait", jobId });
    return Math.max(ttl, 0);
  }

  async retryJob(jobId: string, lifo: boolean, token = "0", opts: RetryJobOpts = {}): Promise<void> {
    const held = this.#held.release(jobId, tokenOf(token));
    await changeJob(this.#store, { command: "retryJob", jobId }, [
      "owner",
      tokenOf(token),
      "promote",
      "move",
      lifo ? "front" : "back",
      "0",
      ...failureSteps(opts.fieldsToUpdate),
    ]);
    this.#held.record(held, "scheduled");
  }

  async extendLock(jobId: string, token: string, duration: number): Promise<number> {
    const [verdict] = await this.#store.edit(refOf(jobId), "owner", tokenOf(token), "extend", whole(duration));
    return verdict === "ok" ? 1 : 0;
  }

  async extendLocks(jobIds: string[], tokens: string[], duration: number): Promise<string[]> {
    const extended = await Promise.all(jobIds.map((id, at) => this.extendLock(id, tokens[at] ?? "", duration)));
    return jobIds.filter((_, at) => extended[at] === 0);
  }

  #keepStep(retention: Retention): readonly Bytes[] {
    if (retention === true) return KEEP_NONE;
    if (retention === false || retention === undefined) return KEEP_UNLIMITED;
    const rule: { count?: number; age?: number; limit?: number } =
      typeof retention === "number" ? { count: retention } : retention || {};
    const { count = -1, age, limit = 1000 } = rule;
    const cutoff = age === undefined ? 0 : this.#store.session.now() - age * 1000;
    return ["keep", count < 0 ? KEEP_EVERY_JOB : whole(count), whole(cutoff), whole(limit)];
  }

  /** Fills in the job reference of the step `finish`, and sends it. */
  async #finish(
    { id: jobId, parentKey }: FinishingJob,
    finish: Bytes[],
    retention: Retention,
    fetchNext: boolean,
  ): Promise<Finished> {
    const token = finish[FINISH_TOKEN] ?? "";
    const held = this.#held.release(jobId, token);
    finish[FINISH_REF] = held?.id ?? refOf(jobId);
    rememberLongId(this.#store, jobId, { isChild: Boolean(parentKey) });
    const fetches = fetchNext && this.#connection.closing === undefined && this.#connection.presence?.isPaused !== true;
    const { verdict, next, now } = await this.#connection.cycles.send({
      finish,
      keep: this.#keepStep(retention),
      token: fetches ? token : undefined,
    });
    if (verdict !== "ok") throw jobError(verdict, { command: "moveToFinished", jobId });
    this.#held.record(held, finish[0] === "done" ? "completed" : "dead");
    return { result: next?.some(Boolean) ? next : [], finishedOn: now };
  }
}
