/** How well a queue's history keeps up, for problems and metrics. It needs only the server. */

import { isLive, readListedWorkers } from "../admin/worker-registry.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { SnapshotCommands } from "./snapshot-commands.ts";

/** The state of a queue's history on the server. */
export interface HistoryHealth {
  /** `false` once it has been turned off. */
  readonly isRecording: boolean;
  /** How many endings wait in the server's memory for an archiver. */
  readonly waitingCount: number;
  readonly waitingBytes: number;
  /** How long the oldest of them has waited; 0 if there is none. */
  readonly oldestAgeMs: number;
  /** Whether new jobs are refused, because too many endings wait. */
  readonly isFull: boolean;
  /** How many endings were not recorded, in all, because the backlog was full and history is not required. */
  readonly missedCount: number;
  /** The latest server time before which rows may be missing or out of date, and why. */
  readonly gap: { readonly at: number; readonly reason: string } | undefined;
  /** The IDs of the running workers of 0.13.0 or earlier, which record nothing. */
  readonly oldWorkers: readonly string[];
}

/**
 * The reason of a gap that has not ended. It stays until any archiver finds no old worker, because one can end a job
 * and leave between two checks.
 */
export const OPEN_GAP = "A worker of 0.13.0 or earlier records nothing while it runs.";

/** Returns `undefined` for a queue that has never had history, which costs one command. */
export async function readHistoryHealth({ engine, queue }: QueuePlace): Promise<HistoryHealth | undefined> {
  const commands = new SnapshotCommands(engine, queue);
  if (!(await commands.hasState())) return undefined;
  const status = await commands.status();
  const { now, oldestAt = now, waitingCount, waitingBytes, isFull, missedCount, gap } = status;
  const isRecording = status.policy !== undefined;
  if (!isRecording && waitingCount === 0 && gap === undefined) return undefined;
  const workers = isRecording ? await readListedWorkers({ engine, keys: new QueueKeys(queue) }) : [];
  const oldWorkers = workers.filter((worker) => worker.isTooOldToRecord && isLive(worker, now)).map(({ id }) => id);
  const oldestAgeMs = Math.max(0, now - oldestAt);
  return { isRecording, waitingCount, waitingBytes, oldestAgeMs, isFull, missedCount, gap, oldWorkers };
}
