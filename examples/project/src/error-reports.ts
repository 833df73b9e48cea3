/** Reports dead and blocked jobs to the Sentry project at `SENTRY_DSN`, if that is set. */

import * as Sentry from "@sentry/node";
import type { BlockedState, JobDeath } from "echomq";
import { log, withoutRequest } from "./log.ts";

if (process.env.SENTRY_DSN) Sentry.init();
process.once("beforeExit", () => void Sentry.close(2000));

/** Returns a listener for `dead`. Unlike middleware, that event also covers deadlines, crashes and invalid data. */
export function reportDeaths(queue: string) {
  return (job: { id: string; name: string }, { reason, error, hasFailedCleanUp }: JobDeath): void => {
    if (reason === "cancelled" && !hasFailedCleanUp) return;
    const tags = { queue, job: job.name, jobId: job.id, reason, hasFailedCleanUp };
    Sentry.captureException(error, { tags, fingerprint: ["{{ default }}", queue, job.name, reason] });
    log.error({ ...tags, err: withoutRequest(error) }, "A job is dead");
  };
}

/** Returns a listener for `blocked`. In an outage, a workflow is blocked instead of dying. */
export function reportBlocks(queue: string) {
  return (job: { id: string; name: string }, error: unknown, { reason, stopped }: BlockedState): void => {
    const cause = reason === "failing" ? (stopped ? "retries stopped" : "failing") : "code mismatch";
    const tags = { queue, job: job.name, jobId: job.id, cause };
    Sentry.captureException(error, { tags, fingerprint: ["{{ default }}", queue, job.name, cause] });
    log.error({ ...tags, err: withoutRequest(error) }, "A workflow is blocked");
  };
}
