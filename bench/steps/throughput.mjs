/** Steps per second beside DBOS and OpenWorkflow, with disk syncing on for all and then off for all. */

import { Client } from "pg";
import { startPostgres } from "../../tools/server/start-postgres.ts";
import { startBenchServer } from "../bench-server.mjs";
import { readPackage } from "../runner/peers.mjs";
import { ask } from "../wire.ts";
import { startRemote } from "./remote.mjs";
import { median, ratio, table, whole } from "./table.mjs";

const ONE = { title: "One workflow", workflows: 1, steps: 100 };
const MANY = { title: "100 at once", workflows: 100, steps: 10 };

/** Both peers default to 10 connections. More let PostgreSQL share each sync among more commits. */
const POOL_SIZES = [10, 30];

const SYSTEMS = [
  { file: "echomq", variants: [{ concurrency: MANY.workflows }] },
  { file: "dbos", variants: POOL_SIZES.map((poolSize) => ({ poolSize })) },
  { file: "openworkflow", variants: POOL_SIZES.map((poolSize) => ({ poolSize })) },
];

export async function throughput({ rounds, durationMs }) {
  const stops = [];
  const started = (resource) => {
    stops.unshift(resource.stop);
    return resource;
  };
  try {
    const postgres = started(await startPostgres());
    const valkey = started(await startBenchServer(["--appendonly", "yes"]));
    const admin = new Client(postgres.url);
    await admin.connect();
    stops.unshift(() => admin.end());
    const servers = { postgresUrl: postgres.url, valkeyUrl: valkey.url };
    const env = { PGHOST: admin.host, PGUSER: admin.user };
    const remotes = [];
    for (const { file, variants } of SYSTEMS) {
      for (const variant of variants) {
        remotes.push({
          file,
          ...started(await startRemote(`system/${file}.mjs`, { ...servers, ...variant }, { env })),
        });
      }
    }
    await measure(remotes, { ...MANY, durationMs }, 1);
    const rows = [];
    for (const sync of ["on", "off"]) {
      for (const name of ["fsync", "synchronous_commit"]) await admin.query(`ALTER SYSTEM SET ${name} = ${sync}`);
      await admin.query("SELECT pg_reload_conf()");
      await ask(valkey.url, "CONFIG", "SET", "appendfsync", sync === "on" ? "always" : "no");
      for (const load of [ONE, MANY]) {
        // The planner needs statistics for tables that were empty a moment ago.
        await admin.query("ANALYZE");
        const [ours, ...peers] = await measure(remotes, { ...load, durationMs }, rounds);
        rows.push([
          `${load.title}, syncing ${sync}`,
          ...[ours, ...peers].map(whole),
          ...peers.map((peer) => ratio(ours, peer)),
        ]);
      }
    }
    const [{ server_version: version }] = (await admin.query("SHOW server_version")).rows;
    return report(rows, version.split(" ")[0]);
  } finally {
    for (const stop of stops) await stop();
  }
}

/** Returns each system's median, from its best variant. The systems take turns within a round. */
async function measure(remotes, load, rounds) {
  const samples = new Map(remotes.map((remote) => [remote, []]));
  for (let round = 0; round < rounds; round++) {
    for (const [remote, rates] of samples) rates.push(await remote.call("stepsPerSecond", load));
  }
  return SYSTEMS.map(({ file }) =>
    Math.max(...remotes.filter((remote) => remote.file === file).map((remote) => median(samples.get(remote)))),
  );
}

function report(rows, postgresVersion) {
  const { dependencies } = readPackage(".");
  const peers = `DBOS ${dependencies["@dbos-inc/dbos-sdk"]} and OpenWorkflow ${dependencies.openworkflow}`;
  const head = ["Steps per second", "EchoMQ", "DBOS", "OpenWorkflow", "Ratio to DBOS", "Ratio to OpenWorkflow"];
  return `${table(head, rows)}

- ${peers} use PostgreSQL ${postgresVersion} on a Unix socket, without telemetry. Each
  runs with ${POOL_SIZES.join(" and with ")} connections, and its better result counts. EchoMQ uses one, over TCP.
- Syncing on means \`appendfsync always\` and PostgreSQL's defaults. Off means \`appendfsync no\`, and \`fsync\` and
  \`synchronous_commit\` off. Both servers write their logs in either case.
- One workflow has ${ONE.steps} steps, and each of the ${MANY.workflows} has ${MANY.steps}. The time runs from when
  all have started until the last step is stored, so it excludes adding, polling and completing. Each system has its
  own process.`;
}
