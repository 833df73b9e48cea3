/**
 * Counts the sequential round trips of the scenarios in network/. They run on the embedded engine under virtual time,
 * where only the latency and timers take any time, so the counts do not depend on the machine's load.
 */

import { createTestPorts } from "../../dist/integrations/testing/index.js";
import { EmbeddedEngine } from "../../dist/storage/embedded/embedded-engine.js";
import { openScenarios } from "../network/echomq.mjs";
import { ROUND_TRIP_MS, SCENARIOS } from "../network/scenarios.mjs";

const QUIET_MS = 5 * ROUND_TRIP_MS;
const VIRTUAL_MS_MAX = 60_000;

/** Returns the figures by baseline key. */
export async function roundTripCosts() {
  const figures = {};
  for (const name of Object.keys(SCENARIOS)) figures[`network-${name}: round trips`] = await countRoundTrips(name);
  return figures;
}

async function countRoundTrips(name) {
  const ports = createTestPorts();
  const { clock } = ports;
  const store = new EmbeddedEngine({ ports });
  const connections = { producer: new DelayedEngine(store), worker: new DelayedEngine(store) };
  const { scenarios, close } = openScenarios(connections, (ms) => new Promise((resolve) => clock.after(ms, resolve)));
  const measure = async () => {
    const run = await drive(clock, scenarios[name]());
    await clock.advance(QUIET_MS);
    const startedAt = clock.now();
    await drive(clock, run());
    return Math.round((clock.now() - startedAt) / ROUND_TRIP_MS);
  };
  // The first run also subscribes to results and reserves IDs.
  await measure();
  const trips = await measure();
  await drive(clock, close());
  await store.close();
  return trips;
}

/** Advances time until `task` has ended, and returns its result. */
async function drive(clock, task) {
  let hasEnded = false;
  void Promise.allSettled([task]).then(() => {
    hasEnded = true;
  });
  await clock.advanceUntil(clock.now() + VIRTUAL_MS_MAX, () => hasEnded);
  if (!hasEnded) throw new Error("A scenario did not finish.");
  return await task;
}

/** A connection to `store` that delays each request by a round trip and no reply, as runner/delay-proxy.mjs does. */
class DelayedEngine {
  kind = "valkey";
  state = "ready";
  #store;

  constructor(store) {
    this.#store = store;
    this.ports = store.ports;
    this.wireVersion = store.wireVersion;
  }

  ready = async () => {};
  onState = () => () => {};
  close = async () => {};
  act = (...request) => this.#send(() => this.#store.act(...request));
  command = (parts) => this.#send(() => this.#store.command(parts));
  subscribe = (...request) => this.#send(() => this.#store.subscribe(...request));

  listenForWake(key, listener) {
    const handle = this.#store.listenForWake(key, listener);
    return {
      isConnected: true,
      arm: () => void this.#send(() => handle.arm()),
      disarm: () => void this.#send(() => handle.disarm()),
      close: () => this.#send(() => handle.close()),
    };
  }

  #send(request) {
    return new Promise((resolve) => this.ports.clock.after(ROUND_TRIP_MS, () => resolve(request())));
  }
}
