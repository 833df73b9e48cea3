/** The `queues` option of whatever adds flow jobs: per-queue defaults, schemas and codec. */

import type { Logger } from "../../core/engine/ports.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import { assertQueueName } from "../../protocol/key.ts";
import { Drafter } from "../job/job-draft.ts";
import { JobPlanner, type SharedJobOptions } from "../job/job-options.ts";
import { type CodecOption, PayloadCodec } from "../payload/payload-codec.ts";
import { checkedSchemas, type StandardSchema } from "../payload/schema.ts";
import type { FlowQueue } from "./flow-plan.ts";

/** The `Queue` options that apply to jobs added by a flow. */
export interface FlowQueueOptions {
  readonly defaultJobOptions?: SharedJobOptions;
  readonly schemas?: Readonly<Record<string, StandardSchema>>;
  readonly codec?: CodecOption;
}

/** A queue's settings, with the codec that its drafter uses. */
export interface ConfiguredQueue extends FlowQueue {
  readonly codec: PayloadCodec;
}

const QUEUE_TABLE = { owner: "an entry of queues", known: ["defaultJobOptions", "schemas", "codec"] };

/** Validates one queue's options. `codec` applies if they name none. */
export function configuredQueue(
  options: FlowQueueOptions | undefined,
  codec: PayloadCodec,
  logger: Logger,
): ConfiguredQueue {
  assertKnownOptions(options, QUEUE_TABLE);
  const own = options?.codec === undefined ? codec : new PayloadCodec(options.codec);
  const drafter = new Drafter(new JobPlanner(options?.defaultJobOptions, false, { logger }), own);
  return { codec: own, drafter, schemas: checkedSchemas(options?.schemas) };
}

/**
 * Validates a `queues` option.
 *
 * @throws EchoMQError `invalid_queue`, `unknown_option`, `invalid_option`.
 */
export function configuredQueues(
  queues: Readonly<Record<string, FlowQueueOptions>> = {},
  codec: PayloadCodec,
  logger: Logger,
): ReadonlyMap<string, ConfiguredQueue> {
  assertKnownOptions(queues, { owner: "queues", known: Object.keys(queues ?? {}) });
  for (const name of Object.keys(queues)) assertQueueName(name);
  return new Map(Object.entries(queues).map(([name, options]) => [name, configuredQueue(options, codec, logger)]));
}
