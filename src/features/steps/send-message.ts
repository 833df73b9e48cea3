/**
 * Sends a message to a job's `step.wait`.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { assertKnownOptions, assertName } from "../../core/support/option-check.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { JobPlace } from "../flow/job-place.ts";
import { claimAfterAdd } from "../job/local-workers.ts";
import { type SendOutcome, StepCommands } from "./step-commands.ts";
import type { IfWorkflow, MessagesOf } from "./workflow-types.ts";

/** Options of `send`. */
export interface SendOptions {
  /** Identifies the message, so that sending it again has no effect. A job remembers its latest 10,000 keys. */
  readonly key?: string | undefined;
}

/** The name, data and options of a message. The data may be omitted if its type allows `undefined`. */
export type SendArguments<Messages> = {
  [Name in keyof Messages & string]: undefined extends Messages[Name]
    ? [name: Name, data?: Messages[Name], options?: SendOptions]
    : [name: Name, data: Messages[Name], options?: SendOptions];
}[keyof Messages & string];

/** The arguments of `send` after the ID: a message of the job map's workflows or, without any, of `Messages`. */
export type MessageFor<Payloads, Messages> = IfWorkflow<
  Payloads[keyof Payloads],
  SendArguments<MessagesOf<Payloads[keyof Payloads]>>,
  SendArguments<Messages>
>;

/** Where a message goes, and how its data is encoded. */
export interface MessageTarget {
  readonly engine: Engine;
  /** Finds the job. */
  readonly locate: () => JobPlace | Promise<JobPlace>;
  readonly encode: (data: unknown) => Bytes | Promise<Bytes>;
}

const SEND_TABLE = { owner: "send", known: ["key"], foreign: { id: "use key", idempotencyKey: "use key" } };

/** Sends messages, and keeps those for one job in call order, however long their lookup and encoding take. */
export class MessageSender {
  /** Resolves when every message so far has its place in the line of its job. */
  #located: Promise<unknown> = Promise.resolve();
  /** By job ID: resolves when its latest message has been handed to the engine, or has failed. */
  readonly #lines = new Map<string, Promise<unknown>>();

  /** Validates and sends a message. */
  async send(
    { engine, locate, encode }: MessageTarget,
    [name, value, options = {}]: SendArguments<Record<string, unknown>>,
  ): Promise<SendOutcome> {
    assertName(name, "message name", { mayBeEmpty: false });
    assertKnownOptions(options, SEND_TABLE);
    if (options.key !== undefined) assertName(options.key, "message key", { mayBeEmpty: false });
    const encoding = Promise.resolve(value === undefined ? "" : encode(value));
    // Its failure is reported when the message has its turn.
    encoding.catch(() => {});
    const lookup = Promise.allSettled([new Promise<JobPlace>((resolve) => resolve(locate())), this.#located]);
    const joined = lookup.then(([found]) => {
      if (found.status === "rejected") throw found.reason;
      const job = found.value;
      const handedOver = this.#inTurn(job.id, async () => {
        const message = { name, data: await encoding, key: options.key ?? "" };
        return { reply: deliver(engine, job, message) };
      });
      return { handedOver };
    });
    this.#located = joined.catch(() => {});
    const { handedOver } = await joined;
    return await (await handedOver).reply;
  }

  #inTurn<Result>(id: string, action: () => Promise<Result>): Promise<Result> {
    const result = (this.#lines.get(id) ?? Promise.resolve()).then(action);
    const leave = (): void => {
      if (this.#lines.get(id) === last) this.#lines.delete(id);
    };
    const last: Promise<void> = result.then(leave, leave);
    this.#lines.set(id, last);
    return result;
  }
}

async function deliver(
  engine: Engine,
  job: JobPlace,
  message: Parameters<StepCommands["send"]>[0],
): Promise<SendOutcome> {
  try {
    const outcome = new StepCommands(engine, job).send(message);
    claimAfterAdd(engine, new QueueKeys(job.queueName).wake);
    return await outcome;
  } catch (cause) {
    if (!isEchoMQError(cause, "full")) throw cause;
    const text = `The message was not sent: job ${job.id} can buffer 1000 messages or 16 MiB. Send it again when the job has received some.`;
    throw new EchoMQError("full", text, { cause, details: { id: job.id } });
  }
}
