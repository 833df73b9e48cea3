/** The queue of an inline world, whose calls reject with the errors of the job that they add. */

import type { Clock } from "../../core/engine/ports.ts";
import type { AbortOptions } from "../../core/support/abort.ts";
import type { BulkItems } from "../../core/support/bulk-items.ts";
import type { QueueSource } from "../../features/job/definition.ts";
import type { AddedJob } from "../../features/job/job.ts";
import type { JobOptions } from "../../features/job/job-options.ts";
import type { PayloadMap } from "../../features/queue/queue-options.ts";
import type { AddedJobOf, BulkItem } from "../../features/queue/queue-types.ts";
import type { AttemptFailure } from "../../features/retry/attempt-failure.ts";
import { type AddAndWaitOptions, Queue, type QueueOptions } from "../../index.ts";
import { endsWithin } from "./host-ports.ts";

interface InlineOptions {
  readonly clock: Clock;
  readonly patienceMs: number;
  readonly ofHandler: (id: string) => { readonly error: unknown } | undefined;
  readonly parentOf: (id: string) => Promise<string | undefined>;
}

/** The errors of an inline world's jobs. */
export class InlineFailures {
  readonly #options: InlineOptions;
  /** By job, the errors at the virtual time `at` whose retry waits for the clock. */
  #retrying = { at: Number.NaN, errors: new Map<string, unknown>() };

  constructor(options: InlineOptions) {
    this.#options = options;
  }

  note(id: string, { error, willRetry }: AttemptFailure): void {
    const at = this.#options.clock.now();
    if (at !== this.#retrying.at) this.#retrying = { at, errors: new Map() };
    if (willRetry) this.#retrying.errors.set(id, error);
  }

  throwIfHandlerFailed(id: string): void {
    const failed = this.#options.ofHandler(id);
    if (failed !== undefined) throw failed.error;
  }

  /**
   * Waits for a job's result, or throws the error of its step or of a descendant. That is not thrown at once, because a
   * test may hold the promise while it advances the clock to the retry.
   */
  async waitFor(result: Promise<unknown>, id: string): Promise<void> {
    const { clock, patienceMs, parentOf } = this.#options;
    const { at, errors } = this.#retrying;
    if (errors.size === 0 || (await endsWithin(result, patienceMs))) return;
    for (const [failedId, error] of errors) {
      let ancestor: string | undefined = failedId;
      while (ancestor !== undefined && ancestor !== id) ancestor = await parentOf(ancestor);
      if (ancestor === id && clock.now() === at) throw error;
    }
  }
}

export class InlineQueue<Payloads extends PayloadMap<Payloads>> extends Queue<Payloads> {
  readonly #failures: InlineFailures;
  /** How `addAndWait` learns its job's ID: it calls `add` before its first `await`. */
  #lastAdd: Promise<{ readonly id: string }> | undefined;

  constructor(name: QueueSource<Payloads>, options: QueueOptions<Payloads>, failures: InlineFailures) {
    super(name, options);
    this.#failures = failures;
  }

  override async add<Name extends keyof Payloads & string>(
    name: Name,
    data: Payloads[Name],
    options?: JobOptions,
  ): Promise<AddedJob<Payloads[Name], Name>> {
    const adding = super.add(name, data, options);
    this.#lastAdd = adding;
    const job = await adding;
    this.#failures.throwIfHandlerFailed(job.id);
    return job;
  }

  override async addBulk(
    items: BulkItems<BulkItem<Payloads>>,
    options?: AbortOptions,
  ): Promise<AddedJobOf<Payloads>[]> {
    const jobs = await super.addBulk(items, options);
    for (const job of jobs) this.#failures.throwIfHandlerFailed(job.id);
    return jobs;
  }

  override addAndWait(
    name: keyof Payloads & string,
    data: Payloads[typeof name],
    options?: AddAndWaitOptions,
  ): Promise<never> {
    const result = super.addAndWait<never>(name, data, options);
    const watched = this.#lastAdd?.then(
      ({ id }) => this.#failures.waitFor(result, id),
      () => {},
    );
    return Promise.all([result, watched]).then(() => result);
  }
}
