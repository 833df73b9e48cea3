/** Middleware wraps every run of a handler, including a workflow's replays and undos. */

import { type Middleware, UnrecoverableError } from "echomq";
import { logFields } from "./log.ts";
import { database, type Tenant } from "./services.ts";

interface ForTenant {
  readonly tenantId: string;
}

export const withLogFields: Middleware<void, ForTenant> = (job, _context, next) =>
  logFields.run({ tenantId: job.data.tenantId, job: job.name, jobId: job.id }, () => next());

/**
 * Adds `loadTenant` to the context. It loads on demand, because middleware that threw for a deleted tenant would stop
 * every replay, including the one that refunds a charge.
 */
export const withTenant: Middleware<{ loadTenant(): Promise<Tenant> }, ForTenant> = (job, _context, next) =>
  next({
    async loadTenant() {
      const tenant = await database.findTenant(job.data.tenantId);
      if (tenant === undefined) throw new UnrecoverableError(`There is no tenant ${job.data.tenantId}`);
      return tenant;
    },
  });
