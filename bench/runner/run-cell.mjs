/** Runs one row once for one column, with a new server, a new folder and a new client process. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { MODULE_PATH } from "../../tools/rust/module-path.ts";
import { pin, startBenchServer, startServe } from "../bench-server.mjs";
import { infoOf } from "../wire.ts";
import { startDelayProxy } from "./delay-proxy.mjs";

const CLIENT = fileURLToPath(new URL("client.mjs", import.meta.url));
const RUN_MS_MAX = 300_000;

/** The share of a row's jobs that a slow column runs. */
const SLOW_SHARE = 0.05;

/** Returns the figures of the run. */
export async function runCell(row, column) {
  const folder = mkdtempSync(join(tmpdir(), "echomq-bench-"));
  try {
    const server = await startServer(column);
    try {
      return await measure(row, column, server, folder);
    } finally {
      await server?.stop();
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function startServer({ server, serverArgs = [] }) {
  if (server === "none") return undefined;
  if (server === "serve") return await startServe();
  return await startBenchServer([...serverArgs, ...(server === "module" ? ["--loadmodule", MODULE_PATH] : [])]);
}

async function measure(row, column, server, folder) {
  const proxy = row.delayMs === undefined ? undefined : await startDelayProxy(server.url, row.delayMs);
  const task = {
    ...row.counts,
    ...(column.isSlow && { jobs: Math.ceil(row.counts.jobs * SLOW_SHARE) }),
    driver: column.driver,
    settings: { ...column.settings, folder },
    server: column.server,
    serverPid: server?.pid ?? 0,
    url: (proxy ?? server)?.url ?? "",
  };
  const isPinned = row.isPinned && server !== undefined && availableParallelism() > 1;
  try {
    if (isPinned) pin(server.pid, "0");
    if (row.setup !== undefined) await runClient({ ...task, work: row.setup }, isPinned);
    const figures = await runClient({ ...task, work: row.work }, isPinned);
    return row.countsTraffic && server !== undefined ? { ...figures, ...(await trafficPerJob(task)) } : figures;
  } finally {
    proxy?.stop();
  }
}

async function runClient(task, isPinned) {
  const child = spawn(process.execPath, ["--expose-gc", CLIENT, JSON.stringify(task)], {
    stdio: ["pipe", "pipe", "inherit"],
    timeout: RUN_MS_MAX,
    killSignal: "SIGKILL",
  });
  if (isPinned) pin(child.pid, "1");
  const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, "close")]);
  if (child.killed) throw new Error(`the client did not finish within ${RUN_MS_MAX} ms`);
  if (code !== 0) throw new Error(`the client exited with ${code ?? signal}`);
  return JSON.parse(output);
}

async function trafficPerJob({ url, jobs }) {
  const stats = await infoOf(url, "stats");
  return {
    commands: stats.total_commands_processed / jobs,
    bytesIn: stats.total_net_input_bytes / jobs,
    bytesOut: stats.total_net_output_bytes / jobs,
  };
}
