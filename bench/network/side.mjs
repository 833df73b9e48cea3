/** Runs the scenarios of one system, in a process of its own. */

import { setTimeout as pause } from "node:timers/promises";

async function openEchomq(url) {
  const { openScenarios } = await import("./echomq.mjs");
  // Connections with different options share no sockets.
  return openScenarios({ producer: { url, commandTimeoutMs: 60_000 }, worker: url }, pause).scenarios;
}

async function openDbos(postgresUrl, poolSize) {
  const scenarios = (await import("./dbos.mjs")).registerScenarios();
  await (await import("../steps/system/dbos.mjs")).launch({ postgresUrl, poolSize });
  return scenarios;
}

export async function open({ system, url, poolSize }) {
  const scenarios = await (system === "dbos" ? openDbos(url, poolSize) : openEchomq(url));
  let run;
  return {
    async prepare(name) {
      run = await scenarios[name]();
    },
    /** Returns the elapsed ms. */
    async run() {
      const startedAt = performance.now();
      await run();
      return performance.now() - startedAt;
    },
  };
}
