/** BullMQ's classes on an embedded engine whose time stands still until a test moves it. */

import type { IQueueBackend, Job, JobsOptions, JobType, Queue, Worker } from "bullmq";
import { onTestFinished } from "vitest";
import type { EngineState } from "../../../src/core/engine/engine.ts";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { VIRTUAL_EPOCH_MS } from "../../../src/integrations/testing/virtual-clock.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { Application } from "./application.ts";

/** The time at the start of a test, which is a midnight. */
export const NOW = VIRTUAL_EPOCH_MS;
export const HOUR = 3_600_000;

export const backendOf = (owner: Queue | Worker) => owner.getBackend() as unknown as IQueueBackend;
export const complete = (job: Job, value: unknown = "done") => job.moveToCompleted(value, "token", false);
export const fail = (job: Job) => job.moveToFailed(new Error("no"), "token", false);

/** Sends plain commands on the keys that start with `base`. Each takes effect before the call returns. */
export function commandsOn(engine: EmbeddedEngine, base: string) {
  return (command: string, key: string, ...args: (string | number)[]) =>
    engine.command([command, base + key, ...args.map(String)]);
}

/** Makes an engine report itself as a server. Returns a function that sets the state of its connection. */
function poseAsServer(engine: EmbeddedEngine): (state: EngineState) => void {
  let state: EngineState = "ready";
  const listeners = new Set<(state: EngineState) => void>();
  const onState = (listener: (state: EngineState) => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const ready = () =>
    new Promise<void>((resolve) => {
      if (state === "ready") resolve();
      else onState((next) => next === "ready" && resolve());
    });
  Object.defineProperties(engine, {
    kind: { value: "valkey" },
    state: { get: () => state },
    onState: { value: onState },
    ready: { value: ready },
  });
  return (next) => {
    state = next;
    for (const listener of listeners) listener(next);
  };
}

/** An engine on a virtual clock, which `Date.now` follows too. `setState` has an effect only with `isServer`. */
export function virtualEngine({ isServer = false } = {}) {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports });
  const setState = isServer ? poseAsServer(engine) : () => undefined;
  // A spy would record every call.
  const { now } = Date;
  Date.now = () => ports.clock.now();
  onTestFinished(async () => {
    Date.now = now;
    setState("closed");
    await engine.close();
  });
  return { engine, clock: ports.clock, logger: ports.logger, setState };
}

/** Opens the queue `main` on such an engine. */
export async function virtualApplication(world = virtualEngine(), prefix = "bull") {
  const { engine } = world;
  // The factory's connection is the one in use. This one keeps BullMQ's default address out of reach.
  const app = new Application(createBackend({ connection: engine }), { prefix, connection: "memory:unused" as never });
  onTestFinished(() => {
    world.setState("ready");
    return app.close();
  });
  const { queue } = app;
  await queue.getVersion();
  /** Adds a job for each word, with the word as its name and ID. */
  const add = (words: string, opts: JobsOptions = {}) =>
    queue.addBulk(words.split(" ").map((jobId) => ({ name: jobId, data: {}, opts: { jobId, ...opts } })));
  /** The IDs in a state, oldest first. */
  const listed = async (state: JobType) => (await queue.getRanges([state], 0, -1, true)).join(" ");
  return { ...world, app, queue, backend: backendOf(queue), add, listed, stored: commandsOn(engine, "emq:{main}:") };
}
