/** Guarantee 2 for limits that several queues share. */

import { type Facts, nameOf } from "../facts.ts";

/** A crashed or disconnected holder's permit expires, so only permits that were released in the end count. */
export function* limitersHold(facts: Facts): Iterable<string> {
  const limit = Number(facts.program.limiter?.["concurrency"]);
  const holds = facts.eventsOf("permit").flatMap(({ run: name, key, order }) => {
    const run = facts.runs.find((each) => each.run === name);
    const release = facts.eventsOf("release").find((each) => each.run === name);
    return run === undefined || run.isCutOff || release === undefined
      ? []
      : [{ run, key, from: order, to: release.order }];
  });
  for (const { run, key, from } of holds) {
    const count = holds.filter((other) => other.key === key && other.from <= from && other.to > from).length;
    if (count > limit) yield `${nameOf(run)} got permit number ${count} of a limiter with concurrency ${limit}`;
  }
}
