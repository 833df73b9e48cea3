/**
 * A run that ends blocked must have no effect. So the rules judge a history as if it had not happened, which is why
 * they need no exception for it.
 */

import type { Event } from "./history.ts";

/** Keeps a blocked run that has executed anything, for `blockedRunsDoNothing` to report. */
export function withoutBlockedRuns(events: readonly Event[]): Event[] {
  const blocked = new Set<string | undefined>();
  const latest = new Map<string, Event & { type: "run" }>();
  const named = events.map((event) => {
    if (event.type === "run") latest.set(`${event.worker} ${event.job}`, event);
    if (event.type !== "blocked") return event;
    // Data that cannot be decoded blocks a job before its handler starts.
    const run = event.text.includes("its handler") ? undefined : latest.get(`${event.worker} ${event.job}`);
    blocked.add(run?.run);
    return { ...event, ends: run };
  });
  for (const event of events) if (event.type === "begin") blocked.delete(event.run);
  return named.filter((event) => !("run" in event && blocked.has(event.run)));
}
