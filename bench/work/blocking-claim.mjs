/**
 * Compares two ways for an idle worker to wait: the module's blocking `TURN`, and `BLPOP` followed by `TURN`.
 *
 * Raw sockets play the producer and the worker. A job is added, claimed, runs for 1 ms and is acknowledged, and the
 * next one arrives 1 ms later. A blocked connection cannot send, so an acknowledgement is either a call of its own on a
 * second connection, or is held until the next job arrives and piggybacks on the `TURN` that follows.
 */

import { deepEqual, equal } from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { percentile, processorUs } from "../meter.mjs";
import { Exchange } from "../wire.ts";

const PAYLOAD = "x".repeat(1024);
const LEASE_MS = "60000";

/** The variants take turns after this many jobs, so that machine noise affects them alike. */
const SLICE = 50;

/** `held` of every five acknowledgements piggyback. */
const VARIANTS = [
  { name: "blocking TURN, separate acks", isBlocking: true, held: 0 },
  { name: "blocking TURN, 60% of acks piggyback", isBlocking: true, held: 3 },
  { name: "BLPOP + TURN, separate acks", isBlocking: false, held: 0 },
  { name: "BLPOP + TURN, 60% of acks piggyback", isBlocking: false, held: 3 },
];

/** Returns each variant's median time from the add to the claim's reply, and its server CPU per job, in µs. */
export async function blockingClaim({ protocol }, { jobs, serverPid, url }) {
  const queues = await Promise.all(VARIANTS.map((variant, at) => openQueue(url, `emq:{wake-${at}}:`, variant)));
  const samples = VARIANTS.map(() => ({ cpuUs: 0, latencies: [] }));
  // The first two slices are warm-up.
  for (let done = -2 * SLICE; done < jobs; done += SLICE) {
    for (const [at, queue] of queues.entries()) {
      const before = processorUs(serverPid);
      const latencies = [];
      while (latencies.length < SLICE) latencies.push(await queue.runJob(protocol.newId()));
      if (done < 0) continue;
      samples[at].cpuUs += processorUs(serverPid) - before;
      samples[at].latencies.push(...latencies);
    }
  }
  for (const queue of queues) await queue.close();
  return Object.fromEntries(
    samples.flatMap(({ cpuUs, latencies }, at) => [
      [`${VARIANTS[at].name}: start latency`, percentile(latencies, 0.5)],
      [`${VARIANTS[at].name}: server CPU per job`, cpuUs / latencies.length],
    ]),
  );
}

async function openQueue(url, base, { isBlocking, held }) {
  const connections = await Promise.all([url, url, url].map(Exchange.open));
  const [producer, worker, blocked] = connections;
  const keys = ["pending", "active", "schedule", "wake", ""].map((name) => base + name);
  const acks = [];
  const turn = async (connection, want, ...block) => {
    const done = acks.splice(0).flat();
    const [rejected, , , job] = await connection.ask("EMQ.TURN", "5", ...keys, "w", LEASE_MS, want, ...done, ...block);
    deepEqual(rejected, []);
    return job;
  };
  const claim = async () => {
    if (isBlocking) return await turn(blocked, "1", "BLOCK", "60000");
    await blocked.ask("BLPOP", `${base}wake`, "60");
    return await turn(worker, "1");
  };
  let next = claim();
  let count = 0;
  return {
    /** Returns the start latency in µs. */
    runJob: async (id) => {
      const addedAt = performance.now();
      const added = producer.ask("EMQ.ADMIT", "2", base, keys[0], "", "1", id, PAYLOAD);
      const [claimedId, token] = await next;
      const latencyUs = (performance.now() - addedAt) * 1000;
      equal(claimedId, id);
      next = claim();
      await Promise.all([added, pause(1)]);
      acks.push(["c", "1", id, String(token)]);
      if (count++ % 5 >= held) await turn(worker, "0");
      await pause(1);
      return latencyUs;
    },
    close: async () => {
      equal(await producer.ask("ZCARD", `${base}active`), 0, "Some jobs were not acknowledged.");
      for (const connection of connections) connection.close();
    },
  };
}
