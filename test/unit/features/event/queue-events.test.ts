/** QueueEvents on virtual time: which events reach which listeners, from when, and until when. */

import { describe, expect, it } from "vitest";
import type { Engine, EngineState } from "../../../../src/core/engine/engine.ts";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import type { AnyQueueEvent } from "../../../../src/features/event/event-types.ts";
import { LISTENERS_HEARTBEAT_MS, LISTENERS_MS } from "../../../../src/features/event/listener-marker.ts";
import { QueueEventsCore, type QueueEventsOptions } from "../../../../src/features/event/queue-events.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import type { WorkerOptions } from "../../../../src/features/worker/worker-options.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { errorOf } from "../../../support/errors.ts";

const LISTENERS = "emq:{q}:listeners";

function setup() {
  const ports = createTestPorts();
  const store = new EmbeddedEngine({ ports });
  const release = async () => {};
  const lease = { engine: store, release };
  const queue = new QueueCore<Record<string, unknown>>("q", lease);
  const listen = (options: QueueEventsOptions = {}, engine: Engine = store) =>
    new QueueEventsCore("q", { engine, release }, options);
  const worker = (handler: Handler, options: WorkerOptions = {}) => new WorkerCore("q", handler, lease, options);
  return { ports, clock: ports.clock, store, queue, listen, worker, jobs: new Jobs(store) };
}

/** Collects every event that a reader receives. */
function receivedBy(events: QueueEventsCore): AnyQueueEvent[] {
  const received: AnyQueueEvent[] = [];
  events.on("any", (event) => received.push(event));
  return received;
}

/** An engine in front of another whose commands and subscriptions can fail. */
function faulty(inner: Engine) {
  const faults: { error: EchoMQError | undefined; noSubscription?: EchoMQError; isFull?: true } = { error: undefined };
  const listeners = new Set<(state: EngineState) => void>();
  const engine: Engine = {
    kind: inner.kind,
    wireVersion: inner.wireVersion,
    ports: inner.ports,
    state: "ready",
    ready: () => inner.ready(),
    act: (command, keys, args) => inner.act(command, keys, args),
    command: async (parts) => {
      if (faults.error !== undefined) throw faults.error;
      if (faults.isFull && parts[0] === "SET") throw new EchoMQError("out_of_memory", "OOM command not allowed");
      return await inner.command(parts);
    },
    listenForWake: (key, listener) => inner.listenForWake(key, listener),
    listenForEntries: (key, listener) => inner.listenForEntries(key, listener),
    subscribe: async (channel, onMessage) => {
      if (faults.noSubscription !== undefined) throw faults.noSubscription;
      return await inner.subscribe(channel, onMessage);
    },
    onState: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    close: () => inner.close(),
  };
  return { engine, faults, comeBack: () => listeners.forEach((listener) => listener("ready")) };
}

