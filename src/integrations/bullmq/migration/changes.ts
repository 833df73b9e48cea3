/** Names the jobs and schedulers whose copies differ from their originals. */

import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import type { SchedulerRecord } from "../schedulers.ts";
import type { OnProblem } from "./problems.ts";
import type { SourceJob, State } from "./source-jobs.ts";
import type { SourceQueue } from "./source-queue.ts";

export function jobChanges({ key, json }: SourceJob, state: State): string[] {
  return [
    state.key === "active" && "its worker has stopped, so it waits at the front and runs again",
    state.name === "waiting" && Number(json.opts.priority) > 0 && "it gets priority 0, which keeps its position",
    textOf(key) !== json.id && `it gets the ID ${json.id}`,
  ].filter((reason) => reason !== false);
}

export function reportSchedulerChanges(
  source: SourceQueue,
  { id, record, isRepeatable }: { id: Bytes; record: Bytes; isRepeatable: boolean },
  { onNote, onProblem }: { readonly onNote?: OnProblem; readonly onProblem: OnProblem },
): void {
  const { fields, jobOpts } = JSON.parse(textOf(record)) as SchedulerRecord;
  const subject = { queue: source.name, kind: "scheduler", id: textOf(id) } as const;
  if (isRepeatable) {
    const reason = `the repeatable job ${JSON.stringify(fields["name"])} becomes a scheduler with this ID. Remove it if your code recreates it under another ID`;
    onNote?.({ ...subject, reason });
  }
  if ((jobOpts as { repeat?: { utc?: boolean } }).repeat?.utc && fields["pattern"])
    onProblem({ ...subject, reason: 'it is copied, but BullMQ 6 ignores its utc option. Upsert it with tz: "UTC"' });
}
