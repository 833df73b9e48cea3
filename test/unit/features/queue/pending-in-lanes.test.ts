/** Counts, lists and removals of pending jobs do not overlook those in lanes. */

import { describe, expect, it } from "vitest";
import { Limiter, type PageOptions, type Queue } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

/** Adds jobs to each lane, where the empty name is none. Returns their IDs by lane. */
async function fill(queue: Queue, sizes: Readonly<Record<string, number>>): Promise<string[][]> {
  const ids: string[][] = [];
  for (const [lane, length] of Object.entries(sizes)) {
    const added = await queue.addBulk(
      Array.from({ length }, () => ({ name: "x", data: {}, opts: lane ? { lane } : {} })),
    );
    ids.push(added.map(({ id }) => id));
  }
  return ids;
}

async function allPages(queue: Queue, options: PageOptions): Promise<(readonly string[])[]> {
  const pages: (readonly string[])[] = [];
  let cursor: string | undefined;
  do {
    const page = await queue.listIds("pending", { ...options, cursor });
    pages.push(page.ids);
    cursor = page.cursor;
  } while (cursor !== undefined);
  return pages;
}

describe("counts", () => {
  it("have every pending job once", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    await fill(queue, { "": 1, a: 2, b: 1 });
    const counts = await queue.getJobCounts();
    expect(Object.values(counts).reduce((sum, count) => sum + count)).toBe(4);
    expect(counts.pending).toBe(4);
    expect(await queue.getJobCounts("pending", "active")).toEqual({ pending: 4, active: 0 });
    expect(await queue.getJobCounts("pending", "lanes")).toEqual({ pending: 1, lanes: 3 });
    expect(await queue.count()).toBe(4);
  });

  it("cannot be summed with a count of lanes that was not asked for", async () => {
    await using world = createTestWorld();
    const counts = await world.queue("mail").getJobCounts();
    expect(() => (counts as Record<string, number>)["lanes"]).toThrow("pending includes lanes");
  });
});

describe("lists", () => {
  const SIZES = { "": 3, a: 1, "b c:%": 10, d: 25, é: 2 };

  it.each([1, 4, 10, 11, 41, 100])("page through every lane, %i jobs at a time, from either end", async (limit) => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const ids = await fill(queue, SIZES);
    await queue.lane("d").pause();
    await queue.lane("empty").limit(1);
    const pages = await allPages(queue, { limit });
    expect(pages.flat()).toEqual(ids.flat());
    expect(pages.slice(0, -1).filter(({ length }) => length !== limit)).toEqual([]);
    expect((await allPages(queue, { limit, from: "last" })).flat()).toEqual(ids.flatMap((some) => some.toReversed()));
  });

  it("go on after the lane of their cursor has emptied", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const [, rest] = await fill(queue, { a: 3, b: 2 });
    const { cursor } = await queue.listIds("pending", { limit: 2 });
    await queue.lane("a").drain();
    expect((await queue.listJobs("pending", { cursor })).jobs.map(({ id }) => id)).toEqual(rest);
  });

  it("reach more lanes than the ring holds", { tags: "slow" }, async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const lanes = Array.from({ length: 1200 }, (_, at) => `t${1000 + at}`);
    const added = await queue.addBulk(lanes.map((lane) => ({ name: "x", data: {}, opts: { lane } })));
    expect((await allPages(queue, { limit: 250 })).flat()).toEqual(added.map(({ id }) => id));
    expect((await queue.getJobs("pending", 1150, 1249)).map(({ lane }) => lane)).toEqual(lanes.slice(1150));
    expect(await queue.getJobCounts("pending")).toEqual({ pending: 1200 });
  });

  it.each(["{a}", "{%}0:x", "{a}x", 7])("reject the cursor %j", async (cursor) => {
    await using world = createTestWorld();
    const listing = world.queue("mail").listIds("pending", { cursor: cursor as string });
    await expect(listing).rejects.toMatchObject({ code: "invalid_option" });
  });

  it("count offsets across lanes and on into the next state", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    const ids = (await fill(queue, { "": 2, a: 1, b: 3 })).flat();
    ids.push((await queue.add("x", {}, { delay: "1h" })).id);
    for (let start = 0; start <= ids.length; start++) {
      const jobs = await queue.getJobs(["pending", "scheduled"], start, start + 2, true);
      expect(jobs.map(({ id }) => id)).toEqual(ids.slice(start, start + 3));
    }
  });
});

describe.each<[string, (queue: Queue, options?: { lanes: boolean }) => Promise<number>]>([
  ["drain", (queue, options) => queue.drain(options)],
  ["clean", (queue, options) => queue.clean({ state: "pending", ...options })],
])("%s", (_, remove) => {
  it("removes nothing while a lane has jobs, until it is told what to do with them", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    await fill(queue, { "": 1, a: 2 });
    await queue.lane("a").pause();
    await expect(remove(queue)).rejects.toMatchObject({ code: "lane_conflict" });
    expect(await queue.count()).toBe(3);
    expect([await remove(queue, { lanes: false }), await remove(queue, { lanes: true })]).toEqual([1, 2]);
    expect(await remove(queue)).toBe(0);
  });

  it("does not ask about the lanes that EchoMQ has chosen", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    await queue.add("x", {}, { deduplication: { id: "sync", policy: "singleton" } });
    await fill(queue, { "@x": 1, "": 1 });
    expect(await remove(queue)).toBe(3);
  });

  it("asks about a tenant's job behind the singletons in its lane", async () => {
    await using world = createTestWorld();
    const queue = world.queue("mail");
    for (let at = 0; at < 12; at++) await queue.add("x", {}, { deduplication: { id: "acme", policy: "singleton" } });
    await fill(queue, { acme: 1 });
    await expect(remove(queue)).rejects.toMatchObject({ code: "lane_conflict" });
  });
});

it("drain asks about a lane whose jobs wait for a limiter", async () => {
  await using world = createTestWorld();
  const queue = world.queue("mail");
  const limiter = new Limiter("provider", { connection: world.connection, rate: { max: 1, duration: "1h" } });
  world.worker("mail", (_job, context) => limiter.run(context, () => {}));
  await fill(queue, { a: 3 });
  await world.advance("1m");
  await expect(queue.drain()).rejects.toMatchObject({ code: "lane_conflict" });
  expect(await queue.drain({ lanes: true })).toBe(2);
  await limiter.close();
});

it.each([{ state: "dead" }, { state: "pending", lane: "a" }] as const)(
  "clean takes no lanes beside %j",
  async (rest) => {
    await using world = createTestWorld();
    await expect(world.queue("mail").clean({ ...rest, lanes: false })).rejects.toMatchObject({
      code: "invalid_option",
    });
  },
);
