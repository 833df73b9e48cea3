/** A loop over a paged read ends, repeats no item and skips no unchanged one, whatever its body does. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { CONTEXT } from "../../../src/features/queue/queue-context.ts";
import { defineQueue, EventStream, type JobOptions, type Queue, UnrecoverableError } from "../../../src/index.ts";
import { openWorld } from "../../support/worlds/test-world.ts";

const COUNT = 250;
const NAMES = Array.from({ length: COUNT }, (_, at) => `n${String(at).padStart(3, "0")}`);

/** Runs a loop, and returns the keys of its items. It fails instead of running for ever. */
async function visit<Item>(items: AsyncIterable<Item>, keyOf: (item: Item) => string, body: (key: string) => unknown) {
  const keys: string[] = [];
  for await (const item of items) {
    if (keys.push(keyOf(item)) > 4 * COUNT) throw new Error("The loop does not end");
    await body(keyOf(item));
  }
  return keys;
}

async function filled(optsOf: (name: string) => JobOptions, options = {}) {
  const world = openWorld();
  const queue = world.queue(defineQueue("q", { jobs: { job: {}, other: {} }, ...options })) as unknown as Queue;
  const jobs = await queue.addBulk(NAMES.map((name) => ({ name: "job", data: name, opts: optsOf(name) })));
  return { world, queue, ids: jobs.map(({ id }) => id) };
}

type State = "pending" | "scheduled" | "dead" | "active";
type Read = (queue: Queue, state: State, options?: { limit: number }) => AsyncIterable<string | { id: string }>;
const idOf = (job: string | { id: string }) => (typeof job === "string" ? job : job.id);

describe.for<[string, Read]>([
  ["searchJobs", (queue, state, options) => queue.searchJobs({ state }, options)],
  ["listJobs", (queue, state, options) => queue.listJobs(state, options)],
  ["listIds", (queue, state, options) => queue.listIds(state, options)],
])("a loop over %s", ([, read]) => {
  it.for([{}, { history: { age: "forever" } }])(
    "retries each job once, although it dies again: %j",
    async (options) => {
      const { world, queue, ids } = await filled(() => ({}), options);
      world.worker("q", () => Promise.reject(new UnrecoverableError("always")));
      await world.drain();
      const seen = await visit(read(queue, "dead"), idOf, async (id) => {
        await world.clock.advance(1);
        await queue.retry(id);
        await world.waitForState(id, "dead");
      });
      expect(seen.toSorted()).toEqual(ids);
    },
  );

  it.for([0, 1])("postpones each job once, and adds earlier ones, %i ms after the last add", async (ageMs) => {
    const { world, queue, ids } = await filled((name) => ({ delay: name === NAMES.at(-1) ? "9h" : "1h" }));
    await world.clock.advance(ageMs);
    const seen = await visit(read(queue, "scheduled"), idOf, async (id) => {
      await queue.changeDelay(id, "2h");
      await queue.add("job", "new", { delay: "3h" });
    });
    expect(seen.filter((id) => ids.includes(id))).toEqual(ids);
    expect(new Set(seen).size).toBe(seen.length);
  });

  it.for([false, true])("removes each job, and adds a later one; in lanes: %s", async (hasLanes) => {
    const { queue, ids } = await filled((lane) => (hasLanes ? { lane } : {}));
    const seen = await visit(read(queue, "pending", { limit: 30 }), idOf, async (id) => {
      await queue.remove(id);
      await queue.add("job", "new", hasLanes ? { lane: `z${id}` } : {});
    });
    expect(seen).toEqual(ids);
  });

  it("reaches active jobs whose leases are renewed meanwhile", async () => {
    const { world, queue, ids } = await filled(() => ({}));
    const { promise, resolve } = Promise.withResolvers<void>();
    world.worker("q", () => promise, { concurrency: COUNT });
    await world.clock.advance(1000);
    const seen = await visit(read(queue, "active"), idOf, () => world.clock.advance(500)).finally(resolve);
    expect(seen.toSorted()).toEqual(ids);
  });
});

