/** Protects a queue that also exists in BullMQ's own keys on the same server. It only reads those keys. */

import type { Reply } from "../../core/engine/engine.ts";
import { unlessNodeDown } from "../../core/engine/node-status.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { describeBacklog, hasMigration, readCopyRecord, readOriginalCounter } from "./original-queue.ts";
import type { QueueStore } from "./queue-store.ts";
import type { Warnings } from "./warnings.ts";

/** How far generated IDs start above BullMQ's, which old producers still advance. They usually still fit 32 bits. */
const ID_GAP = 1_000_000_000;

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

  /** Warns if BullMQ's keys hold work that no migration has copied. */
  async warnOfBacklog(): Promise<void> {
    const store = this.#store;
    const { engine } = store.session;
    if (engine.kind === "embedded" || !this.#warnings.isFirst("backlog check", this.#name)) return;
    // The counter is missing only if BullMQ never had a job.
    const counter = await readOriginalCounter(engine, this.#name);
    const backlog = counter > 0 ? await describeBacklog(engine, this.#name) : undefined;
    if (backlog === undefined) return;
    const isCopied = await hasMigration(store);
    if (isCopied && counter === ((await readCopyRecord(store)) ?? counter)) return;
    this.#warnings.warn(store, {
      code: "bullmq_keys_in_use",
      message: isCopied
        ? "Jobs were added to BullMQ's own keys after this queue was migrated, and the backend does not see them"
        : `BullMQ's own keys still hold work that the backend does not see (${backlog})`,
      action: isCopied
        ? "stop the old version, run echomq migrate bullmq --rollback, and migrate again"
        : "migrate the queue, or let an old worker finish it; a scheduler that is on both sides runs twice",
    });
  }

  /** Whether a job that EchoMQ lacks is in BullMQ's keys, and so cannot be removed. If so, it warns. */
  async blocksRemoval(jobId: string): Promise<boolean> {
    const store = this.#store;
    if (store.session.engine.kind === "embedded") return false;
    if ((await this.#read("HEXISTS", jobId, "data")) !== 1 || (await hasMigration(store))) return false;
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
    if ((counter === null && hasMeta === 0) || (await hasMigration(store))) return;
    const start = (Number(counter) || 0) + ID_GAP;
    // Neither write can lower the counter, so processes may do this at the same time.
    if ((await store.command("HSETNX", "meta", "serial", start)) === 1) return;
    const lag = start - Number(await store.command<Bytes | null>("HGET", "meta", "serial"));
    if (lag > ID_GAP / 2) await store.command("HINCRBY", "meta", "serial", lag);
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
      if (isEchoMQError(error, "permission") || isEchoMQError(error, "refused")) return undefined;
      throw error;
    }
  }
}
