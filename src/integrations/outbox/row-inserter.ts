/** Inserts encoded jobs through the caller's database client. */

import { EchoMQError } from "../../protocol/errors.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { rowsOf, type SqliteClient, type SqlTag } from "./clients.ts";
import { assertNoSchema } from "./database-schema.ts";
import type { Columns } from "./row.ts";

/** The error of a placeholder row, which keeps relays from reading it. */
const UNFINISHED = "Outbox.add did not finish: await it before you commit";

/** A tag does not reveal its dialect. Only PostgreSQL nests comments, so SQLite skips the rest of this line. */
const POSTGRES_ONLY = "/* /* */ -- */";

let ticketCount = 0;

/** Splits a statement at its placeholders, as a tagged template would. */
function template(text: string): TemplateStringsArray {
  const parts = text.split("?");
  return Object.assign(parts, { raw: [...parts] });
}

function statementsFor(table: string) {
  const columns = "queue, options, payload, error, ticket";
  const filled = "options = ?, payload = ?, error = NULL, ticket = NULL";
  return {
    insert: template(`INSERT INTO ${table} (queue, options, payload) VALUES (?, ?, ?)`),
    reserve: template(
      `INSERT INTO ${table} (${columns}) VALUES (?, '', '', ?, ?) ${POSTGRES_ONLY} RETURNING id::text\n`,
    ),
    fillByTicket: template(`UPDATE ${table} SET ${filled} WHERE ticket = ? AND error IS NOT NULL`),
    // Unlike a search, a conflict takes no predicate lock, so it cannot abort other SERIALIZABLE transactions.
    fillById: template(`INSERT INTO ${table} (id, ${columns}) OVERRIDING SYSTEM VALUE
      VALUES (?::text::bigint, ?, '', '', ?, ?) ON CONFLICT (id) DO UPDATE SET ${filled} RETURNING ticket`),
    discard: template(`DELETE FROM ${table} WHERE ticket = ? AND error IS NOT NULL`),
  };
}

export class RowInserter {
  readonly #queue: string;
  readonly #prefix: string;
  /** Built once, because drivers cache by the identity of a template. */
  readonly #statements: ReturnType<typeof statementsFor>;

  /** @param prefix from `schemaPrefix`. */
  constructor(queue: string, prefix: string) {
    this.#queue = queue;
    this.#prefix = prefix;
    this.#statements = statementsFor(`${prefix}echomq_outbox`);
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
    const { reserve, fillByTicket, fillById, discard } = this.#statements;
    const settled = Promise.allSettled([encoding]);
    const ticket = `${nodePorts().random()}:${++ticketCount}`;
    const placeholder = [this.#queue, UNFINISHED, ticket];
    const [reserved] = rowsOf<{ id?: unknown }>(await sql(reserve, ...placeholder));
    const [encoded] = await settled;
    if (encoded.status === "rejected") {
      await sql(discard, ticket);
      throw encoded.reason;
    }
    // SQLite, or a function that returns no rows.
    if (typeof reserved?.id !== "string") return void (await sql(fillByTicket, ...encoded.value, ticket));
    const [filled] = rowsOf<{ ticket: unknown }>(await sql(fillById, reserved.id, ...placeholder, ...encoded.value));
    // After a rollback there was no conflict, and the statement inserted the placeholder again.
    if (filled?.ticket === ticket) await sql(discard, ticket);
  }
}
