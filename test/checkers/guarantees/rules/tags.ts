/** A job keeps its tags, and a call by tag reaches only jobs that have it (docs/guide/managing-queues.md, "Tags"). */

import { type Facts, nameOf, sharedKeyOf } from "../facts.ts";
import type { JobSpec } from "../program.ts";

export function tagsOf(job: JobSpec | undefined): readonly string[] {
  return (job?.opts?.["tags"] ?? []) as string[];
}

export function* tagsFindTheirJobs(facts: Facts): Iterable<string> {
  // Without its data, the label that names its tags is unknown.
  for (const job of facts.final.filter(({ damage }) => damage !== "data")) {
    const [wanted, found] = [tagsOf(facts.jobs.get(job.label ?? "")), job.foundBy ?? []];
    if (wanted.join() !== found.join()) yield `${nameOf(job)} is found by [${found.join()}], not [${wanted.join()}]`;
  }
}

export function* messagesReachOnlyTheirTag(facts: Facts): Iterable<string> {
  for (const event of facts.eventsOf("step value")) {
    const tag = /"all-(\w+)-/.exec(event.value)?.[1];
    const run = facts.runs.find((each) => each.run === event.run);
    const job = facts.jobs.get(run?.label ?? "");
    // A replacing add changes the tags of a job that may have a message already.
    if (tag === undefined || run === undefined || job === undefined || sharedKeyOf(job) !== undefined) continue;
    if (!tagsOf(job).includes(tag)) yield `${nameOf(run)} received a message for the tag ${tag}`;
  }
}
