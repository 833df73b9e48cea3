/** Counts and times the scenarios on EchoMQ and DBOS, each behind a proxy that delays its requests. */

import { setTimeout as pause } from "node:timers/promises";
import { startDelayProxy } from "../runner/delay-proxy.mjs";
import { takeTurns } from "../runner/take-turns.mjs";
import { startRemote } from "../steps/remote.mjs";
import { median, table, whole } from "../steps/table.mjs";
import { CHILD_MS, ROUND_TRIP_MS, SCENARIOS } from "./scenarios.mjs";

/** DBOS defaults to 10 connections, and each carries one query at a time. */
const POOL_SIZE = 30;

const QUIET_MS = 5 * ROUND_TRIP_MS;
const QUIET_TRIES_MAX = 100;

/** Waits until earlier work has ended, or has reached its wait. */
async function untilQuiet(proxy) {
  for (let tries = 0; tries < QUIET_TRIES_MAX; tries++) {
    const before = proxy.sequentialTrips();
    await pause(QUIET_MS);
    if (proxy.sequentialTrips() === before) return;
  }
  throw new Error("The requests did not stop between two runs.");
}

async function measure({ proxy, remote }, name) {
  await remote.call("prepare", name);
  await untilQuiet(proxy);
  const before = proxy.sequentialTrips();
  const ms = await remote.call("run");
  return { trips: proxy.sequentialTrips() - before, ms };
}

/** Returns the Markdown. `started` takes each resource that has to be stopped, and returns it. */
export async function roundTripTable({ valkeyUrl, postgresUrl, rounds }, started) {
  const sides = [];
  for (const [system, url] of Object.entries({ echomq: valkeyUrl, dbos: postgresUrl })) {
    const proxy = started(await startDelayProxy(url, ROUND_TRIP_MS));
    const options = { system, url: proxy.url, poolSize: POOL_SIZE };
    sides.push({ proxy, remote: started(await startRemote("../network/side.mjs", options)) });
  }
  const rows = [];
  for (const [name, title] of Object.entries(SCENARIOS)) {
    // The first round loads scripts and opens connections.
    await takeTurns(sides, (side) => measure(side, name), 1);
    const results = await takeTurns(sides, (side) => measure(side, name), rounds);
    const medians = (figure) => results.map((runs) => whole(median(runs.map((run) => run[figure]))));
    rows.push([title, ...medians("trips"), ...medians("ms")]);
  }
  return `Over a network, a workflow waits for each **sequential round trip**: a request that needs an earlier one's reply.
Here a proxy delays each request by ${ROUND_TRIP_MS} ms. Steps are empty, and a child takes ${CHILD_MS} ms.
The figures are medians of ${rounds} rounds.

${table(["Workflow", "EchoMQ, round trips", "DBOS, round trips", "EchoMQ, ms", "DBOS, ms"], rows)}

- A row runs from the start of the workflow until the caller has its result. The order is approved at once. A message
  counts from when it is sent to a waiting workflow until the line after the wait.
- EchoMQ passes each workflow and child through a queue, to a worker with connections of its own. It stores the order's
  undos. A workflow that waits gives up its worker, and has to be claimed again.
- DBOS runs workflows and children in the caller's process, without a queue, and keeps those that wait in memory. Its
  order has no undos. It queries for a cancellation before each step, and keeps every finished workflow.
- Both start all children at once. EchoMQ gives the parent their results, while DBOS only waits, with \`waitAll\`. It has
  ${POOL_SIZE} connections instead of its default of 10, but each start locks the parent's row, so the starts take turns.
- No row waits for a polling interval. \`waitAll\` polls every millisecond, other results stay within the process, and
  messages use \`NOTIFY\`. By default, DBOS polls once a second for queued workflows and for another process's results.`;
}
