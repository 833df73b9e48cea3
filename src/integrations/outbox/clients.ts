/** The parts of the caller's database clients that the outbox uses. EchoMQ imports no driver. */

/** A PostgreSQL client with the `query` method of `pg`. */
export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: unknown[] }>;
}

/** A `pg.Pool`. */
export interface PostgresPool extends PostgresClient {
  readonly options: { readonly max?: number; readonly query_timeout?: number | undefined };
  readonly ending?: boolean;
  connect(): Promise<PooledClient>;
  on(event: "error", listener: (error: unknown) => void): unknown;
  off(event: "error", listener: (error: unknown) => void): unknown;
}

/** A connection checked out of a `pg.Pool`. */
export interface PooledClient extends PostgresClient {
  on(event: "error" | "notification", listener: () => void): unknown;
  release(destroy: boolean): void;
}

/** A `better-sqlite3` database. */
export interface SqliteDatabase {
  readonly inTransaction: boolean;
  prepare(text: string): {
    run(...values: unknown[]): { readonly changes: number };
    all(...values: unknown[]): unknown[];
  };
}

/** Executes a statement given as the arguments of a tagged template, such as `sql` of Kysely or Drizzle. */
export type SqlTag = (strings: TemplateStringsArray, ...values: unknown[]) => PromiseLike<unknown>;

export function hasMethod(value: unknown, name: string): boolean {
  return typeof value === "object" && value !== null && typeof Reflect.get(value, name) === "function";
}

export function isSqlite(value: unknown): value is SqliteDatabase {
  return hasMethod(value, "prepare") && "inTransaction" in (value as object);
}

export function isPool(value: unknown): value is PostgresPool {
  return hasMethod(value, "connect") && "totalCount" in (value as object);
}
