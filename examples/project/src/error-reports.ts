/** Reports dead jobs to the Sentry project at `SENTRY_DSN`, if that is set. The worker logs failed attempts itself. */

import * as Sentry from "@sentry/node";
import type { JobDeath } from "echomq";
import { log } from "./log.ts";

if (process.env.SENTRY_DSN) Sentry.init();
process.once("beforeExit", () => void Sentry.close(2000));

/** Returns a listener for `dead`. Unlike middleware, that event also covers deadlines, crashes and invalid data. */
export function reportDeaths(queue: string) {
  return (job: { id: string; name: string }, { reason, error, hasFailedCleanUp }: JobDeath): void => {
    if (reason === "cancelled" && !hasFailedCleanUp) return;
    const tags = { queue, job: job.name, jobId: job.id, reason, hasFailedCleanUp };
    Sentry.captureException(error, { tags, fingerprint: ["{{ default }}", queue, job.name, reason] });
    log.error({ ...tags, err: error }, "A job is dead");
  };
}
