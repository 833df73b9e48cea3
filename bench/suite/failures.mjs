/**
 * The server load of the dashboard's Failures view, polled as its page does, while it counts a million dead jobs.
 *
 * Usage: node bench/suite/failures.mjs [JOBS]
 */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../dist/index.js";
import { createDashboard } from "../../dist/integrations/dashboard/index.js";
import { idFromParts } from "../../dist/protocol/id.js";
import { startBenchServer } from "../bench-server.mjs";

const JOBS = Number(process.argv[2] ?? 1_000_000);
const POLL_MS = 2000;
const STACK = "\n    at charge (/srv/app/src/billing/charge.js:42:11)".repeat(6);

/** Running the jobs would take longer than the measurement. */
const FILL = `for at = 3, #ARGV do
  local n = ARGV[1] + at
  local text = "Error: Stripe responded " .. (n % 4 == 0 and 402 or 503) .. " for order " .. n .. ARGV[2]
  redis.call("HSET", "emq:{q}:job:" .. ARGV[at], "state", "dead", "attempts", 1, "payload", "{}", "last_error", text)
  redis.call("ZADD", KEYS[1], 1700000000000 + math.floor(n / 5), ARGV[at])
end`;

const server = await startBenchServer();
const { engine, release } = connect(server.url);
const dashboard = createDashboard({ connection: server.url, queues: ["q"], authorize: () => true });

async function usage() {
  const info = String(await engine.command(["INFO"]));
  const field = (name) => Number(new RegExp(`${name}:([\\d.]+)`).exec(info)[1]);
  return { seconds: field("used_cpu_sys") + field("used_cpu_user"), commands: field("total_commands_processed") };
}

/** Polls until every job is counted. */
async function measure(label) {
  const [before, startedAt] = [await usage(), performance.now()];
  for (let requests = 1; ; requests++) {
    const page = await (await dashboard.fetch(new Request("http://localhost/_api/failures"))).json();
    if (!page.isCounting) {
      const [after, seconds] = [await usage(), (performance.now() - startedAt) / 1000];
      assert.deepEqual(
        page.groups.map(({ count }) => count),
        [0.75 * JOBS, 0.25 * JOBS],
      );
      const cpu = (after.seconds - before.seconds).toFixed(2);
      return console.log(
        `| ${label} | ${requests} | ${seconds.toFixed(1)} s | ${after.commands - before.commands} | ${cpu} s |`,
      );
    }
    await sleep(POLL_MS);
  }
}

try {
  for (let first = 0; first < JOBS; first += 1000) {
    const ids = Array.from({ length: 1000 }, (_, n) =>
      idFromParts("JOB", { ms: Date.UTC(2026, 0) + first, node: 1, sequence: n }),
    );
    await engine.command(["EVAL", FILL, "1", "emq:{q}:dead", String(first), STACK, ...ids]);
  }
  console.log(`| ${JOBS.toLocaleString("en-US")} dead jobs | Requests | Time | Server commands | Server CPU |`);
  console.log("| --- | ---: | ---: | ---: | ---: |");
  await measure("First count");
  await sleep(POLL_MS);
  await measure("Refresh");
} finally {
  await dashboard.close();
  await release();
  await server.stop();
}
