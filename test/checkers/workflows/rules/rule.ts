/** A rule yields a sentence for each way in which the last round broke it. */

import type { Facts, Job, Step } from "../facts.ts";

export type Rule = (facts: Facts) => Iterable<string>;

export function nameOf(subject: Job | Step): string {
  if ("node" in subject) return `${subject.node.name} of ${nameOf(subject.job)}`;
  return subject.origin === undefined ? "the workflow" : `child ${subject.id}`;
}
