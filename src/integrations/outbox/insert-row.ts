/** Inserts an encoded job through the caller's database client. */

import { isThenable } from "../../core/support/thenable.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { hasMethod, isPool, type PostgresClient, type SqliteDatabase, type SqlTag } from "./clients.ts";
import type { Columns } from "./row.ts";

/** The error of a placeholder row, which keeps relays from reading it. */
const UNFINISHED = "Outbox.add did not finish: await it before you commit";

let ticketCount = 0;

export function insertRowSync(database: SqliteDatabase, queue: string, columns: Columns | Promise<Columns>): void {
  if (!Array.isArray(columns)) {
    columns.catch(() => undefined);
    throw new EchoMQError(
      "unsupported",
      "better-sqlite3 transactions cannot wait for an async schema or codec: use a synchronous one",
    );
  }
  database.prepare("INSERT INTO echomq_outbox (queue, options, payload) VALUES (?, ?, ?)").run(queue, ...columns);
}

export async function insertRow(
  transaction: PostgresClient | SqlTag,
  queue: string,
  encode: () => Columns | Promise<Columns>,
): Promise<void> {
  const sql = tagOf(transaction);
  const columns = encode();
  if (!Array.isArray(columns)) return await insertWhileEncoding(sql, queue, columns);
  const [options, payload] = columns;
  await sql`INSERT INTO echomq_outbox (queue, options, payload) VALUES (${queue}, ${options}, ${payload})`;
}

/**
 * Inserts a placeholder at once and fills it in later, which keeps concurrent adds in call order. The transaction may
 * roll back meanwhile, for example when another member of a `Promise.all` rejects. A late insert would then commit by
 * itself, whereas a late update finds no row.
 */
async function insertWhileEncoding(sql: SqlTag, queue: string, encoding: Promise<Columns>): Promise<void> {
  const settled = Promise.allSettled([encoding]);
  const ticket = `${nodePorts().random()}:${++ticketCount}`;
  await sql`INSERT INTO echomq_outbox (queue, options, payload, error, ticket)
    VALUES (${queue}, '', '', ${UNFINISHED}, ${ticket})`;
  const [encoded] = await settled;
  if (encoded.status === "rejected") {
    await sql`DELETE FROM echomq_outbox WHERE ticket = ${ticket} AND error IS NOT NULL`;
    throw encoded.reason;
  }
  const [options, payload] = encoded.value;
  await sql`UPDATE echomq_outbox SET options = ${options}, payload = ${payload}, error = NULL, ticket = NULL
    WHERE ticket = ${ticket} AND error IS NOT NULL`;
}

function tagOf(transaction: PostgresClient | SqlTag): SqlTag {
  if (isPool(transaction)) {
    throw new EchoMQError(
      "invalid_option",
      "A pool would insert the job outside your transaction: pass the client that ran BEGIN",
    );
  }
  if (typeof transaction !== "function" && !hasMethod(transaction, "query")) {
    throw new EchoMQError(
      "invalid_option",
      "The first argument of Outbox.add must be a pg client, a better-sqlite3 database or a function: " +
        "(...query) => sql(...query).execute(trx) for Kysely, (...query) => tx.execute(sql(...query)) for Drizzle",
    );
  }
  if (typeof transaction !== "function") {
    return (strings, ...values) =>
      transaction.query(
        strings.reduce((text, part, at) => `${text}$${at}${part}`),
        values,
      );
  }
  return (...query) => {
    const result = transaction(...query);
    // A bare `sql` tag only builds a statement, which would silently lose the job.
    if (!isThenable(result)) {
      throw new EchoMQError(
        "invalid_option",
        "The function passed to Outbox.add must execute the statement and return a promise",
      );
    }
    return result;
  };
}
