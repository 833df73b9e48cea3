/** Measures rows in rounds. The columns take turns, and a different one starts each round. */

import { setTimeout as pause } from "node:timers/promises";
import { findServer } from "../../tools/server/find-server.ts";
import { skipReason } from "../columns.ts";
import { loadNow, machineOf, rowResult, shown } from "../report.ts";
import { readPackage } from "./peers.mjs";
import { runCell } from "./run-cell.mjs";

/** Columns that run concurrently start this far apart, so that their busy moments do not overlap. */
const STAGGER_MS = 1000;

/** Returns the report for the rows of `selectRows`. `onRow` receives each result as soon as it is complete. */
export async function runRows(rows, { rounds, quick = false }, onRow) {
  const machine = describeRun({ rounds, quick });
  const report = { machine, lacking: [], rows: [], hasFailed: false };
  for (const row of rows) {
    const { result, skipped, failures } = await runRow(row, row.rounds ?? rounds);
    const lacking = [...skipped, ...failures];
    report.lacking = [...new Set([...report.lacking, ...lacking])];
    report.hasFailed ||= failures.size > 0;
    if (result.figures.length === 0) continue;
    report.rows.push(result);
    await onRow?.({ machine, lacking, ...result });
  }
  return report;
}

/** Returns the versions, hardware and load of a run that is about to start. */
export function describeRun({ rounds, quick }) {
  return machineOf({
    echomq: readPackage("..").version,
    bullmq: readPackage("node_modules/bullmq").version,
    beeQueue: readPackage("node_modules/bee-queue").version,
    valkey: findServer().version,
    rounds,
    isQuick: quick,
    ...loadNow(),
  });
}

async function runRow(row, rounds) {
  const columns = [];
  const skipped = [];
  for (const column of row.columns) {
    const reason = skipReason(column);
    if (reason === undefined) columns.push(column);
    else skipped.push(`${column.name} was skipped: ${reason}`);
  }
  const runs = Object.fromEntries(columns.map(({ name }) => [name, []]));
  const failures = new Set();
  const run = async (column) => {
    try {
      const figures = await runCell(row, column);
      runs[column.name].push(figures);
      return `${column.name} ${shown(Object.values(figures)[0])}`;
    } catch (error) {
      failures.add(`${column.name} failed in the row ${row.name}: ${error.message}`);
      return `${column.name} failed`;
    }
  };
  for (let round = 0; round < rounds; round++) {
    const startedAt = performance.now();
    const outcomes = [];
    for (const at of columns.keys()) {
      outcomes.push(run(columns[(at + round) % columns.length]));
      await (row.isIdle ? pause(STAGGER_MS) : outcomes[at]);
    }
    const summary = (await Promise.all(outcomes)).join("  ");
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    console.error(`${row.name.padEnd(22)} round ${round + 1} of ${rounds}, ${seconds} s  ${summary}`);
  }
  return { result: rowResult(row, runs, row.counts), skipped, failures };
}
