/**
 * Tracks the connections that handlers take from a real pool, which outlives the trial. A real crash or network error
 * closes a connection, so an injected one must not leave it taken, in a transaction or holding a lock.
 */

import type { Frame } from "./activity.ts";
import type { WrappedCall } from "./wrap-service.ts";

interface Connection {
  /** With `true`, pg closes the connection instead of reusing it. */
  release(isBroken: boolean): unknown;
  /** Runs a query in postgres.js, which cannot close a single connection. */
  unsafe?(query: string): unknown;
}

/** As Knex and Kysely have it. Kysely's `rollback` only builds the command. */
interface Transaction {
  readonly isTransaction: boolean;
  rollback(): { execute?(): unknown } | undefined;
}

export class PoolConnections {
  readonly #holders = new Map<unknown, Frame>();

  /** Ignores anything but a connection. Locks have a `release` too. */
  note(value: unknown, frame: Frame): void {
    const { query, release } = Object(value) as Record<string, unknown>;
    // A reserved connection of postgres.js is itself the function that runs a query.
    if (typeof (query ?? value) === "function" && typeof release === "function") this.#holders.set(value, frame);
  }

  isRelease({ self, path }: WrappedCall): boolean {
    return this.#holders.has(self) && path.endsWith(".release");
  }

  release({ self, invoke }: WrappedCall): unknown {
    if (this.#holders.get(self)?.isHit === true) return this.destroy(self);
    this.#holders.delete(self);
    return invoke();
  }

  destroy(value: unknown): unknown {
    if (!this.#holders.delete(value)) return undefined;
    const connection = value as Connection;
    const release = () => connection.release(true);
    if (connection.unsafe === undefined) return release();
    return void Promise.resolve(connection.unsafe("select pg_advisory_unlock_all()")).then(release, release);
  }

  /** Frees a connection or an open transaction that its caller never gets, because the reply was lost. */
  async abandon(value: unknown): Promise<void> {
    this.destroy(value);
    const transaction = Object(value) as Partial<Transaction>;
    if (transaction.isTransaction === true) await transaction.rollback?.()?.execute?.();
  }

  /** Destroys the connections that a fault has kept their functions from releasing. */
  close(): void {
    for (const [connection, { isHit }] of this.#holders) if (isHit) this.destroy(connection);
  }
}

/**
 * No fault can prevent a rollback, because a database also rolls back when it loses the connection. Libraries send
 * `BEGIN` outside their `try` block, and a fault there would show nothing that one at the next query does not.
 */
export function isBeginOrRollback({ path, isOnResult, args: [query] }: WrappedCall): boolean {
  if (isOnResult && /\.(?:rollback|rollbackTransaction|abortTransaction)$/.test(path)) return true;
  const { text = query, raw } = Object(query) as { text?: unknown; raw?: unknown };
  // A tagged template gets its text as `raw`.
  const sql: unknown = Array.isArray(raw) ? raw.join("?") : text;
  return typeof sql === "string" && /^(?:rollback|begin(?: (?:isolation|read) [a-z ]+)?);?$/i.test(sql);
}
