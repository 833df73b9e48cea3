/**
 * The CPU time of every public call at two sizes, beside BullMQ. results/README.md has the method.
 * `npm run bench -- calls [--row NAME] [--side NAME] [--rounds N] [--quick] [--list]`
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { startPostgres } from "../../tools/server/start-postgres.ts";
import { startBenchServer } from "../bench-server.mjs";
import { ROWS } from "../calls/rows.ts";
import { SIDES, tableOf } from "../calls/tables.ts";
import { installClient } from "../python/environments.mjs";
import { checkNames, roundsOf } from "../runner/options.ts";
import { takeTurns } from "../runner/take-turns.mjs";
import { startRemote } from "../steps/remote.mjs";

const QUICK_SIZE = 21;

/** `getMemory` reads nothing from a server without a limit. */
const VALKEY_FLAGS = ["--maxmemory", "2gb"];

const { values: options } = parseArgs({
  options: {
    row: { type: "string", multiple: true },
    side: { type: "string", multiple: true },
    rounds: { type: "string" },
    quick: { type: "boolean" },
    list: { type: "boolean" },
  },
});
const rounds = roundsOf(options);
const sideNames = Object.keys(SIDES);
checkNames("--row", ROWS, options.row);
checkNames(
  "--side",
  sideNames.map((name) => ({ name })),
  options.side,
);

const sidesOf = (row) => sideNames.filter((side) => row[side] !== undefined && (options.side?.includes(side) ?? true));
const rows = ROWS.filter((row) => (options.row?.includes(row.name) ?? true) && sidesOf(row).length > 0);

/** Calls `use` with a function that keeps a resource, and stops them all afterwards. */
async function withResources(use) {
  const resources = [];
  try {
    return await use((resource) => {
      resources.unshift(resource);
      return resource;
    });
  } finally {
    for (const resource of resources) await resource.stop();
  }
}

/** Gives each library a new server and a new process, so that no row depends on the rows before it. */
async function measureRow(row, shared, keep) {
  const sides = sidesOf(row);
  const postgresUrl = row.needsPostgres ? keep(await startPostgres()).url : undefined;
  const start = async (isBullmq) => {
    if (!sides.some((side) => (side === "bullmq") === isBullmq)) return undefined;
    const { url, pid } = keep(await startBenchServer(VALKEY_FLAGS));
    const task = { ...shared, name: row.name, isBullmq, server: { url, pid }, postgresUrl };
    return keep(await startRemote("../calls/side.mjs", task));
  };
  const [ours, peer] = await Promise.all([start(false), start(true)]);
  const run = async (side, size) => {
    const calls = row.isPerItem || side === "cli" ? 1 : Math.min(size, row.calls);
    const totals = await (side === "bullmq" ? peer : ours).call("run", { side, size, calls });
    const units = row.isPerItem ? size : calls;
    return Object.fromEntries(Object.entries(totals).map(([figure, total]) => [figure, total / units]));
  };
  const sizes = options.quick ? [Math.min(row.sizes[0], QUICK_SIZE)] : row.sizes;
  // A command starts a new process each time, which needs no warm-up, and which costs far more than rounds differ.
  const inTurns = sides.filter((side) => side !== "cli");
  for (const side of inTurns) await run(side, sizes[0]);
  // The sizes take turns too, because a process gets faster for as long as Node.js is compiling its code.
  const lines = sizes.map((size) => ({ row, size, sides: {} }));
  const turns = lines.flatMap((line) => inTurns.map((side) => ({ line, side })));
  const results = await takeTurns(turns, ({ line, side }) => run(side, line.size), rounds);
  for (const [at, { line, side }] of turns.entries()) line.sides[side] = results[at];
  if (sides.includes("cli")) for (const line of lines) line.sides.cli = [await run("cli", line.size)];
  return lines;
}

async function measureAll(folder) {
  const needsPython = rows.flatMap(sidesOf).some((side) => /python/i.test(side));
  const shared = { folder, python: needsPython ? await installClient(join(folder, "python")) : undefined };
  const lines = [];
  for (const row of rows) {
    const startedAt = performance.now();
    try {
      lines.push(...(await withResources((keep) => measureRow(row, shared, keep))));
      console.error(`${row.name}: ${((performance.now() - startedAt) / 1000).toFixed(1)} s`);
    } catch (error) {
      console.error(`${row.name} failed: ${error.message}`);
      process.exitCode = 1;
    }
  }
  return tableOf(lines, rounds);
}

if (options.list) {
  for (const row of rows) console.log(`${row.name}: ${sidesOf(row).join(", ")}`);
} else {
  const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
  try {
    console.log(await measureAll(folder));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
