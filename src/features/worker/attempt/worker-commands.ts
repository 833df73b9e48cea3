/**
 * The job commands of one worker, with its codec and size limit. A write with a stale token throws `lease_lost`.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { KEEP_LOGS_DEFAULT, PRIORITY_MAX } from "../../../core/support/defaults.ts";
import { checkedDue, type DueTime } from "../../../core/support/due-time.ts";
import { assertWhole } from "../../../core/support/option-check.ts";
import { arrayOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import type { StateAnswer } from "../../../protocol/registry.generated.ts";
import { dataBytes } from "../../command/command-arguments.ts";
import { Jobs } from "../../command/job-commands.ts";
import type { PriorityOptions } from "../../command/queue-order.ts";
import { removeJob } from "../../flow/actions/flow-removal.ts";
import type { JobActions } from "../../job/job.ts";
import {
  checkedRemove,
  checkedRetry,
  type RemoveOptions,
  type RetryOptions,
  type RetryOutcome,
  type RetryState,
} from "../../job/job-arguments.ts";
import { validUpdate } from "../../job/job-schema.ts";
import { lineText, storedLine } from "../../job/log-entries.ts";
import { encodeProgress } from "../../payload/json-codec.ts";
import type { PayloadCodec } from "../../payload/payload-codec.ts";
import type { CheckedSchemas } from "../../payload/schema.ts";
import type { StoredTexts } from "../../payload/stored-texts.ts";
import { retrySingle } from "../../recovery/retry/single-retry.ts";

/** The queue of the commands, and the worker's settings for what they write. */
interface CommandSource {
  readonly engine: Engine;
  readonly queue: string;
  readonly logger: Logger;
  readonly codec: PayloadCodec;
  readonly payloadBytesMax: number;
  readonly schemas: CheckedSchemas | undefined;
}

/** The job commands of one worker. */
export class WorkerCommands implements JobActions {
  readonly #source: CommandSource;
  readonly #jobs: Jobs;

  constructor(source: CommandSource) {
    this.#source = source;
    this.#jobs = new Jobs(source.engine);
  }

  getState(id: string): Promise<StateAnswer> {
    return this.#jobs.getState(this.#source.queue, id);
  }

  async getLogs(id: string): Promise<string[] | "gone"> {
    const lines = await this.#jobs.getLogs(this.#source.queue, id);
    return lines === "gone" ? lines : lines.map((line) => lineText(line, this.#source.codec.texts));
  }

  async remove(id: string, options?: RemoveOptions): Promise<"ok" | "gone" | "locked"> {
    return await removeJob(this.#source.engine, { id, queueName: this.#source.queue }, checkedRemove(options));
  }

  async retry(id: string, state?: RetryState | RetryOptions): Promise<RetryOutcome> {
    return await retrySingle(this.#source, id, checkedRetry(state));
  }

  /** Always throws: a handler that awaits its own result would deadlock. */
  async result(): Promise<never> {
    throw new EchoMQError("unsupported", "A handler cannot wait for the result of its own job");
  }

  /** A running job is already active, so there is nothing to promote. */
  async promote(id: string): Promise<"ok" | "gone" | "not_scheduled"> {
    return (await this.getState(id)) === "absent" ? "gone" : "not_scheduled";
  }

  changeDelay(id: string, delay: DueTime<string>): Promise<"ok" | "gone" | "not_scheduled"> {
    const { ms, mode } = checkedDue(delay, "delay");
    return this.#jobs.changeDelay(this.#source.queue, id, ms, mode);
  }

  changePriority(id: string, priority: number, options?: PriorityOptions): Promise<"ok" | "gone" | "not_waiting"> {
    assertWhole(priority, "priority", { min: 0, max: PRIORITY_MAX });
    return this.#jobs.changePriority(this.#source.queue, id, priority, options);
  }

  async updateData(id: string, data: unknown, token?: number): Promise<"ok" | "gone"> {
    const { queue, codec, payloadBytesMax } = this.#source;
    const encode = async (value: unknown) => arrayOf(await codec.encode(value, payloadBytesMax));
    const given = await encode(data);
    const valid = await validUpdate(this.#source, id, data);
    if (valid === "gone") return valid;
    const payload = valid.data === data ? given : await encode(valid.data);
    return unlessStale(await this.#jobs.updateData(queue, id, payload, token));
  }

  async updateProgress(id: string, progress: unknown, token?: number): Promise<"ok" | "gone"> {
    const { queue, codec, payloadBytesMax } = this.#source;
    const bytes = arrayOf(encodeProgress(progress, payloadBytesMax, codec.texts.isEncrypting));
    return unlessStale(await this.#jobs.updateProgress(queue, id, bytes, token));
  }

  async log(
    id: string,
    line: string,
    keep = KEEP_LOGS_DEFAULT,
    token?: number,
    texts?: StoredTexts,
  ): Promise<number | "gone"> {
    const { queue, codec } = this.#source;
    const stored = storedLine(line, texts?.writerFor(dataBytes(line)) ?? codec.texts);
    return unlessStale(await this.#jobs.addLog(queue, id, stored, keep, token));
  }
}

function unlessStale<CommandReply>(reply: CommandReply | "stale"): CommandReply {
  if (reply !== "stale") return reply;
  throw new EchoMQError(
    "lease_lost",
    "This job's lease was lost; another worker may be running it, so nothing was written",
  );
}
