/** Guarantee 2 for limits that several queues share. */

import { type Facts, nameOf } from "../facts.ts";
import { isSurelyRunning } from "./exclusivity.ts";

/** A crashed or disconnected holder's permit expires, so only permits that were released in the end count. */
export function* limitersHold(facts: Facts): Iterable<string> {
  const limit = Number(facts.program.limiter?.["concurrency"]);
  const holds = facts.eventsOf("permit").flatMap(({ run: name, key, order }) => {
    const run = facts.runs.find((each) => each.run === name);
    const release = facts.eventsOf("release").find((each) => each.run === name);
    if (run === undefined || run.isCutOff || release === undefined) return [];
    // A permit's lease keeps real time, and survives a freeze of two thirds of it.
    const safeMs = (Number(facts.program.limiter?.["lease"]) * 2) / 3 - facts.slackMs;
    const mayHaveExpired = facts.program.freezing && facts.frozenMs(run, run.start.at, release.at) >= safeMs;
    return mayHaveExpired ? [] : [{ run, key, from: order, to: release.order }];
  });
  for (const { run, key, from } of holds) {
    const count = holds.filter((other) => other.key === key && other.from <= from && other.to > from).length;
    if (count > limit) yield `${nameOf(run)} got permit number ${count} of a limiter with concurrency ${limit}`;
  }
}

/** A batch takes one slot for all its jobs, so each batch worker counts once. */
export function* poolsHold(facts: Facts): Iterable<string> {
  const limit = Number(facts.program.pool?.["concurrency"] ?? 1);
  const pooled = facts.runs.filter(
    (run) => facts.worker(run.worker)?.options?.["weight"] !== undefined && isSurelyRunning(facts, run),
  );
  for (const run of pooled) {
    const running = pooled.filter(({ start, stop }) => start.order <= run.start.order && stop.order > run.start.order);
    const count = new Set(running.map((each) => (facts.worker(each.worker)?.isBatch ? each.worker : each.run))).size;
    if (count > limit) yield `${nameOf(run)} took slot number ${count} of a pool with concurrency ${limit}`;
  }
}
