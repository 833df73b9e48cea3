/**
 * The statements that `Outbox.add` sends. A tag reveals neither its dialect nor, always, its result, so each statement
 * is valid in both dialects and nothing reads what it returns.
 *
 * In PostgreSQL, searching for a placeholder row takes a predicate lock, which aborts unrelated SERIALIZABLE
 * transactions. So the insert notes where the row is in a transaction-local setting. A search remains for a row without
 * a note, which belongs to no open transaction.
 */

/** The notes are spread over this many settings, because PostgreSQL never frees a setting's name. */
const SETTINGS = 256;

/** A setting keeps this many of the newest notes. */
const NOTES_MAX = 200;

const settingOf = (ticket: string) => `'echomq.placeholders_' || (hashtext(${ticket}) & ${SETTINGS - 1})`;
const notesOf = (ticket: string) => `current_setting(${settingOf(ticket)}, true)`;

/** A note is `ticket=id=ctid`, and spaces separate notes. */
const WRITE_NOTE =
  `set_config(${settingOf("ticket")}, concat_ws(' ', concat_ws('=', ticket, id, ctid), ` +
  `array_to_string((string_to_array(${notesOf("ticket")}, ' '))[1:${NOTES_MAX - 1}], ' ')), true)`;

function noted(ticket: string, field: "id" | "ctid"): string {
  const note = `split_part(split_part(' ' || ${notesOf(ticket)}, ' ' || ${ticket} || '=', 2), ' ', 1)`;
  return `nullif(split_part(${note}, '=', ${field === "id" ? 1 : 2}), '')`;
}

/** Splits a statement at its parameters, as a tagged template would. */
function template(parts: string[]): TemplateStringsArray {
  return Object.assign(parts, { raw: [...parts] });
}

/** Merges two one-line statements with the same parameters. Only PostgreSQL nests comments, so each sees its own. */
function perDialect({ postgres, sqlite }: { postgres: string; sqlite: string }): TemplateStringsArray {
  const sqliteParts = sqlite.split("?");
  const merge = (part: string, at: number) =>
    part === sqliteParts[at] ? part : `/* /* */ ${sqliteParts[at]} -- */ ${part}\n`;
  return template(postgres.split("?").map(merge));
}

/** A `DELETE` by `ctid` takes no predicate lock on a row of its own transaction, unless the planner scans the table. */
function discardBlock(table: string, ticket: string): string {
  return [
    "DO $echomq$ DECLARE seqscan text := current_setting('enable_seqscan'); BEGIN",
    "SET LOCAL enable_seqscan = off;",
    `DELETE FROM ${table} WHERE ctid = ${noted(ticket, "ctid")}::tid AND concat(ticket) = ${ticket};`,
    `IF NOT FOUND THEN DELETE FROM ${table} WHERE ticket = ${ticket} AND error IS NOT NULL; END IF;`,
    "PERFORM set_config('enable_seqscan', seqscan, true); END $echomq$",
  ].join(" ");
}

export function insertStatements(table: string) {
  const reserve = `INSERT INTO ${table} (queue, options, payload, error, ticket) VALUES (?, '', '', ?, ?)`;
  const insertRows = (count: number) =>
    template(
      `INSERT INTO ${table} (queue, options, payload) VALUES (?, ?, ?)${", (?, ?, ?)".repeat(count - 1)}`.split("?"),
    );
  const finished = "error = NULL, ticket = NULL";
  return {
    /** Takes the queue, options and payload. */
    insert: insertRows(1),
    /** Takes the same for each of `count` rows. */
    insertRows,
    /** Takes the queue, error and ticket. */
    reserve: perDialect({ postgres: `${reserve} RETURNING ${WRITE_NOTE} IS NULL`, sqlite: reserve }),
    /** Takes the queue, options, payload and ticket. Unlike a search, a conflict takes no predicate lock. */
    fill: perDialect({
      postgres: [
        `INSERT INTO ${table} (queue, options, payload, id) OVERRIDING SYSTEM VALUE SELECT ?, ?, ?, found`,
        `FROM CAST(? AS text) own, coalesce(${noted("own", "id")}::bigint,`,
        `(SELECT id FROM ${table} WHERE ticket = own)) found WHERE found IS NOT NULL`,
        `ON CONFLICT (id) DO UPDATE SET options = excluded.options, payload = excluded.payload, ${finished}`,
      ].join(" "),
      sqlite: `UPDATE ${table} SET queue = ?, options = ?, payload = ?, ${finished} WHERE ticket = ? AND error IS NOT NULL`,
    }),
    /** A `DO` block takes no parameters, so `ticket` must need no quoting. */
    discard: (ticket: string) =>
      perDialect({
        postgres: discardBlock(table, `'${ticket}'`),
        sqlite: `DELETE FROM ${table} WHERE ticket = '${ticket}' AND error IS NOT NULL`,
      }),
  };
}
