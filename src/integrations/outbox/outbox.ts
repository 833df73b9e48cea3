/** The producer side of the outbox: validates a job and inserts it through the caller's transaction. */

import { assertKnownOptions } from "../../core/support/option-check.ts";
import { isThenable } from "../../core/support/thenable.ts";
import { type Draft, Drafter } from "../../features/job/job-draft.ts";
import { type JobOptions, JobPlanner } from "../../features/job/job-options.ts";
import { beginAdd, checkedTelemetry, type Telemetry, tracedDraft, unlessThrown } from "../../features/job/telemetry.ts";
import { PayloadCodec } from "../../features/payload/payload-codec.ts";
import { type CheckedSchemas, checkedSchemas, validatedEagerly } from "../../features/payload/schema.ts";
import type { PayloadMap, QueueOptions } from "../../features/queue/queue-options.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { assertQueueName } from "../../protocol/key.ts";
import { isSqlite, type PostgresClient, type SqliteDatabase, type SqlTag } from "./clients.ts";
import { insertRow, insertRowSync } from "./insert-row.ts";
import { type Columns, encodeRow } from "./row.ts";

/** Options of an {@link Outbox}. They mean the same as on a `Queue`. */
export type OutboxOptions<Payloads extends PayloadMap<Payloads> = Record<string, unknown>> = Pick<
  QueueOptions<Payloads>,
  "defaultJobOptions" | "schemas" | "codec" | "telemetry"
>;

/** Options of {@link Outbox.add}. The relay assigns the ID, so set `jobId` to find the job later. */
export type OutboxJobOptions = Omit<JobOptions, "id" | "retryOnDisconnect">;

const OPTIONS = {
  owner: "Outbox",
  known: ["defaultJobOptions", "schemas", "codec", "telemetry"],
  foreign: { connection: "pass it to OutboxRelay", database: "pass your transaction to add" },
};

/**
 * Adds jobs to a queue from inside SQL transactions. It opens no connection.
 *
 * @example
 * await new Outbox("mail").add(client, "welcome", { to: "ada@example.com" });
 */
export class Outbox<Payloads extends PayloadMap<Payloads> = Record<string, unknown>> {
  /** The queue name. */
  readonly name: string;
  readonly #drafter: Drafter;
  readonly #schemas: CheckedSchemas | undefined;
  readonly #telemetry: Telemetry | undefined;

  /** @throws EchoMQError `invalid_queue`, `unknown_option`, `invalid_option`. */
  constructor(name: string, options: OutboxOptions<Payloads> = {}) {
    assertQueueName(name);
    assertKnownOptions(options, OPTIONS);
    this.name = name;
    this.#drafter = new Drafter(new JobPlanner(options.defaultJobOptions), new PayloadCodec(options.codec));
    this.#schemas = checkedSchemas(options.schemas);
    this.#telemetry = checkedTelemetry(options.telemetry, {});
  }

  /** Inserts a job. Await it before you commit. Rejects with the validation errors of `Queue.add`. */
  add<Name extends keyof Payloads & string>(
    transaction: PostgresClient | SqlTag,
    name: Name,
    data: Payloads[Name],
    options?: OutboxJobOptions,
  ): Promise<void>;
  /** Inserts a job synchronously, so that a validation error rolls back a `better-sqlite3` transaction. */
  add<Name extends keyof Payloads & string>(
    transaction: SqliteDatabase,
    name: Name,
    data: Payloads[Name],
    options?: OutboxJobOptions,
  ): void;
  add(
    transaction: SqliteDatabase | PostgresClient | SqlTag,
    name: string,
    data: unknown,
    options?: JobOptions,
  ): Promise<void> | void {
    const encode = () => this.#encode(name, data, options);
    return isSqlite(transaction)
      ? insertRowSync(transaction, this.name, encode())
      : insertRow(transaction, this.name, encode);
  }

  #encode(name: string, data: unknown, options: JobOptions | undefined): Columns | Promise<Columns> {
    if (options?.id !== undefined) {
      throw new EchoMQError("invalid_option", "The relay assigns job IDs: pass jobId instead of id", {
        details: { option: "id" },
      });
    }
    const draft = this.#drafter.draft(name, data, options);
    const { payload } = draft;
    // If validation throws first, nothing else handles a codec failure.
    if (typeof payload !== "string") payload.catch(() => undefined);
    const schema = this.#schemas?.[draft.name];
    const check = schema === undefined ? undefined : validatedEagerly(schema, data);
    if (typeof payload === "string" && !isThenable(check)) return this.#columns(draft, payload);
    return Promise.all([payload, check]).then(([bytes]) => this.#columns(draft, bytes));
  }

  /** The span only links the handler to the caller's trace: the job has no ID or outcome yet. */
  #columns(draft: Draft, payload: Bytes): Columns {
    const span = beginAdd(this.#telemetry, this.name, [draft]);
    unlessThrown(() => span?.end({ jobs: [], error: undefined }));
    return encodeRow(tracedDraft(draft, span?.carrier), payload);
  }
}
