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
  off?(event: "error", listener: () => void): unknown;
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

/** A `DatabaseSync` of `node:sqlite`. */
export interface NodeSqliteDatabase {
  readonly isTransaction: boolean;
  prepare(text: string): {
    run(...values: unknown[]): { readonly changes: number | bigint };
    all(...values: unknown[]): unknown[];
    setReturnArrays?(isEnabled: boolean): void;
  };
}

export type SqliteClient = SqliteDatabase | NodeSqliteDatabase;

/** Executes a statement given as the arguments of a tagged template, such as `sql` of Kysely or Drizzle. */
export type SqlTag = (strings: TemplateStringsArray, ...values: unknown[]) => PromiseLike<unknown>;

/** A Knex transaction. */
export interface KnexTransaction {
  raw(text: string, values: readonly unknown[]): PromiseLike<unknown>;
}

/** The client of an interactive transaction of Prisma 7 or earlier. */
export interface PrismaTransaction {
  $queryRaw(strings: TemplateStringsArray, ...values: unknown[]): PromiseLike<unknown>;
}

/** A transaction of Prisma 8. */
export interface Prisma8Transaction {
  readonly raw: {
    sql(strings: TemplateStringsArray, ...values: never[]): { affectedCount(): { build(): unknown } };
  };
  execute(plan: never): PromiseLike<unknown>;
}

/** The `sql` tag of a postgres.js transaction. A call signature here would keep TypeScript from inferring `SqlTag`. */
export interface PostgresJsTransaction {
  readonly savepoint: unknown;
  readonly unsafe: unknown;
}

/** What `Outbox.add` awaits a statement on. */
export type OutboxTransaction =
  PostgresClient | SqlTag | KnexTransaction | PrismaTransaction | Prisma8Transaction | PostgresJsTransaction;

export function hasMethod(value: unknown, name: string): boolean {
  const isObject = (typeof value === "object" && value !== null) || typeof value === "function";
  return isObject && typeof Reflect.get(value, name) === "function";
}

/** Clients return either the rows or a result that has them. Anything else counts as no rows. */
export function rowsOf<Row = unknown>(result: unknown): Row[] {
  const rows: unknown = Array.isArray(result) ? result : (result as { rows?: unknown } | undefined)?.rows;
  return Array.isArray(rows) ? (rows as Row[]) : [];
}

export function isSqlite(value: unknown): value is SqliteClient {
  return hasMethod(value, "prepare") && ["inTransaction", "isTransaction"].some((name) => name in (value as object));
}

export function isInSqliteTransaction(database: SqliteClient): boolean {
  return "inTransaction" in database ? database.inTransaction : database.isTransaction;
}

export function isPool(value: unknown): value is PostgresPool {
  return hasMethod(value, "connect") && "totalCount" in (value as object);
}
