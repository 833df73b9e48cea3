/**
 * Advice for BullMQ event names, which are rejected because their listeners would never be called.
 */

/** Advice by BullMQ event name. */
export const FOREIGN_EVENTS: Readonly<Record<string, string>> = {
  waiting: "use added",
  "waiting-children": "use added, which includes the job state",
  delayed: "use scheduled",
  "retries-exhausted": "use dead",
  duplicated: "use deduplicated",
  cleaned: "use removed, which is emitted for each job",
  paused: "pausing emits no event: call isPaused()",
  resumed: "pausing emits no event: call isPaused()",
};
