/** How long a queue takes to recover from outages, crashes and restarts, and to react to an operator. */

import { equal } from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { freePort } from "../bench-server.mjs";
import { signal } from "../meter.mjs";
import { ask } from "../wire.ts";
import { fill } from "./throughput.mjs";

/** Jobs added during an outage. */
const STRANDED = 20;

const RETRY_MS = 10;

/** Returns the ms from the end of each kind of outage until the jobs added during it have run. */
export async function outage(driver, { stillMs, awayMs, serverPid, url }) {
  let count = 0;
  let all = signal();
  await driver.work(async () => {
    count += 1;
    if (count === STRANDED) all.tell(performance.now());
  }, STRANDED);
  const measure = async (begin, end) => {
    [count, all] = [0, signal()];
    await pause(200);
    await begin();
    const adds = Array.from({ length: STRANDED }, () => addWithRetry(driver));
    await end();
    const endedAt = performance.now();
    const ranAt = await all.heard;
    await Promise.all(adds);
    return Math.max(0, ranAt - endedAt);
  };
  const cut = (at) => ask(at, "CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");

  const still = await measure(
    async () => process.kill(serverPid, "SIGSTOP"),
    async () => {
      await pause(stillMs);
      process.kill(serverPid, "SIGCONT");
    },
  );
  const afterCut = await measure(
    () => cut(url),
    async () => {},
  );
  const port = await freePort();
  const elsewhere = `valkey://127.0.0.1:${port}`;
  const away = await measure(
    async () => {
      await ask(url, "CONFIG", "SET", "port", String(port));
      await cut(elsewhere);
      await ask(elsewhere, "CLIENT", "KILL", "TYPE", "pubsub");
    },
    async () => {
      await pause(awayMs);
      await ask(elsewhere, "CONFIG", "SET", "port", new URL(url).port);
    },
  );
  return {
    [`server frozen for ${stillMs / 1000} s`]: still,
    "connections killed": afterCut,
    [`server unreachable for ${awayMs / 1000} s`]: away,
  };
}

async function addWithRetry(driver) {
  for (;;) {
    try {
      return await driver.add();
    } catch {
      await pause(RETRY_MS);
    }
  }
}

/** Returns the ms that an idle EchoMQ worker takes to react to each event. */
export async function recovery({ add, protocol, queue, startWorker }, { leaseMs, heartbeatInterval }) {
  const figures = {};
  const measure = async (name, action) => {
    const startedAt = performance.now();
    await action();
    figures[name] = performance.now() - startedAt;
    // Lets the worker become idle again.
    await pause(100);
  };
  let started = signal();
  const handler = async (job, context) => {
    started.tell(context.signal);
    if (job.data === "endless") await once(context.signal, "abort");
  };

  // To the server, a claim that is never renewed looks like a crashed worker.
  await add();
  await protocol.turn([], { want: 1, leaseMs });
  const starting = startWorker("bench", handler, { heartbeatInterval });
  await measure("rerun a crashed worker's job", () => started.heard);
  const worker = await starting;

  started = signal();
  await pause(heartbeatInterval * Math.random());
  await measure("start a job added without a wake-up", () => Promise.all([protocol.enqueue(), started.heard]));

  started = signal();
  const { id } = await add("endless");
  const aborted = once(await started.heard, "abort");
  await measure("cancel a running job", () => Promise.all([queue.cancel(id, "benchmark"), aborted]));
  await measure("pause", () => worker.pause());
  await worker.resume();
  await pause(100);
  await measure("close", () => worker.close());
  return figures;
}

/** Fills the store that {@link reopen} opens in a new process. */
export async function fillStore(driver, { jobs }) {
  await fill(driver, jobs);
  return {};
}

export async function reopen({ queue, openedAt }, { jobs }) {
  equal(await queue.count(), jobs);
  return { "first reply": performance.now() - openedAt };
}
