/** Each public call that pages, waits or works in bulk follows the same rules, and no call is missing from the list. */

import { getEventListeners } from "node:events";
import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import * as echomq from "../../../src/index.ts";
import * as outbox from "../../../src/integrations/outbox/index.ts";
import { dumpQueue } from "../../../src/integrations/testing/index.ts";
import {
  ABORTABLE,
  archived,
  BULK_WRITES,
  type Clients,
  openClients,
  PAGED_READS,
  WITHOUT_SIGNAL,
  type Wrap,
} from "./public-calls.ts";

/** A handler's signal has such a reason, and no call may take it for an error of its own. */
const reason = new echomq.EchoMQError("job_timeout", "The caller has given up");

/** Classes whose methods all come from a listed one. */
const SUBCLASSES = { AddedJob: "Job", StoredJob: "Job", WorkerJob: "Job", BatchWorker: "Worker" };

function methodsOf(object: object | null): string[] {
  if (object === null || [Object.prototype, Function.prototype, Error.prototype, Error].includes(object)) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(object)).filter(
    ([name, { value }]) => typeof value === "function" && name !== "constructor",
  );
  return [...own.map(([name]) => name), ...methodsOf(Reflect.getPrototypeOf(object))];
}

function publicCalls({ queue, tenant }: Clients): Set<string> {
  const named = (owner: string, object: object) =>
    methodsOf(object).map((name) => `${Reflect.get(SUBCLASSES, owner) ?? owner}.${name}`);
  const exported = Object.entries({ ...echomq, ...outbox }).flatMap(([name, value]) => {
    if (typeof value !== "function") return [];
    return String(value).startsWith("class")
      ? [...named(name, value), ...named(name, value.prototype as object)]
      : [name];
  });
  return new Set([...exported, ...named("Lane", queue.lane("acme")), ...named("AcrossQueues", tenant)]);
}

it("every public call is in public-calls.ts", async () => {
  const calls = [...publicCalls(await openClients())];
  const listed = [
    ...Object.keys({ ...PAGED_READS, ...BULK_WRITES, ...ABORTABLE }),
    ...Object.values(WITHOUT_SIGNAL).flatMap((list) => list.trim().split(/\s+/)),
  ];
  const matches = (pattern: string, call: string) =>
    [call, call.replace(/^\w+\./, "*."), call.replace(/\.\w+$/, ".*")].includes(pattern);
  expect(calls.filter((call) => !listed.some((pattern) => matches(pattern, call)))).toEqual([]);
  expect(listed.filter((pattern) => !calls.some((call) => matches(pattern, call)))).toEqual([]);
});

describe.for(Object.entries(PAGED_READS))("%s", ([name, read]) => {
  /** Five of each kind of item. */
  async function filled(): Promise<Clients> {
    const clients = await openClients();
    const { world, queue, stream } = clients;
    if (name === "Queue.getEndings") world.worker(archived, () => {});
    for (const number of "12345") {
      await queue.add("job", number, { lane: `lane-${number}` });
      await queue.upsertJobScheduler(`s${number}`, { every: "1h" });
      await stream.append({ number });
      if (name !== "Queue.getEndings") continue;
      await world.queue(archived).add("job", {}, { jobId: "daily" });
      await world.advance("2s");
    }
    return clients;
  }

  it("yields the items of all pages, and still gives one page to await", async () => {
    const clients = await filled();
    const itemsOf = (page: unknown) => (Array.isArray(page) ? page : Object.values(page as object).find(Array.isArray));
    const all = itemsOf(await read(clients, {}));
    expect(all).toHaveLength(5);
    expect(itemsOf(await read(clients, { size: 2 }))).toHaveLength(2);
    for (const size of [1, 2, 5])
      expect(await Array.fromAsync(read(clients, { size }))).toEqual(
        name === "Queue.getEndings" ? all?.toReversed() : all,
      );
  });

  it("stops at an abort, even within a page", async () => {
    const clients = await filled();
    const controller = new AbortController();
    const items = read(clients, { signal: controller.signal })[Symbol.asyncIterator]();
    await items.next();
    controller.abort(reason);
    await expect(items.next()).rejects.toBe(reason);
    await expect(read(clients, { signal: controller.signal })).rejects.toBe(reason);
  });
});

