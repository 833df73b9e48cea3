/** Recognises the caller's transaction handle: how to run a statement on it, and whether it is a transaction at all. */

import { isThenable } from "../../core/support/thenable.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import {
  hasMethod,
  isInSqliteTransaction,
  isPool,
  isSqlite,
  type KnexTransaction,
  type OutboxTransaction,
  type PostgresClient,
  type PrismaTransaction,
  type SqlTag,
} from "./clients.ts";

const isKnex = (handle: unknown): handle is KnexTransaction => hasMethod(handle, "raw") && hasMethod(handle, "insert");
const isPrisma = (handle: unknown): handle is PrismaTransaction => hasMethod(handle, "$queryRaw");

export function tagOf(handle: OutboxTransaction): SqlTag {
  if (isPool(handle)) {
    throw new EchoMQError(
      "invalid_option",
      "A pool would insert the job outside your transaction: pass the client that ran BEGIN",
    );
  }
  if (isKnex(handle)) return (strings, ...values) => handle.raw(strings.join("?"), values);
  if (isPrisma(handle)) return (...query) => handle.$queryRaw(...query);
  if (typeof handle === "function") return executing(handle);
  if (!hasMethod(handle, "query")) {
    throw new EchoMQError(
      "invalid_option",
      "The first argument of Outbox.add must be a transaction of pg, postgres.js, Prisma, Knex or TypeORM, a database " +
        "of better-sqlite3 or node:sqlite (Node.js 22.16 or later), or a function: " +
        "(...query) => sql(...query).execute(trx) for Kysely, (...query) => tx.execute(sql(...query)) for Drizzle",
    );
  }
  return (strings, ...values) =>
    (handle as PostgresClient).query(
      strings.reduce((text, part, at) => `${text}$${at}${part}`),
      values,
    );
}

/** A bare `sql` tag only builds a statement, which would silently lose the job. */
function executing(tag: SqlTag): SqlTag {
  return (...query) => {
    const result = tag(...query);
    if (isThenable(result)) return result;
    throw new EchoMQError(
      "invalid_option",
      "The function passed to Outbox.add must execute the statement and return a promise",
    );
  };
}

/** What the libraries expose about their transactions. */
interface TransactionSigns {
  getTransactionStatus?(): unknown;
  isInTransaction?(): unknown;
  readonly isTransaction?: unknown;
  readonly isTransactionActive?: unknown;
  readonly queryRunner?: TransactionSigns;
}

/** Whether a statement on this handle would commit by itself. `false` if that cannot be known. */
export function isOutsideTransaction(handle: unknown): boolean {
  const signs = handle as TransactionSigns;
  if (isSqlite(handle)) return !isInSqliteTransaction(handle);
  if (isKnex(handle)) return signs.isTransaction !== true;
  if (isPrisma(handle)) return hasMethod(handle, "$connect");
  // Only the top-level `sql` of postgres.js can reserve a connection.
  if (typeof handle === "function") return hasMethod(handle, "reserve");
  // TypeORM's data source or entity manager.
  if (hasMethod(handle, "getRepository")) return signs.queryRunner?.isTransactionActive !== true;
  // TypeORM's query runner, a pg client or PGlite.
  return (
    signs.isTransactionActive === false || signs.getTransactionStatus?.() === "I" || signs.isInTransaction?.() === false
  );
}
