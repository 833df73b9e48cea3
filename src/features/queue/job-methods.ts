/** The methods of `Queue` that read or change one job by its ID. */

import { warnIfShared } from "../../core/engine/shared-mode-warnings.ts";
import { KEEP_LOGS_DEFAULT, KEEP_LOGS_MAX, PRIORITY_MAX } from "../../core/support/defaults.ts";
import { checkedDelayMs, type Duration } from "../../core/support/duration.ts";
import { assertWhole } from "../../core/support/option-check.ts";
import { arrayOf, bytesFrom, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import type { StateAnswer } from "../../protocol/registry.generated.ts";
import { assertReason } from "../admin/control-arguments.ts";
import { type Explanation, explainJob } from "../admin/explain.ts";
import type { PriorityOptions } from "../command/queue-order.ts";
import { removeJob } from "../flow/flow-removal.ts";
import { type FlowRetry, retryFlow } from "../flow/flow-retry.ts";
import { type CancelOutcome, delayJob, promoteJob } from "../flow/job-actions.ts";
import { storedJob } from "../job/job.ts";
import {
  type CancelOptions,
  checkedRetry,
  isForced,
  type RemoveOptions,
  type RetryFlowOptions,
  type RetryOptions,
  type RetryOutcome,
  type RetryState,
  removesChildren,
  skipsFailedChildren,
} from "../job/job-arguments.ts";
import { type LogEntry, readLogEntries } from "../job/log-entries.ts";
import type { AnyResultOf } from "../job/result-types.ts";
import { readOverrides } from "../job/stored-options.ts";
import type { WatchEvent, WatchOptions } from "../output/watch-event.ts";
import { encodePayload } from "../payload/json-codec.ts";
import type { SendOutcome } from "../steps/journal/step-commands.ts";
import type { MessageFor } from "../steps/messages/send-message.ts";
import { cancelWorkflow } from "../steps/operator/cancel-workflow.ts";
import { readSteps, type StepInfo } from "../steps/operator/read-steps.ts";
import { retrySingle } from "../steps/operator/single-retry.ts";
import { AddingMethods } from "./adding-methods.ts";
import { CONTEXT, type QueueContext } from "./queue-context.ts";
import type { PayloadMap } from "./queue-options.ts";
import type { StoredJobOf } from "./queue-types.ts";

/** A part of `Queue`; see queue.ts. */
export abstract class JobMethods<Payloads extends PayloadMap<Payloads>> extends AddingMethods<Payloads> {
  /** Returns a job, or `undefined` if it does not exist, for example because it was deleted on completion. */
  async getJob(id: string): Promise<StoredJobOf<Payloads> | undefined> {
    const context = this[CONTEXT].requireOpen();
    const own = await context.idOf(id);
    const row = await context.jobs.getRow(context.queue, own);
    if (row === undefined) return undefined;
    return (await storedJob(context, own, row)) as unknown as StoredJobOf<Payloads>;
  }

  /** Returns the job's current state, or `absent` if it no longer exists. */
  async getState(id: string): Promise<StateAnswer> {
    const context = this[CONTEXT].requireOpen();
    return await context.jobs.getState(context.queue, await context.idOf(id));
  }

  /**
   * Explains why a job is or is not running, as structured `reasons` and readable `text`. Read-only.
   *
   * @throws EchoMQError `invalid_id` for a malformed id.
   */
  async explain(id: string): Promise<Explanation> {
    const context = this[CONTEXT].requireOpen();
    const own = await context.idOf(id);
    return await explainJob({ engine: context.engine, keys: context.keys }, own);
  }

  /** Returns a job's stored steps in the order in which they started: what it has done, and what it waits for. */
  async getSteps(id: string): Promise<StepInfo[] | "gone"> {
    const context = this[CONTEXT].requireOpen();
    const decode = (bytes: string) => context.codec.decodeResult(bytes, context.payloadBytesMax);
    return await readSteps(context.engine, await context.placeOf(id), decode);
  }

  /**
   * Follows a job live. Yields its present state, steps and progress, its output so far, and then every change. The
   * last event is `completed`, `dead` or `gone`. It waits through outages.
   *
   * @throws EchoMQError `invalid_option`, `invalid_job_id`; while iterating, `closed` and what decoding throws.
   * @example
   * for await (const event of queue.watch(id)) if (event.type === "output") console.log(event.data);
   */
  watch<Chunk = unknown, Result = AnyResultOf<Payloads>>(
    id: string,
    options: WatchOptions = {},
  ): AsyncGenerator<WatchEvent<Chunk, Result>, void, undefined> {
    return this[CONTEXT].requireOpen().watches.watch(id, options) as AsyncGenerator<
      WatchEvent<Chunk, Result>,
      void,
      undefined
    >;
  }

  /**
   * Sends a message to a job's `step.wait`. It is kept until a wait takes it. With the option `add`, it also adds
   * the job if there is none, and can throw what `add` throws.
   *
   * @throws EchoMQError `invalid_name`, `invalid_payload`, `payload_too_large`, or `full` if the job has buffered 1000
   *   messages or 16 MiB.
   * @example
   * await queue.send("order-4711", "approve", { by: "ada" }, { key: "click-1" });
   */
  async send<Messages = Record<string, unknown>>(
    id: string,
    ...message: MessageFor<Payloads, NoInfer<Messages>>
  ): Promise<SendOutcome> {
    const context = this[CONTEXT].requireOpen();
    const encode = (data: unknown) => context.codec.encodeResult(data, context.payloadBytesMax);
    const { engine, queue, adder } = context;
    const locate = () => context.placeOf(id);
    return await context.messages.send(
      { engine, id, locate, encode, addTarget: { engine, queue, adder, jobId: id } },
      message,
    );
  }

  /**
   * Cancels a job from any process. Returns `removed` for a waiting or scheduled job, `marked` for an active one, and
   * `gone` for a missing or finished one.
   *
   * An active job's signal is aborted immediately, or without pub/sub at the next renewal (a third of the lease). If
   * the handler throws or exceeds `stopGrace`, the job is dead with `reason` as its error. If it returns, the job
   * completes. A job that has started a step is always `marked`: its pending step throws, and it dies after its
   * clean-up.
   *
   * @param reason passed to the handler and stored; at most 4096 bytes.
   * @throws EchoMQError `invalid_option`, `invalid_id`.
   */
  cancel(id: string, reason?: string): Promise<"marked" | "removed" | "gone">;
  /** With `force`, a job that would be `marked` is `dead` at once. Its steps stay stored, and none of its code runs. */
  cancel(id: string, reason: string | undefined, options: CancelOptions | undefined): Promise<CancelOutcome>;
  async cancel(id: string, reason = "", options?: CancelOptions): Promise<CancelOutcome> {
    const context = this[CONTEXT].requireOpen();
    assertReason(reason);
    const force = isForced(options);
    const outcome = await cancelWorkflow(context.engine, await context.placeOf(id), reason, force);
    if (outcome === "marked") warnIfShared(context.engine, context.logger, "cancel() of an active job");
    return outcome;
  }

  /**
   * Removes a job in any state, unless it is locked. If it is running, its handler's signal is aborted.
   *
   * @throws EchoMQError `unknown_option` or `invalid_option`, before anything is removed.
   */
  remove(id: string, options: RemoveOptions | undefined): Promise<"ok" | "gone" | "locked">;
  /** Removes a job in any state, unless it is locked, and leaves its children. A running handler is aborted. */
  remove(id: string): Promise<"ok" | "gone" | "locked">;
  async remove(id: string, options?: RemoveOptions): Promise<"ok" | "gone" | "locked"> {
    const context = this[CONTEXT].requireOpen();
    const removeChildren = removesChildren(options);
    // A job that was deleted on completion may have left output, which goes too.
    const place = { id: await context.watches.idOf(id), queueName: context.queue };
    return await removeJob(context.engine, place, removeChildren);
  }

  /**
   * Requeues a job and resets its retry count, if it is in `state`. Pass `completed` to rerun a retained job, which
   * discards its return value.
   *
   * @throws EchoMQError `invalid_option` for an invalid state.
   */
  retry(id: string, state: RetryState | RetryOptions | undefined): Promise<RetryOutcome>;
  /** Requeues a dead job and resets its retry count. A parent first waits for its dead required descendants. */
  retry(id: string): Promise<"ok" | "gone" | "not_dead" | "child_missing">;
  async retry(id: string, state?: RetryState | RetryOptions): Promise<RetryOutcome> {
    const context = this[CONTEXT].requireOpen();
    const request = checkedRetry(state);
    return await retrySingle(context, await context.idOf(id), request);
  }

  /** Retries the flow that contains a job: its dead ancestors, and all their dead required descendants. */
  async retryFlow(id: string, options: RetryFlowOptions = {}): Promise<FlowRetry> {
    const context = this[CONTEXT].requireOpen();
    const skips = skipsFailedChildren(options);
    return await retryFlow(context.engine, await context.placeOf(id), skips);
  }

  /** Makes a scheduled job ready to run now. For a job with steps, ends its sleeps and backoffs, but not its waits. */
  async promote(id: string): Promise<"ok" | "gone" | "not_scheduled"> {
    const context = this[CONTEXT].requireOpen();
    return await promoteJob(context.engine, await context.placeOf(id));
  }

  /**
   * Reschedules a scheduled job to `delay` from now.
   *
   * @throws EchoMQError `invalid_option` for an invalid duration.
   */
  async changeDelay(id: string, delay: Duration): Promise<"ok" | "gone" | "not_scheduled"> {
    const context = this[CONTEXT].requireOpen();
    return await delayJob(context.engine, await context.placeOf(id), checkedDelayMs(delay, "delay"));
  }

  /**
   * Changes the priority of a waiting or scheduled job: 0 (highest) to 2097152.
   *
   * @throws EchoMQError `invalid_option` for an invalid priority.
   */
  async changePriority(
    id: string,
    priority: number,
    options?: PriorityOptions,
  ): Promise<"ok" | "gone" | "not_waiting"> {
    const context = this[CONTEXT].requireOpen();
    assertWhole(priority, "priority", { min: 0, max: PRIORITY_MAX });
    return await context.jobs.changePriority(context.queue, await context.idOf(id), priority, options);
  }

  /**
   * Replaces a job's data in any state, if it matches its schema. A running handler keeps the old data.
   *
   * @throws EchoMQError `invalid_payload` or `payload_too_large`, and nothing is changed.
   */
  async updateData(id: string, data: unknown): Promise<"ok" | "gone"> {
    const context = this[CONTEXT].requireOpen();
    const payload = arrayOf(await context.codec.encode(data, context.payloadBytesMax));
    const own = await context.idOf(id);
    await context.adder.assertValidUpdate(own, data);
    return unfenced(await context.jobs.updateData(context.queue, own, payload));
  }

  /**
   * Stores and publishes the job's progress, which can be any JSON value.
   *
   * @throws EchoMQError `invalid_payload` or `payload_too_large`, and nothing is changed.
   */
  async updateProgress(id: string, progress: unknown): Promise<"ok" | "gone"> {
    const context = this[CONTEXT].requireOpen();
    const bytes = arrayOf(encodePayload(progress, context.payloadBytesMax));
    return unfenced(await context.jobs.updateProgress(context.queue, await context.idOf(id), bytes));
  }

  /**
   * Appends a log line, keeps the newest `keep` lines (1 to 1,000,000) and returns how many are kept. `keep` defaults
   * to the job's `keepLogs`, else 1000.
   *
   * @throws EchoMQError `invalid_option` for an invalid `keep`.
   */
  async log(id: string, line: string, keep?: number): Promise<number | "gone"> {
    const context = this[CONTEXT].requireOpen();
    if (keep !== undefined) assertWhole(keep, "keep", { min: 1, max: KEEP_LOGS_MAX });
    const own = await context.idOf(id);
    const kept = await context.jobs.addLog(context.queue, own, line, keep ?? (await keepLogsOf(context, own)));
    return typeof kept === "number" ? kept : unfenced(kept);
  }

  /** Returns the job's log lines, oldest first. */
  async getLogs(id: string): Promise<string[] | "gone"> {
    const context = this[CONTEXT].requireOpen();
    const lines = await context.jobs.getLogs(context.queue, await context.idOf(id));
    return lines === "gone" ? lines : lines.map((line) => textOf(bytesFrom(line)));
  }

  /** Returns a job's log lines with their times and attempt numbers, oldest first. */
  async getLogEntries(id: string): Promise<LogEntry[] | "gone"> {
    const context = this[CONTEXT].requireOpen();
    return await readLogEntries(context.engine, context.queue, await context.idOf(id));
  }
}

/** Returns how many log lines the job keeps. */
async function keepLogsOf({ engine, keys }: QueueContext, id: string): Promise<number> {
  const opts = await engine.command(["HGET", keys.row(id), "opts"]);
  return readOverrides(typeof opts === "string" ? textOf(opts) : "").keepLogs ?? KEEP_LOGS_DEFAULT;
}

/** Narrows the reply of a command sent without a fencing token, which cannot be stale. */
function unfenced<CommandReply extends string>(reply: CommandReply): Exclude<CommandReply, "stale"> {
  if (reply !== "stale") return reply as Exclude<CommandReply, "stale">;
  throw new EchoMQError("internal", "The server reported a stale token, but no token was sent");
}
