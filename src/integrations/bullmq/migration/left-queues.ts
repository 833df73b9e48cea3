/**
 * Names the queues that a migration or a rollback leaves behind. One that has work is a problem, unless the user has
 * excluded it by choosing prefixes or names.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { isName } from "../../../core/support/option-check.ts";
import { queueNameOf } from "../names.ts";
import { describeBacklog, hasMigration } from "../original-queue.ts";
import { QueueStore } from "../queue-store.ts";
import type { Session } from "../session.ts";
import { type FoundQueues, ignoreForeign } from "./discovery.ts";
import { hasJobs } from "./migration.ts";
import { backendQueueNames } from "./rollback/backend-queue.ts";
import { isSelected, type Selection } from "./selection.ts";
import type { Observer } from "./survey.ts";

interface Sides {
  readonly from: Engine;
  readonly found: FoundQueues;
  /** Absent in a dry run, which cannot tell whether a queue was copied earlier. */
  readonly session?: Session;
}

const isDefault = ({ prefixes, names }: Selection) => prefixes === undefined && names.length === 0;

const whyLeft = (selection: Selection) =>
  isDefault(selection) ? "it has another prefix. Select its prefix, or all prefixes" : "it was not selected";

export async function reportLeftOnBullMQ(
  { from, found, session }: Sides,
  selection: Selection,
  { onProblem, onNote }: Observer,
): Promise<void> {
  for (const queue of [...found.bullmq, ...found.bull].sort()) {
    const isBull = found.bull.has(queue);
    const isWanted = isSelected(queue, selection);
    if (!isBull && isWanted) continue;
    const target = queueNameOf(queue);
    if (session && isName(target) && (await hasMigration(new QueueStore(session, target)).catch(ignoreForeign)))
      continue;
    const backlog = await describeBacklog(from, queue).catch(ignoreForeign);
    const why = isBull ? "it belongs to Bull, not BullMQ. Let a Bull worker finish it" : whyLeft(selection);
    const reason = `the queue is not copied (${backlog ?? "no unfinished jobs"}), because ${why}`;
    const report = backlog !== undefined && (isWanted || isDefault(selection)) ? onProblem : onNote;
    report?.({ queue, kind: "setting", id: isBull ? "library" : "prefix", reason });
  }
}

export async function reportLeftOnEchoMQ(session: Session, selection: Selection, observer: Observer): Promise<void> {
  const report = isDefault(selection) ? observer.onProblem : observer.onNote;
  const reason = `its jobs stay on EchoMQ, because ${whyLeft(selection)}`;
  for (const queue of [...(await backendQueueNames(session))].sort()) {
    if (!isSelected(queue, selection) && (await hasJobs(new QueueStore(session, queueNameOf(queue)))))
      report?.({ queue, kind: "setting", id: "prefix", reason });
  }
}
