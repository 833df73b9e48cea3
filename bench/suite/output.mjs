/**
 * Live output beside plain `XADD` and `XREAD`: delay, CPU time per chunk and memory. Each job writes 20 chunks a
 * second, and has a watcher in another process.
 *
 * Usage: `node bench/suite/output.mjs [--quick]`.
 */

import { setTimeout as pause } from "node:timers/promises";
import { Redis as Valkey } from "iovalkey";
import { startBenchServer } from "../bench-server.mjs";
import { startRemote } from "../steps/remote.mjs";
import { table, whole } from "../steps/table.mjs";

const SIZE = process.argv.includes("--quick") ? { jobs: 100, chunks: 60 } : { jobs: 1000, chunks: 300 };
const INTERVAL_MS = 50;

const SYSTEMS = [
  ["EchoMQ", "echomq writers", "echomq readers"],
  ["Streams, one `XREAD` for all", "streams writers", "streams readers"],
  ["Streams, a connection per reader", "streams writers", "stream-each readers"],
];

async function readServer(client) {
  const info = await client.info();
  const figure = (name) => Number(new RegExp(`^${name}:(.*)$`, "m").exec(info)[1]);
  return { cpuUs: (figure("used_cpu_sys") + figure("used_cpu_user")) * 1e6, bytes: figure("used_memory") };
}

async function measure([label, writerRole, readerRole]) {
  const server = await startBenchServer();
  const client = new Valkey(server.url.replace("valkey:", "redis:"));
  const options = { url: server.url, ...SIZE, intervalMs: INTERVAL_MS };
  const sides = await Promise.all([0, 1].map(() => startRemote("../output/side.mjs", options)));
  try {
    const empty = await readServer(client);
    await sides[1].call("prepare", readerRole);
    await sides[0].call("prepare", writerRole);
    await pause(1000);
    const before = await readServer(client);
    await sides[1].call("start");
    await sides[0].call("start");
    const [writers, readers] = await Promise.all(sides.map((side) => side.call("finish")));
    const after = await readServer(client);
    const total = SIZE.jobs * SIZE.chunks;
    if (readers.received !== total) throw new Error(`${label} delivered ${readers.received} of ${total} chunks`);
    const cpu = [after.cpuUs - before.cpuUs, writers.cpuUs, readers.cpuUs];
    return [
      label,
      ...[readers.median, readers.p99].map((ms) => ms.toFixed(1)),
      ...[...cpu, cpu.reduce((sum, us) => sum + us)].map((us) => (us / total).toFixed(1)),
      whole((after.bytes - empty.bytes) / total),
      whole(readers.rss / 2 ** 20),
    ];
  } finally {
    client.disconnect();
    await Promise.all(sides.map((side) => side.stop()));
    await server.stop();
  }
}

const rows = [];
for (const system of SYSTEMS) rows.push(await measure(system));
console.log(
  `${whole(SIZE.jobs)} jobs each write ${SIZE.chunks} chunks of about 40 bytes, one every ${INTERVAL_MS} ms.`,
);
console.log("CPU time and server memory are per chunk. EchoMQ runs on Lua.\n");
const head = ["", "Median delay, ms", "p99, ms", "Server CPU, µs", "Writer, µs", "Reader, µs", "Total, µs"];
console.log(table([...head, "Server memory, bytes", "Reader RSS, MiB"], rows));
