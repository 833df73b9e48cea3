/** Copies the jobs that a handler passes to a step or to `children`, which stores them later. */

import { type Encoding, snapshot } from "../../payload/snapshot.ts";
import type { FlowJob } from "./flow-literal.ts";

/** Returns how the data of a job or message for this queue is encoded. Without a name, it is the worker's own queue. */
export type EncodingOf = (target: { readonly queueName?: string | undefined }) => Encoding;

/** Returns a copy of a job and its descendants. Anything invalid is left for the add to reject. */
export function jobSnapshot<Job>(root: Job, encodingOf: EncodingOf): Job {
  const copies = new Map<unknown, Record<string, unknown>>();
  const copyOf = (job: unknown): unknown => {
    if (typeof job !== "object" || job === null || Array.isArray(job)) return job;
    // The definition of a job is one of its symbols.
    return copies.getOrInsertComputed(job, () => ({ ...job }));
  };
  const copy = copyOf(root);
  // This also visits the copies that it adds, so a deep flow needs no recursion.
  for (const job of copies.values()) {
    const { data, opts, children } = job as Partial<FlowJob>;
    if (data !== undefined) job["data"] = snapshot(data, encodingOf(job));
    // An option such as a time is never replaced by its JSON form.
    if (opts !== undefined) job["opts"] = snapshot(opts, "custom");
    if (Array.isArray(children)) job["children"] = children.map(copyOf);
  }
  return copy as Job;
}

/** Like {@link jobSnapshot}, for jobs by key. */
export function jobSnapshots<Jobs>(jobs: Jobs, encodingOf: EncodingOf): Jobs {
  if (typeof jobs !== "object" || jobs === null || Object.prototype.toString.call(jobs) !== "[object Object]")
    return jobs;
  return Object.fromEntries(Object.entries(jobs).map(([key, job]) => [key, jobSnapshot(job, encodingOf)])) as Jobs;
}
