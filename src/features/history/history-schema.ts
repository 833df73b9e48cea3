/**
 * The tables, indexes and views of history, for both databases. They are stored data: a later release may add to them,
 * and must open these.
 *
 * Only partial indexes start with `queue`. With old statistics a planner takes a queue for empty, and would then walk
 * any such index, so a query can use only the one that its conditions name.
 */

import type { Sql, Statement } from "./sql.ts";

/** The format of the tables and of a row. Raise it when an earlier release would misread either. */
export const FORMAT = 1;

/** Conditions of partial indexes, which a query must repeat word for word. */
export const IS_KEPT = "ending <> 'erased'";
export const IS_ERASED = "ending = 'erased'";
export const IS_FAILURE = "ending IN ('dead', 'cancelled', 'expired')";

/** A row's columns and types. The large ones are last, because SQLite reads a row from its start. */
export const COLUMNS = {
  queue: "text",
  id: "text",
  sequence: "bigint",
  finished_at: "bigint",
  ending: "text",
  format: "smallint",
  bytes: "bigint",
  // An erasure sets the rest to NULL.
  name: "text",
  job_id: "text",
  lane: "text",
  scheduler_id: "text",
  parent_id: "text",
  tags: "text",
  created_at: "bigint",
  started_at: "bigint",
  attempts: "bigint",
  error: "text",
  data: "text",
  result: "text",
  record: "text",
} as const;

/** With the ID and the time in the key, a sequence number that a server uses again hides no ending. */
export const ROW_KEY = "id, queue, sequence, finished_at";

/** The expressions in which the databases differ. */
interface Dialect {
  readonly greatest: string;
  readonly position: string;
  /** A table `t` whose `value`s are the tags of the row `h`. */
  readonly tags: string;
  /** A table `t` whose `value`s are the fields of that row's journal. */
  readonly journal: string;
  /** Deletes the tags of the rows `h` and their tags `t` in `from`. */
  untag(from: string): string;
  /** The timestamp of Unix ms. */
  time(ms: string): string;
  /** The JSON in a text, or NULL. */
  json(text: string): string;
  /** A member of JSON, as text or a number. The index -1 means the last. */
  member(json: string, ...path: (string | number)[]): string;
}

export const DIALECTS: Readonly<Record<Sql["dialect"], Dialect>> = {
  // These avoid `->>`, which older `sqlite3` shells cannot parse.
  sqlite: {
    greatest: "max",
    position: "instr",
    tags: "json_each(h.tags) t",
    journal: "json_each(h.record, '$.steps.items') t",
    untag: (from) => `DELETE FROM echomq_history_tags
      WHERE (tag, queue, sequence, id) IN (SELECT t.value, h.queue, h.sequence, h.id FROM ${from})`,
    time: (ms) => `strftime('%Y-%m-%d %H:%M:%f', ${ms} / 1000.0, 'unixepoch')`,
    json: (text) => `CASE WHEN json_valid(${text}) THEN ${text} END`,
    member(json, ...path) {
      const parts = path.map((part) => (typeof part === "string" ? `.${part}` : `[${part < 0 ? "#" : ""}${part}]`));
      return `json_extract(${json}, '$${parts.join("")}')`;
    },
  },
  postgres: {
    greatest: "greatest",
    position: "strpos",
    tags: "json_array_elements_text(CAST(h.tags AS json)) t",
    journal: "jsonb_array_elements(CAST(h.record AS jsonb) #> '{steps,items}') t",
    // Given a join, the planner may walk all of the queue's tags.
    untag: (
      from,
    ) => `DELETE FROM echomq_history_tags WHERE ctid = ANY (ARRAY(SELECT (SELECT ctid FROM echomq_history_tags
      WHERE tag = t.value AND queue = h.queue AND sequence = h.sequence AND id = h.id) FROM ${from}))`,
    time: (ms) => `to_timestamp(${ms} / 1000.0)`,
    json: (text) => `echomq_json(${text})`,
    member: (json, ...path) => `(${json} #>> '{${path.join()}}')`,
  },
};

const SQLITE_START: Statement[] = [
  { text: "SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM sqlite_master WHERE name = 'echomq_history')", isGuard: true },
];

const POSTGRES_START: Statement[] = [
  // Even `CREATE … IF NOT EXISTS` fails in a race, and for a user who may not create. The number spells "echomq".
  { text: "SELECT pg_advisory_xact_lock(111477796924785)" },
  {
    text: "SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_class WHERE relname = 'echomq_history' AND pg_table_is_visible(oid))",
    isGuard: true,
  },
  {
    text: `DO $$ BEGIN IF current_setting('server_encoding') NOT IN ('UTF8', 'SQL_ASCII') THEN
      RAISE 'its encoding cannot store every job. Create a database with ENCODING UTF8'; END IF; END $$`,
  },
  {
    // `jsonb` cannot hold NUL, or half of a surrogate pair, as in a truncated emoji. Escaped backslashes are respelled
    // first, so that `\\u0000` is not taken for one.
    text: String.raw`CREATE OR REPLACE FUNCTION echomq_json(text) RETURNS jsonb LANGUAGE plpgsql IMMUTABLE STRICT AS $$
      BEGIN RETURN regexp_replace(replace($1, E'\\\\', E'\\u005c'),
        E'\\\\u0000|\\\\ud[89ab]..(?!\\\\ud[c-f])|(?<!\\\\ud[89ab]..)\\\\ud[c-f]..', E'\\\\ufffd', 'gi')::jsonb;
      EXCEPTION WHEN data_exception OR program_limit_exceeded THEN RETURN NULL; END $$`,
  },
];

