/** One concurrency budget for several workers of a process. */

import { CONCURRENCY_MAX } from "../../core/support/defaults.ts";
import { assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { PoolMember, type PoolState, type SlotUser } from "./pool-member.ts";

/** Options of {@link WorkerPool}. */
export interface WorkerPoolOptions {
  /** Handlers that run at once across all of the pool's workers, 1 to 10,000. A batch counts as one. */
  readonly concurrency: number;
}

/** Makes a worker a member of its pool. */
export type JoinPool = (user: SlotUser) => PoolMember;

/** A registered symbol, because the worker may come from another copy of the package. */
const JOIN = Symbol.for("echomq.joinPool");

const WEIGHT_MAX = 1000;

const EXAMPLE = "new WorkerPool({ concurrency: 20 })";

/**
 * Shares one concurrency budget among workers by weight, and lends the slots that a worker does not use. It holds no
 * resources and needs no closing.
 *
 * @example
 * const pool = new WorkerPool({ concurrency: 20 });
 * new Worker(mail, mailHandlers, { pool, weight: 3 });
 * new Worker(reports, reportHandlers, { pool });
 */
export class WorkerPool {
  readonly #state: PoolState;

  /** @throws EchoMQError `unknown_option`, `invalid_option`. */
  constructor(options: WorkerPoolOptions) {
    assertKnownOptions(options, { owner: "WorkerPool", known: ["concurrency"], example: EXAMPLE });
    assertWhole(options?.concurrency, "concurrency", { min: 1, max: CONCURRENCY_MAX });
    this.#state = { concurrency: options.concurrency, members: new Set() };
    const value = (weight: number, user: SlotUser) => new PoolMember(this.#state, weight, user);
    Object.defineProperty(this, JOIN, { value });
  }

  /** The size of the budget. */
  get concurrency(): number {
    return this.#state.concurrency;
  }
}

/**
 * Checks a worker's `pool` and `weight`. Returns `undefined` without a pool.
 *
 * @throws EchoMQError `invalid_option`.
 */
export function checkedPool(pool: WorkerPool | undefined, weight: number | undefined): JoinPool | undefined {
  if (pool === undefined && weight === undefined) return undefined;
  const join = (pool as { [JOIN]?: (weight: number, user: SlotUser) => PoolMember } | null | undefined)?.[JOIN];
  if (join === undefined) {
    const fault = pool === undefined ? "weight needs a pool" : `pool must be a WorkerPool, not ${quote(pool)}`;
    throw new EchoMQError("invalid_option", `${fault}: pass pool: ${EXAMPLE}`, { details: { option: "pool" } });
  }
  if (weight !== undefined) assertWhole(weight, "weight", { min: 1, max: WEIGHT_MAX });
  return (user) => join(weight ?? 1, user);
}
