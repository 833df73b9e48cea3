/**
 * The speed and size of lasting history on SQLite and PostgreSQL:
 * `npm run bench -- history [--data FOLDER] [--rows N] [--seed-only] [--quick]`.
 */

import { mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { MIX_JOBS } from "../history/billing.ts";
import { openPostgres, openSqlite } from "../history/databases.ts";
import { measure } from "../history/measure.ts";
import { seeded } from "../history/seed.ts";
import { EXIT_MISSED_TARGET } from "../runner/exit-codes.mjs";
import { table, whole } from "../steps/table.mjs";

const { values } = parseArgs({
  options: {
    data: { type: "string" },
    rows: { type: "string" },
    "seed-only": { type: "boolean" },
    quick: { type: "boolean" },
  },
});
const ROWS = Number(values.rows ?? (values.quick ? 100_000 : 10_000_000));
const FOLDER = resolve(values.data ?? join(tmpdir(), `echomq-history-${ROWS}`));
const COUNTS = values.quick ? { backlog: 5000, calls: 10 } : { backlog: 50_000, calls: 100 };

const ROWS_PER_SECOND_TARGET = 5000;
const STALL_MS_TARGET = 20;

if (!Number.isInteger(ROWS) || ROWS < 2 * MIX_JOBS || ROWS > 1e9)
  throw new Error(`--rows must be a whole number from ${2 * MIX_JOBS} to a billion.`);

/** Shows a figure, in bold if it misses its target. */
function judged(text, isMet) {
  if (!isMet) process.exitCode = EXIT_MISSED_TARGET;
  return isMet ? text : `**${text}**`;
}

const ms = (value, targetMs = Infinity) => (value === undefined ? "" : judged(value.toFixed(1), value <= targetMs));

function archiverTable(results) {
  const row = (title, target, cell) => [title, target, ...results.map(cell)];
  const rate = ({ archiver: { perSecond } }) => judged(whole(perSecond), perSecond >= ROWS_PER_SECOND_TARGET);
  return table(
    ["Measure", "Target", ...results.map(({ title }) => title)],
    [
      row("One archiver, rows a second", whole(ROWS_PER_SECOND_TARGET), rate),
      row("Its process's CPU, µs per row", "", ({ archiver }) => whole(archiver.clientUs)),
      row("Bytes per row on disk, with indexes", "", ({ seed }) => whole(seed.bytes / seed.rows)),
    ],
  );
}

/** A table with two columns for each of the two databases. */
function pairedTable(head, names, [sqlite, postgres], cells) {
  const titles = ["SQLite", "PostgreSQL"].flatMap((title) => names.map((name) => `${title}, ${name}`));
  const rows = sqlite.map((item, at) => [item.name, ...cells(item), ...cells(postgres[at])]);
  return table([head, ...titles], rows);
}

async function report(databases, seeds) {
  const results = [];
  for (const [at, database] of databases.entries())
    results.push({ title: database.title, seed: seeds[at], ...(await measure(database, seeds[at], COUNTS)) });
  const readCells = ({ jobs, medianMs, highMs, targetMs }) => [jobs, ms(medianMs, targetMs), ms(highMs, targetMs)];
  const phaseCells = ({ callMs, blockMs, isArchiving }) => [
    ms(callMs, STALL_MS_TARGET),
    ms(blockMs, isArchiving ? STALL_MS_TARGET : Infinity),
  ];
  const all = (part) => results.map((result) => result[part]);
  return `Each database has ${whole(ROWS)} rows. A bold figure misses its target.

${archiverTable(results)}

The target is 10 ms for a job, and 50 ms for a page. The backlog is ${whole(COUNTS.backlog)} snapshots.

${pairedTable("Read, ms", ["jobs", "median", "95%"], all("reads"), readCells)}

The target is ${STALL_MS_TARGET} ms for any server call, and for a block of the archiver's event loop.

${pairedTable("Longest, ms", ["server call", "event loop"], all("phases"), phaseCells)}`;
}

mkdirSync(FOLDER, { recursive: true });
await using sqlite = await openSqlite(FOLDER);
await using postgres = await openPostgres(FOLDER);
const seeds = [await seeded(sqlite, ROWS), await seeded(postgres, ROWS)];
if (!values["seed-only"]) console.log(await report([sqlite, postgres], seeds));
