/** `getJobCounts`. The protocol counts the pending jobs in lanes apart, and no result may hide them or repeat them. */

import { EchoMQError } from "../../protocol/errors.ts";
import type { Jobs } from "../command/job-commands.ts";
import { ALL_COUNT_WORDS, type CountName, withLanesInPending } from "../command/state-names.ts";

/** Reads the named counts, or all if none is named. `pending` includes lanes, unless `lanes` is named too. */
export async function readJobCounts(
  jobs: Jobs,
  queue: string,
  words: readonly CountName[],
): Promise<Partial<Record<CountName, number>>> {
  if (words.length === 0) return await readAllCounts(jobs, queue);
  if (words.includes("lanes") || !words.includes("pending")) return await jobs.getCounts(queue, words);
  return withLanesInPending(await jobs.getCounts(queue, [...words, "lanes"]));
}

async function readAllCounts(jobs: Jobs, queue: string): Promise<Partial<Record<CountName, number>>> {
  const { cancelled, failed_clean_ups, ...counts } = withLanesInPending(await jobs.getCounts(queue, ALL_COUNT_WORDS));
  // A sum with it would otherwise be NaN, in silence.
  Object.defineProperty(counts, "lanes", { get: refuseLanes });
  // These are subsets of `failed`, so a sum of all counts must not include them.
  return Object.defineProperties(counts, {
    cancelled: { value: cancelled },
    failed_clean_ups: { value: failed_clean_ups },
  });
}

function refuseLanes(): never {
  const message = 'The count pending includes lanes. For its two parts, call getJobCounts("pending", "lanes").';
  throw new EchoMQError("unknown_state", message, { details: { word: "lanes", use: "pending", needsDeploy: true } });
}