describe.for(Object.entries(BULK_WRITES))("%s", ([name, write]) => {
  const isAsync = name !== "Outbox.addBulk";
  const stored = async ({ connection, database }: Clients) => [
    (await dumpQueue(connection, "q")).length,
    database.prepare("SELECT id FROM echomq_outbox").all().length,
  ];

  it("takes a set, an iterator and a stream", async () => {
    const wraps: Wrap[] = [(items) => new Set(items), (items) => items.values()];
    if (isAsync) wraps.push((items) => Readable.from(items));
    for (const wrap of wraps) expect(await write(await openClients(), wrap)).toBe(3);
  });

  it("refuses a string, and an iterator that a call has used up", async () => {
    const refusal = { code: "invalid_option" };
    await expect(write(await openClients(), () => "abc" as never)).rejects.toMatchObject(refusal);
    let iterator: Iterable<never> | undefined;
    const once: Wrap = (items) => (iterator ??= items.values() as Iterable<never>);
    await write(await openClients(), once);
    await expect(write(await openClients(), once)).rejects.toMatchObject(refusal);
  });

  it("stores nothing if it is aborted, or the iterable throws or never ends", async () => {
    const failing: Wrap = function* (items) {
      yield* items;
      throw reason;
    };
    const endless: Wrap = function* (items) {
      for (;;) yield* items;
    };
    const calls = [
      (clients: Clients) =>
        expect(write(clients, (items) => items, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason),
      (clients: Clients) => expect(write(clients, failing)).rejects.toBe(reason),
      (clients: Clients) => expect(write(clients, endless)).rejects.toThrow(/takes at most \d+/),
    ];
    for (const call of calls) {
      const clients = await openClients();
      const before = await stored(clients);
      await call(clients);
      expect(await stored(clients)).toEqual(before);
    }
  });

  if (!isAsync) return;
  it("stops waiting for a stalled stream at an abort", async () => {
    const clients = await openClients();
    const before = await stored(clients);
    const controller = new AbortController();
    const stalled: Wrap = async function* (items) {
      yield* items;
      controller.abort(reason);
      await new Promise(() => {});
    };
    await expect(write(clients, stalled, { signal: controller.signal })).rejects.toBe(reason);
    expect(await stored(clients)).toEqual(before);
  });
});

describe.for(Object.entries(ABORTABLE))("%s", ([name, call]) => {
  async function withOrder(): Promise<Clients> {
    const clients = await openClients();
    await clients.queue.add("job", {}, { jobId: "order", lane: "acme" });
    return clients;
  }

  it("changes nothing with an aborted signal, and refuses a controller", async () => {
    const clients = await withOrder();
    const before = await dumpQueue(clients.connection, "q");
    await expect(call(clients, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
    await expect(call(clients, { signal: new AbortController() as never })).rejects.toThrow("an AbortSignal");
    expect(await dumpQueue(clients.connection, "q")).toEqual(before);
  });

  if (/\.(addAndWait|result|ask)$/.test(name)) {
    it("ends its wait at an abort, and leaves the job", async () => {
      const clients = await withOrder();
      const controller = new AbortController();
      const waiting = call(clients, { signal: controller.signal });
      await clients.world.clock.advance("1s");
      const timerCount = clients.world.clock.timerCount;
      controller.abort(reason);
      await expect(waiting).rejects.toBe(reason);
      expect(clients.world.clock.timerCount).toBeLessThan(timerCount);
      expect(await clients.queue.count()).toBe(name === "Queue.addAndWait" ? 2 : 1);
      expect(getEventListeners(controller.signal, "abort")).toEqual([]);
    });
  } else {
    it("ends without an abort, and leaves no listener", async () => {
      const clients = await withOrder();
      const { signal } = new AbortController();
      await Promise.all([call(clients, { signal }), clients.world.clock.advance("2s")]);
      expect(getEventListeners(signal, "abort")).toEqual([]);
    });
  }
});
