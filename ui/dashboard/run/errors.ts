/** Counts the errors of a group of steps. Like the Failures page, it joins those that differ only in numbers or IDs. */

import { groupByCause } from "../../../src/integrations/dashboard/failure-cause.ts";
import { hasTrouble, type Line } from "./line.ts";
import type { Run } from "./segments.ts";

export const countOf = (errors: readonly { count: number }[]) => errors.reduce((sum, { count }) => sum + count, 0);

/** The most frequent comes first. An error without variants keeps its exact text. */
export function errorsOf(steps: readonly Line[], { errors }: Run): { text: string; count: number }[] {
  const counts = new Map<number, number>();
  for (const { step, undo } of steps.filter(hasTrouble))
    for (const { error } of [...(step?.failures ?? []), ...(undo?.failures ?? [])])
      counts.set(error, (counts.get(error) ?? 0) + 1);
  const causes = groupByCause([...counts].map(([at, count]) => ({ error: errors[at], count })));
  return [...causes]
    .map(([cause, variants]) => ({
      text: (variants.length === 1 && variants[0]?.error) || cause,
      count: countOf(variants),
    }))
    .sort((a, b) => b.count - a.count);
}
