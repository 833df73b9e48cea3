/** Inserts encoded jobs through the caller's database client. */

import { EchoMQError } from "../../protocol/errors.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import type { SqliteClient, SqlTag } from "./clients.ts";
import { assertNoSchema } from "./database-schema.ts";
import { insertStatements } from "./insert-statements.ts";
import type { Columns } from "./row.ts";

/** The error of a placeholder row, which keeps relays from reading it. */
const UNFINISHED = "Outbox.add did not finish: await it before you commit";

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

  insertSync(database: SqliteClient, encode: () => Columns | Promise<Columns>): void {
    assertNoSchema(this.#prefix);
    const columns = encode();
    if (!Array.isArray(columns)) {
      columns.catch(() => undefined);
      throw new EchoMQError(
        "unsupported",
        "A synchronous SQLite transaction cannot wait for an async schema or codec: use a synchronous one",
      );
    }
    database.prepare(this.#statements.insert.join("?")).run(this.#queue, ...columns);
  }

  async insert(sql: SqlTag, columns: Columns | Promise<Columns>): Promise<void> {
    if (Array.isArray(columns)) await sql(this.#statements.insert, this.#queue, ...columns);
    else await this.#insertWhileEncoding(sql, columns);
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
