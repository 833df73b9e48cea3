/**
 * Takes a job from `definition.job()` out of a sandbox.
 *
 * Schemas, and the functions for lanes and tags, cannot be sent to the worker, so the sandbox applies them, and sends
 * what they decided along with the job.
 */

import { PAYLOAD_BYTES_MAX_DEFAULT } from "../../../core/support/defaults.ts";
import { cloneableOptions } from "../../../core/support/time-values.ts";
import { type Definition, definitionOf } from "../../job/definition.ts";
import { overridingOptions, type SharedJobOptions } from "../../job/job-options.ts";
import { impliedLane, impliedTags } from "../../job/job-rules.ts";
import { whenRunnable } from "../../job/job-schema.ts";
import { PayloadCodec } from "../../payload/payload-codec.ts";
import type { LimitsChange } from "../../rate-limit/limits.ts";
import type { FlowJob } from "./flow-literal.ts";

/** The member of a job that holds its {@link AppliedDefinition}. */
export const APPLIED = "~definition";

/** What a definition has decided for one job. */
export interface AppliedDefinition {
  readonly defaultJobOptions: SharedJobOptions;
  readonly lane: string | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly limits?: LimitsChange | undefined;
  /** A codec cannot be sent either, so the worker must have its own copy of such a definition. */
  readonly hasCodec: boolean;
}

/**
 * Returns a job and its descendants in a form that can be cloned. Invalid jobs are left for the worker to reject.
 *
 * @throws EchoMQError `invalid_payload`, `invalid_lane`, `payload_too_large`.
 */
export async function portableJob<Job>(job: Job, ancestors: readonly unknown[] = []): Promise<Job> {
  if (typeof job !== "object" || job === null || ancestors.includes(job)) return job;
  const { name = "", data = {}, opts, children } = job as Partial<FlowJob>;
  const copy: Record<string, unknown> = opts === undefined ? {} : { opts: cloneableOptions(opts) };
  if (Array.isArray(children))
    copy["children"] = await Promise.all(children.map((child: unknown) => portableJob(child, [...ancestors, job])));
  const { store, limits } = definitionOf(job) ?? {};
  if (store !== undefined) {
    const { schemas = {}, laneOf, tagsOf, defaultJobOptions = {}, jobOptions = {}, codec } = store;
    const schema = Object.hasOwn(schemas, name) ? schemas[name] : undefined;
    const defaults = overridingOptions(defaultJobOptions, jobOptions[name] ?? {});
    // This only protects the heap. The worker applies the exact limit, after compression.
    const bytesMax = Math.max((opts?.sizeLimit ?? defaults.sizeLimit) || 0, PAYLOAD_BYTES_MAX_DEFAULT);
    const valid = await whenRunnable(schema, { data, codec: new PayloadCodec(codec), bytesMax }, (result) => result);
    if (valid.data !== data) copy["data"] = valid.data;
    copy[APPLIED] = {
      defaultJobOptions: cloneableOptions(defaults),
      lane: laneOf && impliedLane(laneOf, valid.output),
      tags: tagsOf && impliedTags(tagsOf, valid.output),
      limits: cloneableOptions(limits),
      hasCodec: codec !== undefined,
    } satisfies AppliedDefinition;
  }
  return Object.keys(copy).length === 0 ? job : { ...job, ...copy };
}

/** Returns a validated message with what the worker needs to choose the codec of its queue. */
export function portableMessage<Message extends object>(message: Message, { store }: Definition): Message {
  const applied: AppliedDefinition = { defaultJobOptions: {}, lane: undefined, hasCodec: store.codec !== undefined };
  return { ...message, [APPLIED]: applied };
}
