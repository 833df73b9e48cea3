/** What the reads and actions of a tenant's page share: who the tenant is, and where its lane is paused. */

import { TenantJobs } from "../../features/across/tenant-jobs.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import { assertTagSearchable, OPTIONAL_TEXT, type Services } from "./api/endpoint.ts";
import { digest, type Facts } from "./facts.ts";

/** The part of an input that names a tenant. */
export const TENANT = { tag: OPTIONAL_TEXT, lane: OPTIONAL_TEXT };

/** The most queues whose jobs and pauses the page counts. Lists and actions reach all. */
export const COUNTED_QUEUES_MAX = 200;

/** The queues that the dashboard shows, by name. */
export async function shownQueues({ directory }: Services): Promise<QueueCore[]> {
  return [...(await directory.discover())].sort().map((name) => directory.open(name));
}

/**
 * @throws EchoMQError `invalid_option` or `invalid_lane` for an empty tenant, and `forbidden` while tags are hidden.
 */
export function tenantIn(
  services: Services,
  ...[tenant, ...queues]: ConstructorParameters<typeof TenantJobs>
): TenantJobs {
  assertTagSearchable(services, tenant.tag);
  return new TenantJobs(tenant, ...queues);
}

export async function isLanePaused(queue: QueueCore, lane: string | undefined): Promise<boolean> {
  return lane !== undefined && (await queue.lane(lane).counts()).isPaused;
}

/** The fact is empty if the lane is paused in none of the queues. */
export function pauseFacts(pausedIn: readonly string[]): Facts {
  return { paused: pausedIn.length === 0 ? "" : digest(pausedIn) };
}
