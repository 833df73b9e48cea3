/**
 * Times `checkFaults` on the README's order, which must fit a test runner's default timeout.
 *
 * Usage: `npm run build && node bench/suite/check-faults.mjs`
 *
 * Each round is a new process, because a test pays for cold code. It fails if the median exceeds two seconds.
 */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { defineQueue, typed } from "../../dist/esm/index.js";
import { checkFaults } from "../../dist/esm/integrations/testing/index.js";
import { EXIT_MISSED_TARGET } from "../runner/exit-codes.mjs";

const ROUNDS = 5;
const TARGET_MS = 2000;

const shop = defineQueue("shop", { workflows: { order: { messages: { approve: typed() } } } });

async function scenario(world, { service, atEnd }) {
  const charges = service("charges", new Set());
  const parcels = service("parcels", new Set());
  atEnd(() => assert.equal(charges.size, parcels.size));
  const order = async (_job, { step }) => {
    await step.run("charge", ({ key }) => void charges.add(key), { undo: ({ stepKey }) => charges.delete(stepKey) });
    if (!(await step.wait("approve", { timeout: "3d" }))) return await step.rollback("not approved");
    await step.run("ship", ({ key }) => void parcels.add(key), {
      commit: true,
      undo: ({ stepKey }) => parcels.delete(stepKey),
    });
    return "shipped";
  };
  world.worker(shop, shop.handlers({ order }));
  const queue = world.queue(shop);
  const job = await queue.add("order", {}, { keepResult: "1m" });
  await queue.send(job.id, "approve", {});
  await job.result();
  assert.equal(parcels.size, 1);
}

if (process.argv[2] === "round") {
  let runs = 0;
  const [startedAt, cpu] = [performance.now(), process.cpuUsage()];
  await checkFaults((world, tools) => {
    runs += 1;
    return scenario(world, tools);
  });
  const { user, system } = process.cpuUsage(cpu);
  console.log(JSON.stringify({ runs, ms: performance.now() - startedAt, cpuMs: (user + system) / 1000 }));
} else {
  const round = () => JSON.parse(execFileSync(process.execPath, [fileURLToPath(import.meta.url), "round"]));
  const { runs, ms, cpuMs } = Array.from({ length: ROUNDS }, round).sort((a, b) => a.ms - b.ms)[ROUNDS >> 1];
  console.log(`The median of ${ROUNDS} new processes.\n`);
  console.log("| Scenario | Runs | Time (ms) | CPU (ms) |\n| --- | ---: | ---: | ---: |");
  console.log(`| The README's order | ${runs} | ${ms.toFixed(0)} | ${cpuMs.toFixed(0)} |`);
  if (ms > TARGET_MS) {
    console.log(`\nThis misses the target of ${TARGET_MS} ms.`);
    process.exitCode = EXIT_MISSED_TARGET;
  }
}
