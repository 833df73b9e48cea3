/** Protects a queue that also exists in BullMQ's own keys on the same server. It only reads those keys. */

import { isRejectedCommand } from "../../core/engine/connection-errors.ts";
import type { Reply } from "../../core/engine/engine.ts";
import { unlessNodeDown } from "../../core/engine/node-status.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import {
  copyRecordKey,
  describeBacklog,
  hasMigration,
  isUsedSince,
  readCopyRecord,
  readUsage,
  skipOriginalIds,
} from "./original-queue.ts";
import type { QueueStore } from "./queue-store.ts";
import type { Warnings } from "./warnings.ts";

export class Coexistence {
  readonly #store: QueueStore;
  /** BullMQ's `prefix:queue`. */
  readonly #name: string;
  readonly #warnings: Warnings;
  #separating: Promise<void> | undefined;
  #areIdsDistinct: boolean;

  constructor(store: QueueStore, name: string, warnings: Warnings) {
    this.#store = store;
    this.#name = name;
    this.#warnings = warnings;
    this.#areIdsDistinct = store.session.engine.kind === "embedded";
  }

  /** Runs `add` once the ID counter is clear of BullMQ's. Callers are served in order. */
  withDistinctIds<Result>(add: () => Promise<Result>): Promise<Result> {
    if (this.#areIdsDistinct) return add();
    return this.#store.session.run(async () => {
      this.#separating ??= this.#separateIds();
      try {
        await this.#separating;
      } finally {
        this.#separating = undefined;
      }
      this.#areIdsDistinct = true;
      return await add();
    });
  }

  /** Warns if BullMQ's keys hold work that no migration has copied, or were used after one. */
  async warnOfBacklog(): Promise<void> {
    const store = this.#store;
    const { engine } = store.session;
    if (engine.kind === "embedded" || !this.#warnings.isFirst("backlog check", this.#name)) return;
    const usage = await readUsage(engine, this.#name);
    if (usage.counter === 0) return;
    const warn = (message: string, action: string) =>
      this.#warnings.warn(store, { code: "bullmq_keys_in_use", message, action });
    if (await hasMigration(store)) {
      if (!isUsedSince((await readCopyRecord(store)) ?? usage, usage)) return;
      return warn(
        "BullMQ's own keys were used after this queue was migrated, so jobs may be missing here or run twice",
        "stop the old version, run echomq migrate bullmq --rollback, and migrate again",
      );
    }
    const backlog = await describeBacklog(engine, this.#name);
    if (backlog === undefined) return;
    warn(
      `BullMQ's own keys still hold work that the backend does not see (${backlog})`,
      "migrate the queue, or let an old worker finish it; a scheduler that is on both sides runs twice",
    );
  }

  /**
   * Whether BullMQ's keys have a job with this ID, which cannot be removed. If so, it warns. If EchoMQ had one too,
   * BullMQ's counts only while it can still run.
   */
  async blocksRemoval(jobId: string, { hadOwn }: { hadOwn: boolean }): Promise<boolean> {
    const store = this.#store;
    if (store.session.engine.kind === "embedded") return false;
    const fields = await this.#read("HMGET", jobId, "timestamp", "finishedOn");
    const [addedAt, finishedAt] = (fields ?? []) as (Bytes | null)[];
    if (!addedAt || (hadOwn && finishedAt) || (await hasMigration(store))) return false;
    this.#warnings.warn(store, {
      code: "bullmq_job_not_removed",
      message: "A job was not removed, because it is in BullMQ's own keys",
      action: "remove it through a Queue with createRedisBackend",
      jobId,
    });
    return true;
  }

  async #separateIds(): Promise<void> {
    const store = this.#store;
    const [counter, hasMeta] = await Promise.all([this.#read("GET", "id"), this.#read("EXISTS", "meta")]);
    if (counter === null && hasMeta === 0) return;
    const last = Number(counter) || 0;
    if (await hasMigration(store)) {
      const copied = await unlessNodeDown(store.session.engine, copyRecordKey(store), () => readCopyRecord(store));
      if (copied === undefined || last <= copied.counter) return;
    }
    await skipOriginalIds(store, last);
  }

  /** Resolves to `undefined` if the key is forbidden, has another type, or is on a cluster node that is down. */
  async #read(command: string, suffix: string, ...args: Bytes[]): Promise<Reply | undefined> {
    const { session } = this.#store;
    const key = bytesOf(`${this.#name}:${suffix}`);
    try {
      return await session.call(() =>
        unlessNodeDown(session.engine, key, () => session.engine.command([command, key, ...args])),
      );
    } catch (error) {
      if (isRejectedCommand(error)) return undefined;
      throw error;
    }
  }
}