describe("QueueEvents", () => {
  it("emits a job's whole life cycle, with its name, worker and jobId", async () => {
    const { clock, queue, listen, worker } = setup();
    const events = listen();
    const received = receivedBy(events);
    await events.waitUntilReady();
    const job = await queue.add("welcome", { to: "ada" }, { jobId: "order 7" });
    const own = worker(async (running) => {
      await running.updateProgress({ half: true });
      return "secret";
    });
    await clock.settle();
    const about = { id: job.id, jobId: "order 7" };
    expect(received).toEqual([
      { event: "added", ...about, state: "pending", name: "welcome", lane: undefined },
      { event: "active", ...about, name: "welcome", lane: undefined, worker: expect.any(String) },
      { event: "drained" },
      { event: "progress", ...about, progress: { half: true } },
      { event: "completed", ...about, attempts: 1, result: undefined, resultBytes: undefined },
    ]);
    await own.close({ timeout: 0 });
  });

  it("emits distinct events for failures, delays and deaths", async () => {
    const { clock, queue, listen, worker } = setup();
    const events = listen();
    const reported: unknown[] = [];
    events.on("failed", ({ error, attempts }) => reported.push(["failed", error, attempts]));
    events.on("scheduled", ({ dueAt }) => reported.push(["scheduled", dueAt - clock.now()]));
    events.on("dead", ({ error }) => reported.push(["dead", error]));
    await events.waitUntilReady();
    await queue.add("a", 1, { attempts: 2, backoff: { type: "fixed", delay: 1000 } });
    const own = worker(() => {
      throw new Error("no such card");
    });
    await clock.settle();
    expect(reported.slice(0, 2)).toEqual([
      ["failed", expect.stringContaining("no such card"), 1],
      ["scheduled", 1000],
    ]);
    await clock.advance(2000);
    expect(reported.slice(2)).toEqual([
      ["failed", expect.stringContaining("no such card"), 2],
      ["dead", expect.stringContaining("no such card")],
    ]);
    await own.close({ timeout: 0 });
  });

  it("emits each event once for each of 100 jobs added as soon as it is ready", async () => {
    const { clock, queue, listen, worker } = setup();
    const events = listen();
    const received = receivedBy(events);
    await events.waitUntilReady();
    await Promise.all(Array.from({ length: 100 }, (_, n) => queue.add("a", n)));
    const own = worker(() => {}, { concurrency: 10 });
    await clock.settle();
    for (const name of ["added", "active", "completed"]) {
      const ids = received.flatMap((event) => (event.event === name && "id" in event ? [event.id] : []));
      expect(new Set(ids).size).toBe(100);
      expect(ids.length).toBe(100);
    }
    await own.close({ timeout: 0 });
  });

  it("emits added, active and completed in order for each of 1,000 jobs", async () => {
    const { clock, queue, listen, worker } = setup();
    const events = listen();
    const lives = new Map<string, string[]>();
    events.on("any", (event) => {
      if ("id" in event) lives.set(event.id, [...(lives.get(event.id) ?? []), event.event]);
    });
    await events.waitUntilReady();
    const own = worker(() => {}, { concurrency: 50 });
    await queue.addBulk(Array.from({ length: 1000 }, (_, n) => ({ name: "a", data: n })));
    await clock.settle();
    expect(lives.size).toBe(1000);
    for (const life of lives.values()) expect(life).toEqual(["added", "active", "completed"]);
    await own.close({ timeout: 0 });
  });

  it("includes results only on request, and only while that listener is open", async () => {
    const { clock, queue, listen, worker, store } = setup();
    const plain = listen();
    const results: unknown[] = [];
    plain.on("completed", ({ result }) => results.push(result));
    await plain.waitUntilReady();
    const own = worker((job) => job.data);
    await queue.add("a", 1);
    await clock.settle();
    const curious = listen({ results: true });
    await curious.waitUntilReady();
    await queue.add("a", 2);
    await clock.settle();
    await curious.close();
    await clock.advance(LISTENERS_MS + 1);
    await queue.add("a", 3);
    await clock.settle();
    expect(results).toEqual([undefined, "2", undefined]);
    expect(await store.command(["EXISTS", LISTENERS])).toBe(1);
    await own.close({ timeout: 0 });
  });

  it("renews its listener key while open, and lets it expire after close", async () => {
    const { clock, listen, store } = setup();
    const events = listen();
    await events.waitUntilReady();
    await clock.advance(10 * LISTENERS_MS);
    expect(await store.command(["EXISTS", LISTENERS])).toBe(1);
    const end: string[] = [];
    events.on("closed", () => end.push("closed"));
    await events.close();
    await events.close();
    expect(end).toEqual(["closed"]);
    await clock.advance(LISTENERS_MS + 1);
    expect(await store.command(["EXISTS", LISTENERS])).toBe(0);
  });

  it("rewrites its listener key as soon as it reconnects", async () => {
    const { clock, listen, store } = setup();
    const { engine, comeBack } = faulty(store);
    const events = listen({}, engine);
    await events.waitUntilReady();
    await store.command(["DEL", LISTENERS]);
    comeBack();
    await clock.settle();
    expect(await store.command(["EXISTS", LISTENERS])).toBe(1);
    await events.close();
  });

  it("keeps getting events from a full server, where a further listener can join it", async () => {
    const { clock, listen, store, queue, worker } = setup();
    const { engine, faults } = faulty(store);
    const first = listen({}, engine);
    await first.waitUntilReady();
    await queue.add("a", 1);
    faults.isFull = true;
    const seen: unknown[] = [];
    const listeners = [first, listen({}, engine)];
    for (const events of listeners) {
      void events.waitUntilReady().then(() => seen.push("ready"));
      events.on("completed", () => seen.push("completed")).on("error", (error) => seen.push(error));
    }
    await clock.advance(10 * LISTENERS_MS);
    const own = worker(() => {});
    await clock.settle();
    expect(seen).toEqual(["ready", "ready", "completed", "completed"]);
    await Promise.all([own.close({ timeout: 0 }), ...listeners.map((events) => events.close())]);
  });

  it("does not keep events coming without their results for another listener that wants them", async () => {
    const { clock, listen, store, queue, worker } = setup();
    const { engine, faults } = faulty(store);
    const listeners = [listen({ results: true }, engine), listen({}, engine)];
    const results: unknown[] = [];
    for (const events of listeners) await events.on("error", () => {}).waitUntilReady();
    listeners[0].on("completed", (event) => results.push(event));
    await queue.add("a", 1);
    faults.isFull = true;
    await clock.advance(2 * LISTENERS_MS);
    const own = worker(() => 7);
    await clock.settle();
    expect(results).toEqual([]);
    await Promise.all([own.close({ timeout: 0 }), ...listeners.map((events) => events.close())]);
  });

  it.each([
    ["has lost its listener key", false],
    ["wants results", true],
  ])("reports a full server if it %s", async (_, results) => {
    const { clock, listen, store } = setup();
    const { engine, faults } = faulty(store);
    const reported: unknown[] = [];
    const events = listen({ results }, engine).on("error", (error) => reported.push(error));
    await events.waitUntilReady();
    faults.isFull = true;
    if (!results) await store.command(["DEL", LISTENERS]);
    await clock.advance(LISTENERS_HEARTBEAT_MS);
    expect(reported).toMatchObject([{ code: "out_of_memory" }]);
    await events.close();
  });

  it("waits through an outage at startup, and reports a permission error at once", async () => {
    const { clock, listen, store } = setup();
    const { engine, faults } = faulty(store);
    faults.error = new EchoMQError("timeout", "no reply");
    const events = listen({}, engine);
    let isReady = false;
    void events.waitUntilReady().then(() => {
      isReady = true;
    });
    await clock.advance(5000);
    expect(isReady).toBe(false);
    faults.error = undefined;
    await clock.advance(1000);
    expect(isReady).toBe(true);
    const reported: unknown[] = [];
    events.on("error", (error) => reported.push(error));
    faults.error = new EchoMQError("permission", "NOPERM no key");
    await clock.advance(LISTENERS_HEARTBEAT_MS);
    expect(reported).toEqual([faults.error]);
    const other = listen({}, engine);
    expect(await errorOf(() => other.waitUntilReady())).toBe(faults.error);
    await Promise.all([events.close(), other.close()]);
  });

  it("subscribes again after an outage longer than the subscription timeout", async () => {
    const { clock, listen, store, queue } = setup();
    const { engine, faults } = faulty(store);
    faults.noSubscription = new EchoMQError("timeout", "the subscription did not hold");
    const events = listen({}, engine);
    const received = receivedBy(events);
    const reported: unknown[] = [];
    events.on("error", (error) => reported.push(error));
    await clock.advance(60_000);
    delete faults.noSubscription;
    await clock.advance(1000);
    await events.waitUntilReady();
    await queue.add("a", 1);
    await clock.settle();
    expect([received.map(({ event }) => event), reported]).toEqual([["added"], []]);
    await events.close();
  });

  it("leaves no subscription or listener key if closed during an outage", async () => {
    const { clock, listen, store } = setup();
    const { engine, faults } = faulty(store);
    faults.noSubscription = new EchoMQError("timeout", "the subscription did not hold");
    const events = listen({}, engine);
    const ready = errorOf(() => events.waitUntilReady());
    await clock.settle();
    await events.close();
    delete faults.noSubscription;
    await clock.advance(60_000);
    expect(await ready).toMatchObject({ code: "closed" });
    expect(await store.command(["PUBLISH", "emq:{q}:events", "anybody?"])).toBe(0);
    expect(await store.command(["EXISTS", LISTENERS])).toBe(0);
  });

  it("calls a per-job listener, by ID or jobId, until it is removed", async () => {
    const { clock, queue, listen, jobs } = setup();
    const events = listen();
    await events.waitUntilReady();
    const received: string[] = [];
    const stop = events.onJob("order 7", (event) => received.push(event.event));
    const job = await queue.add("a", 1, { jobId: "order 7" });
    events.onJob(job.id, (event) => received.push(`by id ${event.event}`));
    await queue.add("a", 2);
    await jobs.cancel("q", job.id, "enough");
    await clock.settle();
    expect(received).toEqual(["added", "by id cancelled", "cancelled"]);
    stop();
    await events.close();
  });

  it("survives malformed messages and listeners that throw", async () => {
    const { clock, listen, store, jobs, ports } = setup();
    const events = listen();
    const received = receivedBy(events);
    events.on("removed", () => {
      throw new Error("a bad listener");
    });
    await events.waitUntilReady();
    const junk = ["", "{", "[]", "null", '{"event":"removed"}', '{"event":"mine","job":"x"}', '{"event":1,"job":2}'];
    for (const text of junk) await store.command(["PUBLISH", "emq:{q}:events", text]);
    await jobs.publish("q", "removed", "JOB0Nb1VTbfnu4", { state: "pending" });
    await clock.settle();
    expect(received).toEqual([{ event: "removed", id: "JOB0Nb1VTbfnu4", jobId: undefined, state: "pending" }]);
    expect(ports.logger.lines.some(({ message }) => message.includes("listener"))).toBe(true);
    await events.close();
  });

  it.each([
    ["waiting", "added"],
    ["delayed", "scheduled"],
    ["retries-exhausted", "dead"],
    ["duplicated", "deduplicated"],
    ["compleeted", "completed"],
  ])("rejects the event %s and suggests the right name", (foreign, own) => {
    const { listen } = setup();
    const events = listen();
    const on = () => events.on(foreign as "added", () => {});
    expect(on).toThrow(expect.objectContaining({ code: "unknown_event", message: expect.stringContaining(own) }));
  });

  it("rejects unknown options, each with its code", () => {
    const { listen } = setup();
    const code = (options: object) => {
      try {
        listen(options);
        return undefined;
      } catch (error) {
        return (error as EchoMQError).code;
      }
    };
    expect(code({ result: true })).toBe("unknown_option");
    expect(code({ autorun: false })).toBe("unknown_option");
    expect(code({ results: 1 })).toBe("invalid_option");
    expect(code({ logger: {} })).toBe("invalid_option");
  });
});
