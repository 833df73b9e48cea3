/** Stores the schedules. Run it once per deploy: at every start, an old process could undo a newer setting. */

import { Queue } from "echomq";
import { mail } from "./queues.ts";
import { database } from "./services.ts";

const queue = new Queue(mail);

// The group becomes exactly this list, so a deleted tenant gets no more digests.
const digests = (await database.listTenants()).map(({ id }) => ({
  id: `digest-${id}`,
  repeat: { pattern: "0 7 * * *", tz: "UTC" },
  name: "digest" as const,
  data: { tenantId: id },
}));
const { added, removed } = await queue.syncJobSchedulers("digests", digests);
console.log(`Schedulers: ${added.length} added, ${removed.length} removed`);

await queue.close();
