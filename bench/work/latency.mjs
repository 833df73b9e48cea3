/**
 * Measures the time from an add, or from a due time, to the start of the handler. Adds follow a fixed schedule. Under
 * load, latency counts from the scheduled time, so a queue cannot hide that it falls behind. At the low fixed rate it
 * counts from the call, because the metronome's own delay would dominate.
 */

import { setTimeout as pause } from "node:timers/promises";
import { percentile, signal } from "../meter.mjs";
import { JOB_NAME, PAYLOAD } from "../rows.mjs";
import { Exchange } from "../wire.ts";
import { keepTime, sharedNow } from "./metronome.mjs";
import { addInFlight } from "./throughput.mjs";

/** Concurrent adds and handlers while peak throughput is measured. */
const INTENSE = 200;

/** Warm-up time, as a multiple of the measured time. */
const WARM_SHARE = 2;

/** The pause after measuring peak throughput. */
const RETRY_MS = 1000;

/** A rate that every queue keeps up with, so that columns can be compared at equal load. */
const EQUAL_RATE = 250;

/**
 * Small enough to reach the server within 1 ms, because some queues count a delay from there and others from the call.
 */
const DELAYED_BULK = 50;

/** Time allowed for storing all delayed jobs before the first is due. */
const DELAYED_HEAD_MS = 1000;
const DELAYED_MS_PER_JOB = 0.2;

/** Returns latencies at 250 jobs/s and at 10, 50 and 90% of the queue's peak, with `PING` as a lower bound. */
export async function latency(driver, { jobs, equalMs, shareMs, url }) {
  const starts = { handle: () => {} };
  await driver.work(async (data) => starts.handle(data), INTENSE);
  const most = await measureMost(driver, starts, jobs);
  const figures = { most };
  // Garbage from the peak run must not count as latency.
  globalThis.gc?.();
  await pause(RETRY_MS);
  const measure = async (name, since, rate, durationMs) => {
    const waits = await openLoop(driver, starts, since, { rate, durationMs });
    figures[`${name} p50`] = percentile(waits, 0.5);
    figures[`${name} p99`] = percentile(waits, 0.99);
    figures[`${name} p99.9`] = percentile(waits, 0.999);
  };
  // Warm-up: JIT compilation competes for the cores.
  await openLoop(driver, starts, "calledAt", { rate: EQUAL_RATE, durationMs: WARM_SHARE * equalMs });
  await measure(`${EQUAL_RATE}/s`, "calledAt", EQUAL_RATE, equalMs);
  if (url !== "") {
    const trips = await bareTrips(url, { rate: EQUAL_RATE, durationMs: equalMs });
    figures["PING, 250/s p50"] = percentile(trips, 0.5);
    figures["PING, 250/s p99"] = percentile(trips, 0.99);
  }
  for (const share of [10, 50, 90]) await measure(`${share}%`, "dueAt", (most * share) / 100, shareMs);
  return figures;
}

async function bareTrips(url, { rate, durationMs }) {
  const exchange = await Exchange.open(url);
  const waits = [];
  const trip = async () => {
    const sentAt = sharedNow();
    await exchange.ask("PING");
    waits.push(sharedNow() - sentAt);
  };
  const trips = [];
  await keepTime({ rate, count: Math.round((rate * durationMs) / 1000) }, () => trips.push(trip()));
  await Promise.all(trips);
  exchange.close();
  return waits;
}

async function measureMost(driver, starts, jobs) {
  const all = signal();
  let count = 0;
  starts.handle = () => {
    count += 1;
    if (count === jobs) all.tell(performance.now());
  };
  const startedAt = performance.now();
  await addInFlight(() => driver.add(), INTENSE, jobs);
  return (jobs * 1000) / ((await all.heard) - startedAt);
}

/** How long after its due time, or after the call of its add, each job starts, in ms. */
async function openLoop(driver, starts, since, { rate, durationMs }) {
  const count = Math.max(20, Math.round((rate * durationMs) / 1000));
  const waits = [];
  const all = signal();
  starts.handle = (data) => {
    waits.push(sharedNow() - data[since]);
    if (waits.length === count) all.tell();
  };
  const adds = [];
  await keepTime({ rate, count }, (_, dueAt) => adds.push(driver.add({ ...PAYLOAD, dueAt, calledAt: sharedNow() })));
  await Promise.all(adds);
  await all.heard;
  return waits;
}

/** How long after their due times delayed jobs start; they are due evenly over some seconds. */
export async function delayed(driver, { jobs, durationMs }) {
  const late = [];
  const all = signal();
  await driver.work(async ({ dueAt }) => {
    late.push(Math.max(0, Date.now() - dueAt));
    if (late.length === jobs) all.tell();
  }, 100);
  const firstDueAt = Date.now() + DELAYED_HEAD_MS + jobs * DELAYED_MS_PER_JOB;
  for (let from = 0; from < jobs; from += DELAYED_BULK) {
    const count = Math.min(DELAYED_BULK, jobs - from);
    await driver.addMany(
      Array.from({ length: count }, (_, at) => {
        const dueAt = Math.round(firstDueAt + ((from + at) * durationMs) / jobs);
        // A queue that stores too slowly adds jobs that are already due, which count as late.
        const delay = Math.max(1, dueAt - Date.now());
        return { name: JOB_NAME, data: { ...PAYLOAD, dueAt }, opts: { delay } };
      }),
    );
  }
  await all.heard;
  return { p50: percentile(late, 0.5), p99: percentile(late, 0.99) };
}
