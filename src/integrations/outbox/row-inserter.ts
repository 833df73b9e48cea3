/** Inserts encoded jobs through the caller's database client. */

import { unlessAborted } from "../../core/support/abort.ts";
import type { SignalLike } from "../../core/support/signal.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import type { SqliteClient, SqlTag } from "./clients.ts";
import { assertNoSchema } from "./database-schema.ts";
import { insertStatements } from "./insert-statements.ts";
import type { Columns } from "./row.ts";

/** The error of a placeholder row, which keeps relays from reading it. */
const UNFINISHED = "Outbox.add did not finish: await it before you commit";

/** A row, or its promise if the schema or codec is async. */
export type Encoding = Columns | Promise<Columns>;

let ticketCount = 0;

export class RowInserter {
  readonly #queue: string;
  readonly #prefix: string;
  /** Built once, because drivers cache by the identity of a template. */
  readonly #statements: ReturnType<typeof insertStatements>;

  /** @param prefix from `schemaPrefix`. */
  constructor(queue: string, prefix: string) {
    this.#queue = queue;
    this.#prefix = prefix;
    this.#statements = insertStatements(`${prefix}echomq_outbox`);
  }

  insertSync(database: SqliteClient, encode: () => readonly Encoding[]): void {
    assertNoSchema(this.#prefix);
    const rows = encode();
    if (!rows.every(isEncoded)) {
      void Promise.allSettled(rows.map(promised));
      throw new EchoMQError(
        "unsupported",
        "A synchronous SQLite transaction cannot wait for an async schema or codec: use a synchronous one",
      );
    }
    const statement = database.prepare(this.#statements.insert.join("?"));
    for (const columns of rows) statement.run(this.#queue, ...columns);
  }

  /**
   * Inserts all rows or none. It sends every insert before it waits for any, because one that followed the caller's
   * rollback would commit by itself.
   */
  async insert(sql: SqlTag, rows: readonly Encoding[], signal?: SignalLike): Promise<void> {
    if (rows.length === 0) return;
    if (rows.every(isEncoded)) {
      const { insert, insertRows } = this.#statements;
      await sql(rows.length === 1 ? insert : insertRows(rows.length), ...rows.flatMap((row) => [this.#queue, ...row]));
      return;
    }
    const encoded = unlessAborted(Promise.all(rows.map(promised)), signal);
    const inserts = rows.map((row) =>
      this.#insertWhileEncoding(
        sql,
        encoded.then(() => row),
      ),
    );
    // No statement may still be on its way when the caller rolls back.
    await Promise.allSettled(inserts);
    await Promise.all(inserts);
  }

  /**
   * Inserts a placeholder at once and fills it in later, which keeps concurrent adds in call order. The transaction may
   * roll back meanwhile, for example when another member of a `Promise.all` rejects. A late insert would then commit by
   * itself, whereas now there is no row to fill in.
   */
  async #insertWhileEncoding(sql: SqlTag, encoding: Promise<Columns>): Promise<void> {
    const { reserve, fill, discard } = this.#statements;
    const settled = Promise.allSettled([encoding]);
    const ticket = `${nodePorts().random()}:${++ticketCount}`;
    await sql(reserve, this.#queue, UNFINISHED, ticket);
    const [encoded] = await settled;
    if (encoded.status === "rejected") {
      await sql(discard(ticket));
      throw encoded.reason;
    }
    await sql(fill, this.#queue, ...encoded.value, ticket);
  }
}

function isEncoded(row: Encoding): row is Columns {
  return Array.isArray(row);
}

function promised(row: Encoding): Promise<Columns> {
  return Promise.resolve(row);
}
