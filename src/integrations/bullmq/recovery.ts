/** The work of a worker's stalled check: expired leases, and schedulers that no BullMQ worker advanced. */

import type { JobScheduler, RepeatOptions, WorkerOptions } from "bullmq";
import { readServerNow } from "../../features/command/server-clock.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { LOCK_MS_DEFAULT } from "./cycle-batcher.ts";
import type { HeldJobs } from "./held-jobs.ts";
import { jobJsonOf } from "./job-record.ts";
import { refOf } from "./names.ts";
import { GROUPS_MAX, type QueueStore, type StoredJob } from "./queue-store.ts";
import { readScheduler, schedulerJobId } from "./schedulers.ts";

async function requeue(store: QueueStore, job: StoredJob, maxStalledCount: number, held: HeldJobs): Promise<string[]> {
  const { id, repeatJobKey, stalledCounter } = jobJsonOf(job, store.name);
  const repeats = repeatJobKey !== undefined && (await readScheduler(store, repeatJobKey))[0] !== undefined;
  const doom =
    stalledCounter >= maxStalledCount && !repeats ? ["set", "doomed", "job stalled more than allowable limit"] : [];
  const conditions = ["state", "active", "idle", "equal", "stalled", job.stalled ?? ""];
  const changes = [
    "move",
    "front",
    "0",
    "count",
    "stalled",
    "1",
    ...doom,
    "emit",
    "stalled",
    String(stalledCounter + 1),
  ];
  const [verdict] = await store.edit(job.id, ...conditions, ...changes);
  if (verdict !== "ok") return [];
  // Not awaited, so that the worker emits `stalled` before it runs the job again.
  void held.recordStall(job.id);
  return [id];
}

/** Requeues jobs whose lease has expired, and returns their BullMQ IDs. */
export async function requeueStalled(
  store: QueueStore,
  opts: Partial<WorkerOptions>,
  held: HeldJobs,
): Promise<string[]> {
  const { maxStalledCount = 1, lockDuration = LOCK_MS_DEFAULT } = opts;
  const { session } = store;
  const now = await session.call(() => readServerNow(session.engine));
  // No worker could renew its locks while the server was unavailable, so they all get time to do that first.
  const isRecovering = () =>
    session.engine.ports.clock.now() - session.sender.troubleAt < Math.min(lockDuration, LOCK_MS_DEFAULT);
  const stalled: string[] = [];
  for (;;) {
    const ids = await store.command<Bytes[]>("ZRANGEBYSCORE", "active", "-inf", now, "LIMIT", 0, GROUPS_MAX);
    if (isRecovering()) return stalled;
    // Each job goes to the front, so the oldest has to go last.
    const jobs = await store.jobs(ids.reverse());
    const moved = (await Promise.all(jobs.map((job) => requeue(store, job, maxStalledCount, held)))).flat();
    stalled.push(...moved.reverse());
    if (moved.length < GROUPS_MAX) return stalled;
  }
}

/** Continues schedulers whose last job an EchoMQ worker ran, or an operator removed. */
export async function resumeSchedulers(store: QueueStore, scheduler: () => Promise<JobScheduler>): Promise<void> {
  // Newest first, because schedulers that have ended collect at the other end.
  const due = await store.command<Bytes[]>(
    "ZRANGE",
    "series",
    store.session.now(),
    "-inf",
    "BYSCORE",
    "REV",
    "LIMIT",
    0,
    GROUPS_MAX,
  );
  const checks = due.map(textOf).map(async (id) => {
    const [record] = await readScheduler(store, id);
    const { repeat } = (record?.jobOpts ?? {}) as { repeat?: RepeatOptions };
    if (record === undefined || repeat === undefined) return;
    const producerId = schedulerJobId(id, record.next);
    const job = await store.job(refOf(producerId));
    if (job !== undefined && job.state !== "completed" && job.state !== "dead") return;
    await (await scheduler()).upsertJobScheduler(id, repeat, record.fields["name"] ?? "", {}, record.jobOpts, {
      override: false,
      producerId,
    });
  });
  await Promise.all(checks);
}
