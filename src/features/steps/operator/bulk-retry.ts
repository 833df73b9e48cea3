/** Retries many dead jobs of one queue, except those that retry-skips.ts finds. */

import type { Engine } from "../../../core/engine/engine.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { assertValidId } from "../../../protocol/id.ts";
import { retryLeaves, retryWithDescendants } from "../../flow/flow-retry.ts";
import { JOBS_PER_CALL } from "../../flow/flow-steps.ts";
import { readEach } from "../../flow/job-place.ts";
import type { Skipping } from "../../flow/retry-plan.ts";
import { type RetryFlowOptions, skipsFailedChildren } from "../../job/job-arguments.ts";
import { type RetrySkip, RetrySkips } from "./retry-skips.ts";

/** Options that all bulk retries take. */
export interface BulkRetryOptions extends RetryFlowOptions {
  /** Called for each job that is skipped because it, or a related job, may have rolled back its work. */
  readonly onSkip?: ((skip: RetrySkip) => void) | undefined;
}

/** One bulk retry. Parents come last, when their selected children are no longer dead. */
export class BulkRetry {
  readonly #engine: Engine;
  readonly #queue: string;
  readonly #skipping: Skipping;
  readonly #onSkip: BulkRetryOptions["onSkip"];
  readonly #parents = new Set<string>();

  /** @throws EchoMQError `invalid_option`. */
  constructor(engine: Engine, queue: string, { skipFailedChildren, onSkip }: BulkRetryOptions) {
    if (onSkip !== undefined && typeof onSkip !== "function") {
      throw new EchoMQError("invalid_option", "onSkip must be a function", { details: { option: "onSkip" } });
    }
    this.#engine = engine;
    this.#queue = queue;
    this.#skipping = skipsFailedChildren({ skipFailedChildren }) ? "gone" : "none";
    this.#onSkip = onSkip;
  }

  /** The number of parents that wait for {@link BulkRetry.finish}. */
  get deferredCount(): number {
    return this.#parents.size;
  }

  /** Counts the jobs that would not be skipped, and changes nothing. */
  async preview(ids: readonly string[]): Promise<number> {
    return (await this.#withoutSkipped(ids, true)).length;
  }

  /** Retries the jobs that have no unfinished children, and returns their number. */
  async add(ids: readonly string[]): Promise<number> {
    let retried = 0;
    for (let at = 0; at < ids.length; at += JOBS_PER_CALL) {
      const batch = await this.#withoutSkipped(ids.slice(at, at + JOBS_PER_CALL), false);
      const outcomes = batch.length === 0 ? [] : await retryLeaves(this.#engine, this.#queue, batch);
      for (const [index, id] of batch.entries()) if (outcomes[index] === "has_children") this.#parents.add(id);
      retried += outcomes.filter((outcome) => outcome === "ok").length;
    }
    return retried;
  }

  /** Retries the parents and returns their number. `onProgress` gets the count so far. */
  async finish(onProgress?: (retried: number) => void): Promise<number> {
    let count = 0;
    for (const id of this.#parents) {
      if ((await this.#withoutSkipped([id], true)).length === 0) continue;
      const { retried } = await retryWithDescendants(this.#engine, [{ id, queueName: this.#queue }], this.#skipping);
      for (const job of retried) if (job.queueName === this.#queue && this.#parents.delete(job.id)) count += 1;
      onProgress?.(count);
    }
    return count;
  }

  async #withoutSkipped(ids: readonly string[], areParents: boolean): Promise<string[]> {
    const skips = new RetrySkips(this.#engine);
    const found = await readEach(ids, (id) =>
      skips.find({ id: assertValidId(id), queueName: this.#queue }, areParents),
    );
    for (const skip of found) if (skip !== undefined) this.#onSkip?.(skip);
    return ids.filter((_, at) => found[at] === undefined);
  }
}
