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
import { retrySingle } from "../../recovery/retry/single-retry.ts";

/** The job commands of one worker. */
export class WorkerCommands implements JobActions {
  readonly #engine: Engine;
  readonly #jobs: Jobs;
  readonly #queue: string;
  readonly #logger: Logger;
  readonly #codec: PayloadCodec;
  readonly #payloadBytesMax: number;
  readonly #schemas: CheckedSchemas | undefined;

  constructor(
    engine: Engine,
    queue: string,
    settings: {
      readonly logger?: Logger;
      readonly codec: PayloadCodec;
      readonly payloadBytesMax: number;
      readonly schemas: CheckedSchemas | undefined;
    },
  ) {
    this.#engine = engine;
    this.#jobs = new Jobs(engine);
    this.#queue = queue;
    this.#logger = settings.logger ?? engine.ports.logger;
    this.#codec = settings.codec;
    this.#payloadBytesMax = settings.payloadBytesMax;
    this.#schemas = settings.schemas;
  }

  getState(id: string): Promise<StateAnswer> {
    return this.#jobs.getState(this.#queue, id);
  }

  async getLogs(id: string): Promise<string[] | "gone"> {
    const lines = await this.#jobs.getLogs(this.#queue, id);
    return lines === "gone" ? lines : lines.map((line) => lineText(line, this.#codec.texts));
  }

  async remove(id: string, options?: RemoveOptions): Promise<"ok" | "gone" | "locked"> {
    return await removeJob(this.#engine, { id, queueName: this.#queue }, checkedRemove(options));
  }

  async retry(id: string, state?: RetryState | RetryOptions): Promise<RetryOutcome> {
    return await retrySingle(
      { engine: this.#engine, queue: this.#queue, logger: this.#logger },
      id,
      checkedRetry(state),
    );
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
    return this.#jobs.changeDelay(this.#queue, id, ms, mode);
  }

  changePriority(id: string, priority: number, options?: PriorityOptions): Promise<"ok" | "gone" | "not_waiting"> {
    assertWhole(priority, "priority", { min: 0, max: PRIORITY_MAX });
    return this.#jobs.changePriority(this.#queue, id, priority, options);
  }

  async updateData(id: string, data: unknown, token?: number): Promise<"ok" | "gone"> {
    const encode = async (value: unknown) => arrayOf(await this.#codec.encode(value, this.#payloadBytesMax));
    const given = await encode(data);
    const source = { engine: this.#engine, queue: this.#queue, schemas: this.#schemas, codec: this.#codec };
    const valid = await validUpdate(source, id, data);
    if (valid === "gone") return valid;
    const payload = valid.data === data ? given : await encode(valid.data);
    return unlessStale(await this.#jobs.updateData(this.#queue, id, payload, token));
  }

  async updateProgress(id: string, progress: unknown, token?: number): Promise<"ok" | "gone"> {
    const bytes = arrayOf(encodeProgress(progress, this.#payloadBytesMax, this.#codec.texts.isEncrypting));
    return unlessStale(await this.#jobs.updateProgress(this.#queue, id, bytes, token));
  }

  async log(id: string, line: string, keep = KEEP_LOGS_DEFAULT, token?: number): Promise<number | "gone"> {
    return unlessStale(await this.#jobs.addLog(this.#queue, id, storedLine(line, this.#codec.texts), keep, token));
  }
}

function unlessStale<CommandReply>(reply: CommandReply | "stale"): CommandReply {
  if (reply !== "stale") return reply;
  throw new EchoMQError(
    "lease_lost",
    "This job's lease was lost; another worker may be running it, so nothing was written",
  );
}
