/**
 * Durable steps: throughput beside DBOS and OpenWorkflow, cost by workflow length, resume latency and sleeping jobs.
 *
 * Usage: `node bench/suite/steps.mjs [--quick] [--part NAME]`. The parts are in ../steps/.
 */

import { parseArgs } from "node:util";
import { startBenchServer } from "../bench-server.mjs";
import { resumeLatency } from "../steps/resume-latency.mjs";
import { sleepingJobs } from "../steps/sleeping-jobs.mjs";
import { stepCost } from "../steps/step-cost.mjs";
import { throughput } from "../steps/throughput.mjs";

const FULL = {
  rounds: 3,
  durationMs: 500,
  lengths: [100, 1000, 10_000],
  samples: 300,
  originals: 10_000,
  jobs: 1_000_000,
  idleMs: 9000,
};
const QUICK = {
  rounds: 1,
  durationMs: 0,
  lengths: [100, 1000],
  samples: 50,
  originals: 2000,
  jobs: 10_000,
  idleMs: 1000,
};

const onNewServer = (part) => async (sizes) => {
  const valkey = await startBenchServer();
  try {
    return await part(valkey, sizes);
  } finally {
    await valkey.stop();
  }
};

const PARTS = {
  throughput,
  cost: onNewServer(stepCost),
  latency: onNewServer(resumeLatency),
  sleeping: onNewServer(sleepingJobs),
};

const { values } = parseArgs({ options: { quick: { type: "boolean" }, part: { type: "string", multiple: true } } });
const names = values.part ?? Object.keys(PARTS);
const unknown = names.find((name) => !Object.hasOwn(PARTS, name));
if (unknown !== undefined) throw new Error(`--part must be one of ${Object.keys(PARTS).join(", ")}, not ${unknown}.`);
const sizes = values.quick ? QUICK : FULL;

console.log(`EchoMQ with Lua and empty steps. The first two tables show medians of ${sizes.rounds} rounds.`);
for (const name of names) {
  const startedAt = performance.now();
  console.log(`\n${await PARTS[name](sizes)}`);
  console.error(`${name} took ${Math.round((performance.now() - startedAt) / 1000)} s`);
}