it.for<[string, (at: number) => JobOptions, object, number]>([
  ["one set", () => ({}), {}, 20],
  ["new lanes", (at) => ({ lane: `l${String(at).padStart(6, "0")}` }), {}, 2],
  ["a tag", () => ({ tags: ["t"] }), { tag: "t" }, 20],
])("a search ends although a producer is faster: %s", async ([, optsOf, filter, length]) => {
  let added = 0;
  const { world, queue, ids } = await filled(() => optsOf(added++));
  await world.clock.advance(1);
  let isOver = false;
  const producing = (async () => {
    for (let left = 3000; left > 0; left--) {
      if (isOver) return true;
      await queue.addBulk(Array.from({ length }, () => ({ name: "other", data: 0, opts: optsOf(added++) })));
    }
    return false;
  })();
  const search = queue.searchJobs({ ...filter, state: "pending", name: "job" }, { budget: 25 });
  expect(await visit(search, idOf, () => {})).toEqual(ids);
  isOver = true;
  expect(await producing).toBe(true);
});

it.for<[string, (queue: Queue, lane: string) => Promise<unknown>]>([
  ["pauses", (queue, lane) => queue.lane(lane).pause()],
  ["empties", (queue, lane) => queue.removeJobs({ lane, state: "pending" })],
  ["adds to", (queue, lane) => queue.lane(`${lane}+`).pause()],
])("a loop that %s the lanes gets each once", async ([, body]) => {
  const { queue } = await filled((lane) => ({ lane }));
  const seen = await visit(
    queue.lanes(),
    ({ lane }) => lane,
    (lane) => body(queue, lane),
  );
  expect(seen.toSorted()).toEqual(NAMES);
});

it("a loop gets the lanes that stay, although another client empties those that its cursor names", async () => {
  const { queue, ids } = await filled((lane) => ({ lane }));
  const { lanes } = queue[CONTEXT];
  const ring = lanes.ring.bind(lanes);
  vi.spyOn(lanes, "ring").mockImplementation(async (name, most, after) => {
    if (after === NAMES[199]) await Promise.all(ids.slice(190, 200).map((id) => queue.remove(id)));
    return await ring(name, most, after);
  });
  const seen = await visit(
    queue.lanes(),
    ({ lane }) => lane,
    () => {},
  );
  expect(seen).toEqual(NAMES);
});

it.for<[string, (queue: Queue, id: string) => Promise<unknown>]>([
  ["moves", (queue, id) => queue.upsertJobScheduler(id, { every: "9 days" })],
  ["pauses", (queue, id) => queue.pauseJobScheduler(id)],
  ["removes", (queue, id) => queue.removeJobScheduler(id)],
  ["adds to", (queue, id) => queue.upsertJobScheduler(`z${id}`, { pattern: "0 6 * * *" })],
])("a loop that %s the schedulers gets each once", async ([, body]) => {
  const queue = openWorld().queue("q");
  for (const id of NAMES) await queue.upsertJobScheduler(id, { pattern: "0 6 * * *" });
  expect(await visit(queue.getJobSchedulers(), idOf, (id) => body(queue, id))).toEqual(NAMES);
});

it("a loop over endings does not get those that it causes", async () => {
  const world = openWorld();
  const queue = world.queue(defineQueue("q", { jobs: { job: {} }, history: { age: "forever" } }));
  world.worker("q", () => Promise.reject(new UnrecoverableError("always")));
  const { id } = await queue.add("job", 0);
  const dieAgain = () => queue.retry(id).then(() => world.drain());
  await world.drain();
  for (let left = 4; left > 0; left--) await dieAgain();
  const seen = await visit(queue.getEndings(id, { limit: 2 }), ({ sequence }) => String(sequence), dieAgain);
  expect([seen.length, new Set(seen).size]).toEqual([5, 5]);
});

it.for<[string, (stream: EventStream) => ReturnType<EventStream["read"]>]>([
  ["read", (stream) => stream.read({ count: 7 })],
  ["readSince", (stream) => stream.readSince(new Date("2024-06-01"), { count: 7 })],
  ["readWindow", (stream) => stream.readWindow(new Date("2024-06-01"), new Date("2060-01-01"), { count: 7 })],
])("a loop over %s does not get the records that it appends", async ([, read]) => {
  const stream = new EventStream("q", "s", { connection: openWorld().connection });
  onTestFinished(() => stream.close());
  await stream.appendBatch(NAMES.map((name) => ({ name })));
  const seen = await visit(
    read(stream),
    ({ fields }) => String(fields.name),
    (name) => stream.append({ name }),
  );
  expect(seen).toEqual(NAMES);
});