/** One transaction that creates everything, or nothing if the tables exist. */
export function schemaOf(name: Sql["dialect"]): Statement[] {
  const dialect = DIALECTS[name];
  const columns = Object.entries(COLUMNS).map((column) => column.join(" "));
  const index = (suffix: string, rest: string) => `CREATE INDEX echomq_history_by_${suffix} ON echomq_history ${rest}`;
  const texts = [
    `CREATE TABLE echomq_history (${columns.join(", ")}, PRIMARY KEY (${ROW_KEY}))`,
    index("sequence", `(queue, sequence) WHERE ${IS_KEPT}`),
    index("erased", `(queue, sequence) WHERE ${IS_ERASED}`),
    index("failure", `(queue, sequence) WHERE ${IS_FAILURE}`),
    ...["name", "job_id", "lane", "scheduler_id"].map((column) =>
      index(column, `(${column}, queue, sequence) WHERE ${column} IS NOT NULL`),
    ),
    // For users' queries on the view.
    index("time", `((${dialect.time("finished_at")}))`),
    `CREATE TABLE echomq_history_tags (tag text, queue text, sequence bigint, id text,
      PRIMARY KEY (tag, queue, sequence, id))${name === "sqlite" ? " WITHOUT ROWID" : ""}`,
    `CREATE TABLE echomq_history_queues (queue text PRIMARY KEY, link text NOT NULL, format smallint NOT NULL,
      saved bigint NOT NULL, lead_ms bigint NOT NULL)`,
    endingsView(dialect),
    stepsView(dialect),
  ];
  return [...(name === "sqlite" ? SQLITE_START : POSTGRES_START), ...texts.map((text) => ({ text }))];
}

function endingsView(sql: Dialect): string {
  return `CREATE VIEW echomq_endings AS SELECT queue, id, sequence, ending, name, job_id, lane, scheduler_id, parent_id,
    ${sql.json("tags")} AS tags, ${sql.time("created_at")} AS created_at, ${sql.time("started_at")} AS started_at,
    ${sql.time("finished_at")} AS finished_at, finished_at - started_at AS duration_ms, attempts, error,
    ${sql.json("data")} AS data, ${sql.json("result")} AS result
    FROM echomq_history WHERE ${IS_KEPT}`;
}

/** Shows what `infoOf` in read-steps.ts does. A step's value is a JSON header, and its result after a line feed. */
function stepsView(sql: Dialect): string {
  const value = `coalesce(${sql.member("t.value", 1, "text")}, ${sql.member("t.value", 1)})`;
  const end = `${sql.position}(value || '\n', '\n')`;
  const of = (...path: (string | number)[]) => sql.member("header", ...path);
  const number = (name: string) => `CAST(${of(name)} AS bigint)`;
  const hasEnded = `${of("state")} IN ('completed', 'timed_out') AND ${of("byOperator")} IS NULL`;
  return `CREATE VIEW echomq_steps AS SELECT queue, id, sequence, job_id, job_name,
    substr(field, ${sql.greatest}(3, ${sql.position}(field, '}') + 1)) AS name, ${of("kind")} AS kind,
    CASE WHEN ${of("lost")} IS NULL THEN ${of("state")} ELSE 'cancelled' END AS state, ${number("index")} AS position,
    ${sql.time(number("startedAt"))} AS started_at, ${sql.time(number("finishedAt"))} AS finished_at,
    ${number("finishedAt")} - ${number("startedAt")} AS duration_ms,
    coalesce(${number("failed")}, 0) + CASE WHEN ${hasEnded} THEN 1 ELSE 0 END AS attempts,
    ${of("failures", -1, "error", "message")} AS error, ${of("child", "id")} AS child_id, result
    FROM (SELECT queue, id, sequence, job_id, job_name, field, ${sql.json(`substr(value, 1, ${end})`)} AS header,
      ${sql.json(`substr(value, ${end} + 1)`)} AS result
      FROM (SELECT h.queue, h.id, h.sequence, h.job_id, h.name AS job_name, ${sql.member("t.value", 0)} AS field,
        ${value} AS value FROM echomq_history h, ${sql.journal}) fields
      WHERE substr(field, 1, 2) IN ('s:', 'i:')) steps`;
}
