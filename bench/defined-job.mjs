/** The job that the manual recommends: a definition with a schema, a lane, a tag and a declared result. */

import { JOB_NAME } from "./rows.mjs";

const TENANTS = 100;

/** What a definition does by default, as the options of a job by name. */
export const DEFINED_DEFAULTS = { attempts: 10, backoff: { type: "exponential", delay: 5000 }, removeOnComplete: true };

/** Returns the members of a job's data that choose its lane and its tag. Each job has another user. */
export function ownerOf(serial) {
  return { tenant: `t${serial % TENANTS}`, user: serial };
}

/** `schemas` has those of the job's `data` and `result`. */
export function definedQueue({ defineQueue, typed }, name, schemas = { result: typed() }) {
  return defineQueue(name, {
    jobs: { [JOB_NAME]: schemas },
    lane: (data) => data.tenant,
    tags: (data) => [`user:${data.user}`],
  });
}

/** Loads Zod on demand, because the guard runs without the benchmark's packages. */
export async function zodSchemas() {
  const { z } = await import("zod");
  return {
    data: z.object({ tenant: z.string(), user: z.int(), to: z.email(), body: z.string() }),
    result: z.object({ ok: z.boolean() }),
  };
}
