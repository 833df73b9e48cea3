/** Gives a past job the lane and tags that its data implies, so that its row is in their indexes. */

import { PAYLOAD_BYTES_MAX_DEFAULT } from "../../core/support/defaults.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import type { Definition } from "../job/definition.ts";
import { encodeTags } from "../job/job-tags.ts";
import { PayloadCodec } from "../payload/payload-codec.ts";
import { hasNoLane, impliedBy, type RuleSource } from "../search/implied-matches.ts";
import { type PastJob, storedJobOf } from "./past-job.ts";

/** Returns what {@link addImpliedFields} needs of a definition. */
export function ruleSourceOf({ store }: Definition): RuleSource {
  const payloadBytesMax = store.defaultJobOptions?.sizeLimit ?? PAYLOAD_BYTES_MAX_DEFAULT;
  return { rules: store, codec: new PayloadCodec(store.codec), payloadBytesMax };
}

/** Changes only a job that has no lane or no tags. One whose data cannot be decoded is recorded as it is. */
export async function addImpliedFields(source: RuleSource, { fields }: PastJob): Promise<void> {
  const job = storedJobOf(fields, "payload");
  const lacksLane = source.rules?.laneOf !== undefined && hasNoLane(job);
  const lacksTags = source.rules?.tagsOf !== undefined && !fields.has("tags");
  const implied = lacksLane || lacksTags ? await impliedBy(source, job).catch(() => undefined) : undefined;
  if (lacksLane && implied?.lane !== undefined) fields.set("group", bytesOf(implied.lane));
  if (lacksTags && implied !== undefined && implied.tags.length > 0) fields.set("tags", encodeTags(implied.tags));
}
