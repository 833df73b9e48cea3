/** The job that the manual recommends: a definition with a schema, a lane, a tag and a declared result. */

import { JOB_NAME } from "./rows.mjs";

const TENANTS = 100;

/** As in src/features/worker/upkeep/tag-pruner.ts. */
const PRUNE_RUN_LENGTH = 20;

/** With the default of a minute, a run would end before the server has had to delete any result. */
export const EXPIRING_RESULTS = { keepResult: "200ms" };

/** What a definition does by default, as the options of a job by name. */
export const DEFINED_DEFAULTS = { attempts: 10, backoff: { type: "exponential", delay: 5000 }, removeOnComplete: true };

/** Returns the members of a job's data that choose its lane and its tag. Each job has another user. */
export function ownerOf(serial) {
  return { tenant: `t${serial % TENANTS}`, user: serial };
}

/** `schemas` has those of the job's `data` and `result`. */
export function definedQueue({ defineQueue, typed }, name, schemas = { result: typed() }, defaultJobOptions = {}) {
  return defineQueue(name, {
    jobs: { [JOB_NAME]: schemas },
    lane: (data) => data.tenant,
    tags: (data) => [`user:${data.user}`],
    defaultJobOptions,
  });
}

/** Drops the tags of deleted jobs as a worker does. Workers do so seconds later, which a short run could miss. */
export async function pruneTags({ connect }, connection, name) {
  const lease = connect(connection);
  const base = `emq:{${name}}:`;
  let dropped;
  do [, dropped] = await lease.engine.act("TPRUNE", [base, `${base}pending`], [String(PRUNE_RUN_LENGTH)]);
  while (dropped > 0);
  await lease.release();
}

/** Loads Zod on demand, because the guard runs without the benchmark's packages. */
export async function zodSchemas() {
  const { z } = await import("zod");
  return {
    data: z.object({ tenant: z.string(), user: z.int(), to: z.email(), body: z.string() }),
    result: z.object({ ok: z.boolean() }),
  };
}
