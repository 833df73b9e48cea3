/**
 * Fills a database with copies of rows that an archiver has written, which end at even intervals over 400 days. The
 * database makes the copies itself, and builds EchoMQ's indexes afterwards. An interrupted fill goes on where it was.
 */

import { COLUMNS, DIALECTS, schemaOf } from "../../dist/features/history/history-schema.js";
import { Archiver, Queue } from "../../dist/index.js";
import { idFromParts } from "../../dist/protocol/id.js";
import { ID_EPOCH_MS } from "../../dist/protocol/shared-values.js";
import { startBenchServer } from "../bench-server.mjs";
import { billing, endJobs, MIX_JOBS } from "./billing.ts";
import { type Database, historyAt } from "./databases.ts";

/** Describes the seeded rows, which are numbered from 0. */
export interface Seed {
  readonly rows: number;
  readonly startMs: number;
  readonly everyMs: number;
  /** The size on disk before any run has added to it. */
  readonly bytes: number;
}

type Column = keyof typeof COLUMNS;

const SPAN_MS = 400 * 86_400_000;
const SLICE_ROWS = 100_000;
const DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/** Multiplying by it modulo 2^32 scatters the numbers, and repeats none. */
const SCATTER = 2_654_435_761;

export const timeOf = ({ startMs, everyMs }: Seed, row: number): number => startMs + row * everyMs;
export const idOf = (seed: Seed, row: number): string =>
  idFromParts("JOB", { ms: timeOf(seed, row), node: 0, sequence: 0 });
export const jobIdOf = (row: number): string => `order-${Math.imul(row, SCATTER) >>> 0}`;

/** Fills the database, unless that has been done. */
export async function seeded(database: Database, rows: number): Promise<Seed> {
  await database.load(`CREATE TABLE IF NOT EXISTS bench_seed
    (total bigint, start_ms bigint, every_ms bigint, copied bigint, bytes bigint)`);
  const [stored] = await database.query("SELECT total, start_ms, every_ms, copied, bytes FROM bench_seed");
  if (stored === undefined) return await writeOriginals(database, rows).then(() => seeded(database, rows));
  const [total, startMs = 0, everyMs = 0, copied = 0, bytes = 0] = Object.values(stored).map(Number);
  if (total !== rows)
    throw new Error(`The folder has been seeded with ${total} rows. Pass that number, or another folder.`);
  const seed = { rows, startMs, everyMs, bytes };
  if (bytes > 0) return seed;
  for (let from = copied; from < rows; from += SLICE_ROWS) {
    console.error(`${database.title}: ${from} rows`);
    await database.load(...copying(database, seed, from));
  }
  for (const index of indexesOf(database)) await database.load(index.replace("INDEX", "INDEX IF NOT EXISTS"));
  await database.settle();
  await database.query(`UPDATE bench_seed SET bytes = ${await database.bytes()}`);
  return await seeded(database, rows);
}

function indexesOf({ dialect }: Database): string[] {
  return schemaOf(dialect)
    .map(({ text }) => text)
    .filter((text) => text.startsWith("CREATE INDEX"));
}

/** A value in SQL, with a mark in place of each time. */
function literal(value: unknown): string {
  if (typeof value !== "string") return String(value);
  return `'${value.replaceAll("'", "''").replaceAll(/\b\d{13}\b/g, "=time=")}'`;
}

/** Runs one mix of jobs, and moves their rows to `bench_originals`. */
async function writeOriginals(database: Database, rows: number): Promise<void> {
  const server = await startBenchServer();
  try {
    const options = { connection: server.url, history: historyAt(database.url) };
    await using queue = new Queue(billing, options);
    await queue.setHistory("attach");
    await endJobs({ queue, ...options }, MIX_JOBS, (at) => `=job${at}=`);
    await using archiver = new Archiver(billing, options);
    await archiver.flush();
  } finally {
    await server.stop();
  }
  const originals = await database.query(`SELECT * FROM echomq_history ORDER BY id DESC LIMIT ${MIX_JOBS}`);
  const names = "ending bytes name job_id lane tags attempts error data result record".split(" ") as Column[];
  const columns = names.map((name) => `${name} ${COLUMNS[name]}`);
  const values = originals.map((row, at) => `(${at}, ${names.map((name) => literal(row[name])).join()})`);
  const everyMs = Math.floor(SPAN_MS / rows);
  await database.load(
    `CREATE TABLE bench_originals (place integer PRIMARY KEY, ${columns.join()})`,
    `INSERT INTO bench_originals VALUES ${values.join()}`,
    ...indexesOf(database).map((index) => `DROP INDEX ${index.split(" ")[2]}`),
    "DELETE FROM echomq_history",
    "DELETE FROM echomq_history_tags",
    `INSERT INTO bench_seed VALUES (${rows}, ${Date.now() - SPAN_MS}, ${everyMs}, 0, 0)`,
  );
}

/** The statements that write one slice of copies. Their IDs and `jobId`s are those of `idOf` and `jobIdOf`. */
function copying({ dialect }: Database, { rows, startMs, everyMs }: Seed, from: number): string[] {
  const end = Math.min(rows, from + SLICE_ROWS);
  const value = `(ms - ${ID_EPOCH_MS}) * ${2 ** 22}`;
  const digit = (place: number) =>
    `substr('${DIGITS}', CAST(${value} / ${62n ** BigInt(10 - place)} % 62 AS integer) + 1, 1)`;
  const id = `'JOB' || ${Array.from({ length: 11 }, (_, place) => digit(place)).join(" || ")}`;
  const jobId = `'order-' || (n * ${SCATTER} % ${2 ** 32})`;
  const copies = `WITH RECURSIVE numbers (n, ms) AS (
    SELECT CAST(${from} AS bigint), CAST(${startMs + from * everyMs} AS bigint)
    UNION ALL SELECT n + 1, ms + ${everyMs} FROM numbers WHERE n < ${end - 1})`;
  const original = "numbers CROSS JOIN bench_originals h";
  const matches = `WHERE place = n % ${MIX_JOBS}`;
  return [
    `${copies} INSERT INTO echomq_history SELECT '${billing.name}', ${id}, ms * 1000, ms, ending, 1, bytes, name,
      ${jobId}, lane, NULL, NULL, tags, ms, ms, attempts, error, data, result,
      replace(replace(record, job_id, ${jobId}), '=time=', CAST(ms AS text)) FROM ${original} ${matches}`,
    `${copies} INSERT INTO echomq_history_tags SELECT t.value, '${billing.name}', ms * 1000, ${id}
      FROM ${original} CROSS JOIN ${DIALECTS[dialect].tags} ${matches}`,
    `UPDATE bench_seed SET copied = ${end}`,
  ];
}
