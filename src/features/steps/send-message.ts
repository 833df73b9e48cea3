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

/** Where a message goes, and how its data is encoded. */
export interface MessageTarget {
  readonly engine: Engine;
  readonly job: JobPlace;
  readonly encode: (data: unknown) => Bytes | Promise<Bytes>;
}

const SEND_TABLE = { owner: "send", known: ["key"], foreign: { id: "use key", idempotencyKey: "use key" } };

/** Validates and sends a message. */
export async function sendMessage(
  { engine, job, encode }: MessageTarget,
  [name, value, options = {}]: SendArguments<Record<string, unknown>>,
): Promise<SendOutcome> {
  assertName(name, "message name", { mayBeEmpty: false });
  assertKnownOptions(options, SEND_TABLE);
  if (options.key !== undefined) assertName(options.key, "message key", { mayBeEmpty: false });
  const data = value === undefined ? "" : await encode(value);
  try {
    const outcome = new StepCommands(engine, job).send({ name, data, key: options.key ?? "" });
    claimAfterAdd(engine, new QueueKeys(job.queueName).wake);
    return await outcome;
  } catch (cause) {
    if (!isEchoMQError(cause, "full")) throw cause;
    const message = `The message was not sent: job ${job.id} can buffer 1000 messages or 16 MiB. Send it again when the job has received some.`;
    throw new EchoMQError("full", message, { cause, details: { id: job.id } });
  }
}
