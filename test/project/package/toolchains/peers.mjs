/** Runs jobs without peers, then with each optional peer. Prints each result or error code. */

import { Queue, Worker } from "echomq";
import { openTelemetry } from "echomq/opentelemetry";
import { prometheusMetrics } from "echomq/prometheus";
import { print, runEverywhere, runJob } from "./run-job.cjs";

const echomq = { Queue, Worker };
const url = process.env.VALKEY_URL;

const checks = {
  jobs: async () => await runEverywhere(echomq),
  ioredis: async () => await runJob(echomq, { connection: { url, client: "ioredis" } }),
  tracing: async () => await runJob(echomq, { connection: url, telemetry: openTelemetry() }),
  async metrics() {
    const { registry } = prometheusMetrics();
    await runJob(echomq, { connection: url });
    return /^echomq_\w*completed\w*\{.*\} 1$/m.test(await registry.metrics());
  },
};

async function main() {
  const results = {};
  for (const [name, check] of Object.entries(checks)) results[name] = await check().catch((error) => error.code);
  print(results);
}

void main();
