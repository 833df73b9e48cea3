/** Adds and changes single jobs. */

import * as v from "valibot";
import { borrowed } from "../../../core/support/engine-lease.ts";
import type { JobOptions } from "../../../features/job/job-options.ts";
import { bytes } from "../../../features/payload/payload-codec.ts";
import { QueueCore } from "../../../features/queue/queue.ts";
import { arrayOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { encodeText } from "../payload-text.ts";
import { assertApplied, assertUnredacted, DURATION, OPTIONAL_TEXT, queueEndpoint, TEXT, WHOLE } from "./endpoint.ts";
import { codecOf } from "./job-details.ts";

/** Adds a job from JSON text. */
export const addJob = queueEndpoint(
  {
    name: TEXT,
    payload: v.string(),
    lane: OPTIONAL_TEXT,
    delay: v.exactOptional(DURATION),
    jobId: OPTIONAL_TEXT,
    priority: v.exactOptional(v.number()),
    attempts: v.exactOptional(WHOLE),
  },
  async (queue, { name, payload, ...options }, services) => {
    const codec = codecOf(services, queue.name);
    const stored = await encodeText(payload, codec);
    // Plain JSON is added as bytes, because parsing it would round large integers.
    const raw = codec.isPlain ? new QueueCore(queue.name, borrowed(services.engine), { codec: bytes }) : undefined;
    try {
      const { id, outcome } = await (raw ?? queue).add(
        name,
        raw ? arrayOf(stored) : JSON.parse(payload),
        options as JobOptions,
      );
      if (outcome !== "added")
        throw new EchoMQError("state", "A job with this custom ID already exists. Nothing was added.");
      return { id };
    } finally {
      await raw?.close();
    }
  },
);

/** Replaces a payload and optionally retries the dead job. */
export const editJob = queueEndpoint(
  { id: TEXT, payload: v.string(), retry: v.boolean() },
  async (queue, { id, payload, retry }, services) => {
    assertUnredacted(services, "Editing");
    const stored = await encodeText(payload, codecOf(services, queue.name));
    const state = await queue.getState(id);
    if (state === "active") assertApplied("locked");
    if (retry && state !== "dead") assertApplied("not_dead");
    assertApplied(await queue.jobs.updateData(queue.name, id, arrayOf(stored)));
    if (retry) assertApplied(await queue.retry(id));
  },
);

/**
 * Moves a job to another state. `rerun` retries a completed job, and `retryAlone` a parent without its failed children.
 */
export const changeJob = queueEndpoint(
  { id: TEXT, change: v.picklist(["retry", "retryFlow", "retryAlone", "rerun", "promote", "cancel", "remove"]) },
  async (queue, { id, change }) => {
    if (change === "rerun") assertApplied(await queue.retry(id, "completed"));
    else if (change === "retryFlow") assertApplied((await queue.retryFlow(id)).outcome);
    else if (change === "retryAlone") assertApplied(await queue.retry(id, { skipFailedChildren: true }));
    else if (change === "cancel") assertApplied(await queue.cancel(id, "Cancelled from the dashboard"));
    else assertApplied(await queue[change](id));
  },
);
