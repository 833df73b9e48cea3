/**
 * Counts what serverless functions and pay-per-command services pay for: the commands of an idle worker and of many
 * lanes, the round trips of a first add, and the size of a producer's bundle. Every figure is for Lua.
 */

import { once } from "node:events";
import { connect, createServer } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { Queue, Worker } from "../../dist/index.js";
import { bundleProducer } from "../../tools/package/producer-bundle.ts";
import { startBenchServer } from "../bench-server.mjs";
import { infoOf } from "../wire.ts";
import { featureCosts } from "./feature-costs.mjs";
import { overviewCosts } from "./overview-costs.mjs";
import { problemCosts } from "./problem-costs.mjs";

const addDelayed = (queue) => queue.add("later", {}, { delay: "1d" });
const addScheduler = (queue) => queue.upsertJobScheduler("leap-day", { pattern: "0 3 29 2 *" });

/** What each idle queue contains. */
const IDLE_QUEUES = {
  "idle worker": () => {},
  "idle worker, delayed job": addDelayed,
  "idle worker, scheduler": addScheduler,
  "idle worker, delayed job and scheduler": (queue) => addDelayed(queue).then(() => addScheduler(queue)),
};

/** An idle worker polls every 6 s. The counted minute starts halfway between two polls, so that it always has ten. */
const SETTLE_MS = 15_000;
const MINUTE_MS = 60_000;

/** Five jobs for each of 100 lanes, in turn. Workers with short handlers claim about two jobs per call. */
const IN_100_LANES = { options: (at) => ({ lane: `tenant${at % 100}` }), backlog: 500, concurrency: 2 };

const withDefaults = (lanes) => ({ ...IN_100_LANES, setup: (queue) => queue.setLimits({ lanes }) });

const LANE_ROWS = {
  "100-lanes": IN_100_LANES,
  "100-ordered-lanes": withDefaults({ ordered: true }),
  "100-limited-lanes": withDefaults({ concurrency: 5, rate: { max: 1_000_000, duration: "1h" } }),
};

/** How long the relay holds requests, so that those sent together count as one round trip. */
const HOLD_MS = 300;

/** Returns the figures by baseline key. It takes 80 s, nearly all of it waiting. */
export async function footprintCosts() {
  const figures = {
    "producer without the embedded engine: bytes": Buffer.byteLength(await bundleProducer(["echomq-no-embedded"])),
    "first add: round trips": await withServer(countRoundTrips),
    ...(await featureCosts("lua", { features: LANE_ROWS })),
    ...(await withServer(problemCosts)),
    ...(await withServer(overviewCosts)),
  };
  const idle = Object.entries(IDLE_QUEUES).map(async ([name, fill]) => [
    `${name}: commands a minute`,
    await withServer((url) => countIdleCommands(url, fill)),
  ]);
  return { ...figures, ...Object.fromEntries(await Promise.all(idle)) };
}

async function withServer(work) {
  const server = await startBenchServer();
  try {
    return await work(server.url);
  } finally {
    await server.stop();
  }
}

async function countIdleCommands(connection, fill) {
  const processed = async () => Number((await infoOf(connection, "stats")).total_commands_processed);
  const queue = new Queue("idle", { connection });
  await fill(queue);
  const worker = new Worker("idle", () => {}, { connection });
  try {
    await worker.waitUntilReady();
    await pause(SETTLE_MS);
    const before = await processed();
    await pause(MINUTE_MS);
    // The first `INFO` is counted too.
    return (await processed()) - before - 1;
  } finally {
    await Promise.all([worker.close(), queue.close()]);
  }
}

/** Counts from a new connection to the end of its first add, on a server that already has the script. */
async function countRoundTrips(url) {
  await addOne(url, () => {});
  let trips = 0;
  const relay = createServer((client) => {
    const server = connect(Number(new URL(url).port), "127.0.0.1");
    const held = [];
    const forward = () => {
      trips += 1;
      server.write(Buffer.concat(held.splice(0)));
    };
    client.on("data", (chunk) => {
      if (held.push(chunk) === 1) setTimeout(forward, HOLD_MS);
    });
    for (const socket of [client, server]) socket.on("error", () => {});
    client.on("close", () => server.destroy());
    server.pipe(client);
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  try {
    return await addOne(`valkey://127.0.0.1:${relay.address().port}`, () => trips);
  } finally {
    relay.close();
  }
}

/** Adds a job with a new queue object, and returns the result of `read` from before the queue closes. */
async function addOne(url, read) {
  const queue = new Queue("first", { connection: { url, commandTimeoutMs: MINUTE_MS } });
  try {
    await queue.add("welcome", {});
    return read();
  } finally {
    await queue.close();
  }
}
