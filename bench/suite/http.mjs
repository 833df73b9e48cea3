/**
 * The HTTP API beside a bare Hono route that calls `queue.add`. The servers take turns, so that drift affects them all.
 *
 * Usage: `node bench/suite/http.mjs [--quick]`.
 */

import { once } from "node:events";
import { Agent, request } from "node:http";
import { startBenchServer } from "../bench-server.mjs";
import { startRemote } from "../steps/remote.mjs";
import { table, whole } from "../steps/table.mjs";

const [REQUESTS, ROUNDS] = process.argv.includes("--quick") ? [2000, 3] : [3000, 5];
const WARM_UP_ROUNDS = 2;
const CONNECTIONS = 50;
const TOKEN = "benchmark-token-0123456789abcdef";
const HEADERS = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
const BODY = JSON.stringify({ name: "welcome", data: { to: "ada@example.com" } });
const LABELS = {
  bare: "A bare Hono route",
  fetch: "`api.fetch` on Hono's server",
  node: "`api.node`, as in `echomq http`",
};

async function measure(side) {
  const agent = new Agent({ keepAlive: true });
  const url = `http://127.0.0.1:${await side.call("port")}/queues/mail/jobs`;
  const client = async () => {
    for (let count = 0; count < REQUESTS / CONNECTIONS; count++) {
      const [response] = await once(request(url, { method: "POST", agent, headers: HEADERS }).end(BODY), "response");
      if (response.statusCode !== 200) throw new Error(`An add got status ${response.statusCode}`);
      await once(response.resume(), "end");
    }
  };
  const [cpuUs, startedAt] = [await side.call("cpuUs"), performance.now()];
  await Promise.all(Array.from({ length: CONNECTIONS }, client));
  const rate = (REQUESTS * 1000) / (performance.now() - startedAt);
  agent.destroy();
  return { rate, cpuUs: ((await side.call("cpuUs")) - cpuUs) / REQUESTS };
}

const server = await startBenchServer();
const systems = [];
try {
  for (const [kind, label] of Object.entries(LABELS)) {
    const side = await startRemote("../http/side.mjs", { url: server.url, kind, token: TOKEN });
    systems.push({ label, side, runs: [] });
    for (let round = 0; round < WARM_UP_ROUNDS; round++) await measure(side);
  }
  for (let round = 0; round < ROUNDS; round++) for (const { side, runs } of systems) runs.push(await measure(side));
} finally {
  await Promise.all(systems.map(({ side }) => side.stop()));
  await server.stop();
}

const median = ({ runs }, figure) => runs.map((run) => run[figure]).sort((a, b) => a - b)[ROUNDS >> 1];
const rows = systems.map((system) => [
  system.label,
  whole(median(system, "rate")),
  `${whole((100 * median(system, "rate")) / median(systems[0], "rate"))}%`,
  whole(median(system, "cpuUs")),
]);
console.log(`Medians of ${ROUNDS} runs of ${whole(REQUESTS)} single adds over ${CONNECTIONS} connections.\n`);
console.log(table(["", "Adds per second", "Of the bare route", "Web server CPU per add, µs"], rows));
