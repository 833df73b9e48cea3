/** A server that counts its commands and, under Valgrind, its instructions. */

import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SCRIPTS } from "../../dist/storage/valkey/scripts.generated.js";
import { MODULE_PATH } from "../../tools/rust/module-path.ts";
import { startBenchServer } from "../bench-server.mjs";
import { Exchange, infoOf } from "../wire.ts";

/** Turns down the server's work that depends on elapsed time. The load decides which calls count as slow. */
const QUIET = ["--hz", "1", "--slowlog-log-slower-than", "-1"];

const CALLGRIND = [
  "valgrind",
  "--tool=callgrind",
  "--trace-children=yes",
  // Writes the count whenever the server calls `getcwd`, which `CONFIG GET dir` does.
  "--dump-before=getcwd",
  // Excludes the server's periodic work, whose share grows with the machine's load.
  "--toggle-collect=serverCron",
  "--collect-atstart=yes",
];

/**
 * Runs before each phase, so that a phase pays only for collecting its own garbage. One cycle of Lua's collector costs
 * up to 5% of a phase, and the earlier phases would otherwise decide where the cycles fall.
 */
const COLLECT_GARBAGE = "collectgarbage()";

/**
 * Calls `use` with a new server's `url`, an `exchange` with it, and `count`. That runs a phase and returns its
 * `commands`, and with `countsInstructions` its `instructions`. `column` is `lua` or `native`.
 */
export async function withCountingServer({ column, countsInstructions }, use) {
  const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
  const server = await startBenchServer(
    [...QUIET, ...(column === "native" ? ["--loadmodule", MODULE_PATH] : [])],
    countsInstructions ? [...CALLGRIND, `--callgrind-out-file=${folder}/count`] : [],
  );
  const exchange = await Exchange.open(server.url);
  const read = async () => {
    const info = await infoOf(server.url, "default");
    await exchange.ask("CONFIG", "GET", "dir");
    return { commands: Number(info.total_commands_processed), scripts: info.number_of_cached_scripts };
  };
  const count = async (phase) => {
    await exchange.ask("EVAL", COLLECT_GARBAGE, "0");
    const before = await read();
    await phase();
    await exchange.ask("CONFIG", "GET", "dir");
    const counted = countsInstructions ? { instructions: lastCount(folder) } : {};
    const after = await read();
    if (after.scripts !== before.scripts) throw new Error("A counted phase loaded a script. Load it beforehand.");
    return { ...counted, commands: after.commands - before.commands };
  };
  try {
    await exchange.ask("SCRIPT", "LOAD", SCRIPTS.TURN.text);
    return await use({ url: server.url, exchange, count });
  } finally {
    exchange.close();
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Divides the counts of a phase by its jobs, and names each with its baseline key. */
export function perJob(label, counts, jobs) {
  return Object.fromEntries(Object.entries(counts).map(([kind, count]) => [`${label}: ${kind} a job`, count / jobs]));
}

function lastCount(folder) {
  const last = Math.max(...readdirSync(folder).map((file) => Number(file.split(".")[1] ?? 0)));
  return Number(/^(?:summary|totals): (\d+)/m.exec(readFileSync(join(folder, `count.${last}`), "utf8"))[1]);
}
