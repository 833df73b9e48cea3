/** `npm run bench`: measures rows, checks the guard's baseline, or runs a feature suite. See results/README.md. */

import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { COLUMNS } from "./columns.ts";
import { guard } from "./guard/guard.mjs";
import { saveRow, saveSuite } from "./publish/save.mjs";
import { tableOf } from "./report.ts";
import { ROWS } from "./rows.mjs";
import { EXIT_MISSED_TARGET } from "./runner/exit-codes.mjs";
import { parseOptions, selectRows } from "./runner/options.ts";
import { installPeers } from "./runner/peers.mjs";
import { describeRun, runRows } from "./runner/run-rows.mjs";

const SUITES = readdirSync(new URL("suite", import.meta.url))
  .filter((file) => file.endsWith(".mjs"))
  .map((file) => basename(file, ".mjs"));

/** Returns the exit code. A failed run is an error, but a slow one never is. */
async function main(args) {
  if (SUITES.includes(args[0])) return runSuite(args[0], args.slice(1));
  const options = parseOptions(args);
  if (options.list) return list();
  const { report, text, hasFailed } = await (options.guard ? guard(options) : compareQueues(options));
  console.log(options.json ? JSON.stringify(report) : text);
  return hasFailed ? 1 : 0;
}

async function compareQueues(options) {
  const rows = selectRows(ROWS, options);
  installPeers();
  const { hasFailed, ...report } = await runRows(rows, options, options.save ? saveRow : undefined);
  return { report, text: tableOf(report.machine, report.rows, report.lacking), hasFailed };
}

/** A suite is a program that measures one feature and prints Markdown. */
function runSuite(name, args) {
  const isSaved = args.includes("--save");
  const has = (flag) => args.some((arg) => arg.split("=")[0] === flag);
  const refused = ["--side", "--part", "--list", "--seed-only", ...(name === "calls" ? [] : ["--row"])].find(has);
  if (isSaved && refused) throw new Error(`--save replaces whole results, so it cannot take ${refused}.`);
  installPeers();
  const machine = describeRun({ quick: has("--quick") });
  const file = fileURLToPath(new URL(`suite/${name}.mjs`, import.meta.url));
  const { status, stdout } = spawnSync(process.execPath, [file, ...args.filter((arg) => arg !== "--save")], {
    encoding: "utf8",
    stdio: ["ignore", isSaved ? "pipe" : "inherit", "inherit"],
  });
  if (isSaved) process.stdout.write(stdout);
  const isPartial = has("--row");
  // A partial save leaves a row that has failed with its earlier result.
  const hasResults = status === 0 || status === EXIT_MISSED_TARGET || isPartial;
  if (isSaved && hasResults) saveSuite(name, stdout, { machine, isPartial });
  return status ?? 1;
}

function list() {
  const width = Math.max(...[...ROWS, ...COLUMNS].map(({ name }) => name.length));
  const line = ({ name, title, isDefault }) => `${isDefault ? "*" : " "} ${name.padEnd(width)}  ${title}`;
  console.log(["Rows (* runs by default)", ...ROWS.map(line), "", "Columns", ...COLUMNS.map(line)].join("\n"));
  console.log(`\nSuites: ${SUITES.join(", ")}`);
  return 0;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  console.error(`bench: ${error.message}`);
  process.exitCode = 2;
}
