/** Reports the queues that a rollback of the default prefix leaves behind. The old version would not see their jobs. */

import { queueNameOf } from "../../../integrations/bullmq/names.ts";
import { QueueStore } from "../../../integrations/bullmq/queue-store.ts";
import type { Session } from "../../../integrations/bullmq/session.ts";
import { hasJobs } from "../migration.ts";
import type { OnProblem } from "../problems.ts";
import { type BackendQueue, backendQueueNames } from "./backend-queue.ts";

export async function reportOtherPrefixes(
  session: Session,
  selected: readonly BackendQueue[],
  onProblem: OnProblem,
): Promise<void> {
  const others = await backendQueueNames(session);
  for (const { source } of selected) others.delete(source.name);
  const reason = "its jobs stay on EchoMQ, because it has another prefix. Pass --prefix to choose which queues move";
  for (const queue of others) {
    if (await hasJobs(new QueueStore(session, queueNameOf(queue))))
      onProblem({ queue, kind: "setting", id: "prefix", reason });
  }
}
