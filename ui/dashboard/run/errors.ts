/** Counts the errors of a group of steps. Like the Failures page, it joins those that differ only in numbers or IDs. */

import { causeOf, mergeCauses } from "../../../src/integrations/dashboard/failure-cause.ts";
import { hasTrouble, type Line } from "./line.ts";
import type { Run } from "./segments.ts";

export const countOf = (errors: readonly { count: number }[]) => errors.reduce((sum, { count }) => sum + count, 0);

/** The most frequent comes first. An error without variants keeps its exact text. */
export function errorsOf(steps: readonly Line[], { errors }: Run): { text: string; count: number }[] {
  const counts = new Map<number, number>();
  for (const { step, undo } of steps.filter(hasTrouble))
    for (const { error } of [...(step?.failures ?? []), ...(undo?.failures ?? [])])
      counts.set(error, (counts.get(error) ?? 0) + 1);
  const failures = [...counts].map(([at, count]) => ({ error: errors[at], cause: causeOf(errors[at]), count }));
  return mergeCauses(failures)
    .map(({ cause, members }) => ({
      text: (members.length === 1 && members[0]?.error) || cause.join(""),
      count: countOf(members),
    }))
    .sort((a, b) => b.count - a.count);
}
