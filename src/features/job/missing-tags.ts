/**
 * Finds a job that lacks a tag which its data implies. A search or a message by that tag silently misses it.
 */

import { loggedHeadline } from "../../core/support/logged-error.ts";
import { quote } from "../../protocol/quote.ts";
import { readFields } from "../command/job-place.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { impliedTags, type TagsOf } from "./job-rules.ts";
import { decodeTags } from "./job-tags.ts";

/** A queue, its tag function, and where its warnings go. */
export interface TagCheck extends QueuePlace {
  readonly tagsOf: TagsOf;
  readonly warn: (message: string, fields: Record<string, unknown>) => void;
}

/** Warns if a stored job lacks a tag that this validated data implies. It never rejects. */
export async function warnOfMissingTags({ engine, queue, tagsOf, warn }: TagCheck, id: string, data: unknown) {
  let implied: string[];
  try {
    implied = impliedTags(tagsOf, data);
  } catch (error) {
    warn(`the tags of job ${id} could not be checked: ${loggedHeadline(error)}`, { id, error });
    return;
  }
  if (implied.length === 0) return;
  // The job's own commands report an outage.
  const [state, field] = await readFields(engine, { id, queueName: queue }, "state", "tags").catch(() => []);
  const stored = field === undefined ? [] : decodeTags(field);
  const tag = implied.find((each) => !stored.includes(each));
  if (state === undefined || tag === undefined) return;
  warn(
    `job ${id} lacks the tag ${quote(tag)} that its data implies, so searchJobs and sendToJobs by that tag miss it. ` +
      "A job gets tags only when it is added: cancel it, and add it again with the queue's definition.",
    { id, tag },
  );
}
