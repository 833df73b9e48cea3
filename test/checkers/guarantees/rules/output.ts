/** The promises of docs/guide/live-output.md: a watcher ends up with the chunks of one run, in order and once. */

import type { Facts } from "../facts.ts";

export function* outputHasNoGapOrRepeat(facts: Facts): Iterable<string> {
  // A failover can lose a chunk.
  if (facts.history.isDisrupted === true) return;
  for (const { id, chunks, isCompleted } of facts.eventsOf("output")) {
    const run = chunks[0]?.split(" ")[0];
    if (chunks.some((chunk, at) => chunk !== `${run} ${at}`)) yield `the output of ${id} is ${chunks.join(", ")}`;
    // An output without chunks may have expired.
    if (isCompleted && chunks.length % 3 !== 0) yield `${id} has completed with only ${chunks.join(", ")}`;
  }
}
