/**
 * A durable step's client CPU on each line of Node.js: `npm run bench -- node-versions [--quick]`.
 *
 * Steps use `AsyncLocalStorage`, which runs hooks for every promise before Node.js 24. Each version runs the same build
 * in a process of its own, and they take turns.
 */

import { parseArgs } from "node:util";
import { nodeProgram } from "../../scripts/test/node-program.mjs";
import { startBenchServer } from "../bench-server.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { startRemote } from "../steps/remote.mjs";
import { median, ratio, table, whole } from "../steps/table.mjs";

/** The versions that the package's tests use. The first is the one that the others are compared with. */
const VERSIONS = ["20.19.0", "22.23.3", "24.22.3"];

const { values } = parseArgs({ options: { quick: { type: "boolean" } } });
const ROUNDS = values.quick ? 1 : 7;
const LOAD = { workflows: values.quick ? 1 : 30, steps: 100 };
const WARM_UP_ROUNDS = 2;

const programs = VERSIONS.map(nodeProgram);
const valkey = await startBenchServer();
const remotes = [];
try {
  const options = { valkeyUrl: valkey.url, valkeyPid: valkey.pid, concurrency: 1 };
  for (const [at, execPath] of programs.entries()) {
    // Each has its own queue, or their workers would take each other's jobs.
    remotes.push(await startRemote("system/echomq.mjs", { ...options, queueName: `workflows-${at}` }, { execPath }));
  }
  const measure = async (remote) => (await remote.call("costPerStep", LOAD)).clientUs;
  await takeTurns(remotes, measure, WARM_UP_ROUNDS);
  const costs = (await takeTurns(remotes, measure, ROUNDS)).map(median);
  const rows = costs.map((us, at) => [VERSIONS[at], whole(us), ratio(us, costs[0])]);
  console.log(`Lua and empty steps, one at a time. Medians of ${ROUNDS} rounds of ${LOAD.workflows} workflows with ${LOAD.steps} steps.

${table(["Node.js", "Client CPU per step, µs", "Relative"], rows)}`);
} finally {
  await Promise.all(remotes.map((remote) => remote.stop()));
  await valkey.stop();
}
