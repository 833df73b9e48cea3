/** A search lists each job once, wherever it is and however it moves. */

import { describe, expect, it, vi } from "vitest";
import { withMember } from "../../../../src/core/engine/engine-view.ts";
import { Queue } from "../../../../src/index.ts";
import { PLACES, readsFixture } from "./reads-fixture.ts";

const ENDS = ["first", "last"] as const;

describe.each(PLACES)("among jobs that are %ss", (place) => {
  it("each condition finds its jobs, in both directions", async () => {
    const { world, queue, run, archive, ids } = readsFixture();
    const tagged = await run("run", { tags: ["user:7"], jobId: "one" }, "needle");
    const since = world.clock.now();
    const laned = await run("bad", { lane: "acme", tags: ["user:77"] });
    const until = world.clock.now() - 1;
    await queue.upsertJobScheduler("nightly ü", { every: "1h" }, { name: "run" });
    await world.advance("150m");
    if (place === "row") await archive();
    const occurrences = await ids({ scheduler: "nightly ü" });
    expect(occurrences.length).toBeGreaterThanOrEqual(2);
    const cases = [
      [{}, [tagged, laned, ...occurrences]],
      [{ tag: "user:7" }, [tagged]],
      [{ lane: "acme" }, [laned]],
      [{ name: "bad" }, [laned]],
      [{ id: "one" }, [tagged]],
      [{ id: laned }, [laned]],
      [{ id: laned, state: "completed" }, []],
      [{ since, until }, [laned]],
      [{ state: "dead" }, [laned]],
      [{ state: "completed" }, [tagged, ...occurrences]],
      [{ error: "NO CARRIER" }, [laned]],
      [{ payload: "needle" }, [tagged]],
      [{ scheduler: "nightly" }, []],
    ] as const;
    for (const [filter, expected] of cases) {
      expect(await ids(filter, { limit: 1 }), JSON.stringify(filter)).toEqual(expected);
      expect(await ids(filter, { from: "last" }), JSON.stringify(filter)).toEqual(expected.toReversed());
    }
  });

  it("a page by time spends no budget on the jobs outside its range", async () => {
    const { world, queue, run, archive } = readsFixture();
    for (let n = 0; n < 6; n++) await run("run");
    const since = world.clock.now();
    const id = await run("run");
    const until = world.clock.now() - 1;
    for (let n = 0; n < 6; n++) await run("run");
    if (place === "row") await archive();
    for (const from of ENDS) {
      const { jobs } = await queue.searchJobs({ state: "completed", since, until }, { from, budget: 5 });
      expect(jobs, from).toMatchObject([{ id }]);
    }
  });

  it("finds every match if they are too large for one read", { tags: "slow" }, async () => {
    const { run, archive, ids } = readsFixture();
    const large: string[] = [];
    for (let n = 0; n < 4; n++) {
      large.push(await run("run", { lane: "large" }, "x".repeat(500_000)));
      await run("run");
    }
    if (place === "row") await archive();
    expect(await ids({ lane: "large" })).toEqual(large);
    expect(await ids({ lane: "large" }, { from: "last" })).toEqual(large.toReversed());
  });

  it("a job is listed as it last ended, and a removed one not at all", async () => {
    const { world, queue, run, archive, search, carrier } = readsFixture();
    const id = await run("order");
    await queue.remove(await run("run", { delay: "1h" }));
    await archive();
    carrier.isDown = false;
    await queue.retry(id);
    await world.drain();
    if (place === "row") await archive();
    for (const from of ENDS) expect(await search({}, { from })).toMatchObject([{ id, state: "completed" }]);
    expect(await search({ state: "dead" })).toEqual([]);
  });
});

it("says where each job is, and searches one place", async () => {
  const { run, search, queue, cutOff, archive } = readsFixture();
  const [gone, retained, live] = [
    await run("run"),
    await run("run", { removeOnComplete: false }),
    await run("run", { delay: "1h" }),
  ];
  const places = async (source?: "memory" | "history") =>
    (await search({}, { source })).map(({ id, isFromHistory }) => ({ id, isFromHistory }));
  expect(await places()).toEqual([{ id: live }, { id: gone, isFromHistory: true }, { id: retained }]);
  expect(await places("memory")).toEqual([{ id: live }, { id: retained }]);
  expect(await places("history")).toEqual([{ id: gone, isFromHistory: true }, { id: retained }]);
  await archive();
  const client = cutOff();
  expect((await client.searchJobs({}, { source: "memory" })).jobs).toHaveLength(2);
  expect((await client.searchJobs({ state: ["pending", "scheduled", "active"] })).jobs).toHaveLength(1);
  expect((await client.searchJobs({ retrying: true })).jobs).toEqual([]);
  await expect(client.searchJobs({})).rejects.toMatchObject({ code: "history_unavailable" });
  for (const options of [{ source: "disk" }, { cursor: "recorded.1..x" }, { cursor: "dead{}" }])
    await expect(queue.searchJobs({}, options as never)).rejects.toMatchObject({ code: "invalid_option" });
});

it.each(ENDS)("misses no snapshot that is archived while a search from the %s job looks at it", async (from) => {
  const { world, shop, run, archive } = readsFixture();
  const id = await run("run", { tags: ["t"] });
  let moves = 0;
  const command: typeof world.connection.command = async (parts, node) => {
    if (String(parts[1]).includes(":past:job:") && moves++ === 0) await archive();
    return await world.connection.command(parts, node);
  };
  await using queue = new Queue(shop, { connection: withMember(world.connection, "command", command) });
  expect((await queue.searchJobs({ tag: "t" }, { from, source: "history" })).jobs).toMatchObject([{ id }]);
  expect(moves).toBeGreaterThan(0);
});

it("reads a page of past jobs with as many commands as one past job", async () => {
  const { world, shop, run, archive } = readsFixture();
  await run("run", { tags: ["one"] });
  for (let n = 0; n < 10; n++) await run("run", { tags: ["ten"] });
  await archive();
  await run("run");
  const command = vi.fn(world.connection.command.bind(world.connection));
  await using queue = new Queue(shop, { connection: withMember(world.connection, "command", command) });
  const commandsFor = async (tag: string, count: number) => {
    command.mockClear();
    expect((await queue.searchJobs({ tag }, { source: "history" })).jobs).toHaveLength(count);
    return command.mock.calls.length;
  };
  expect(await commandsFor("ten", 10)).toBe(await commandsFor("one", 1));
});

it.each([0, 10])("lists a job at its last ending, whose snapshot waits behind %i others", async (others) => {
  const { world, queue, carrier, run, archive, search } = readsFixture();
  const [retried, later] = [await run("bad", { tags: ["t"] }), await run("run", { tags: ["t"] })];
  await archive();
  for (let n = 0; n < others; n++) await run("run");
  for (const isDown of [true, false]) {
    carrier.isDown = isDown;
    await queue.retry(retried);
    await world.drain();
  }
  expect(await search({ tag: "t" })).toMatchObject([{ id: later }, { id: retried, state: "completed" }]);
});

it("finds a retained job that history does not have", async () => {
  const { queue, run, ids, archive } = readsFixture();
  const [erased, other] = [
    await run("run", { removeOnComplete: false }),
    await run("run", { removeOnComplete: false }),
  ];
  await archive();
  await queue.eraseHistory({ id: erased });
  expect(await ids({}, { limit: 1 })).toEqual([other, erased]);
  expect(await ids({}, { source: "history" })).toEqual([other]);
});

it("a scheduler's jobs are found and changed in memory too", async () => {
  const { world, memory, worker, run } = readsFixture();
  await run("run", { delay: "1h" });
  await worker.pause();
  await memory.upsertJobScheduler("nightly", { every: "1d" }, { name: "run" });
  await memory.runJobScheduler("nightly");
  await world.clock.settle();
  expect((await memory.searchJobs({ scheduler: "nightly" })).jobs).toMatchObject([{ schedulerId: "nightly" }]);
  expect([await memory.cancelJobs({ scheduler: "other" }), await memory.cancelJobs({ scheduler: "nightly" })]).toEqual([
    0, 1,
  ]);
  expect(await memory.count()).toBe(1);
});

describe.each(ENDS)("between the pages of a search from the %s job", (from) => {
  const MOVES = ["end", "are archived", "are trimmed", "are retried", "are retried and end again"] as const;

  it.each(MOVES)("no job is missed or listed twice if jobs %s", { tags: "slow" }, async (move) => {
    for (const filter of [{}, { tag: "t" }]) {
      for (let after = 1; after < 8; after += 2) {
        const { world, queue, worker, run, archive, ids } = readsFixture();
        const all: string[] = [];
        const kinds = [{}, { removeOnFail: false }, {}, { delay: "1h" }];
        for (const opts of [...kinds, ...kinds]) {
          all.push(await run("bad", { tags: ["t"], ...opts }));
          if (all.length === 3) await archive();
        }
        const retryAll = async () => {
          await worker.pause();
          for (const id of all) await queue.retry(id);
        };
        const moves = {
          end: () => world.advance("2h"),
          "are archived": archive,
          "are trimmed": () => queue.removeJobs({ state: "dead" }),
          "are retried": retryAll,
          async "are retried and end again"() {
            await retryAll();
            worker.resume();
            await world.drain();
            await archive();
          },
        };
        const found = await ids(filter, { from, limit: 1 }, (page) => page === after && moves[move]());
        expect(found.toSorted(), `${JSON.stringify(filter)} after page ${after}`).toEqual(all);
      }
    }
  });
});

it("lists more retried jobs than a cursor can name once each", { tags: "slow" }, async () => {
  const { world, queue, worker, ids, run } = readsFixture({ removeOnFail: false, concurrency: 50 });
  await run("run");
  await queue.addBulk(Array.from({ length: 320 }, () => ({ name: "bad", data: {} })));
  await world.drain();
  await worker.pause();
  await queue.retryJobs({});
  const found = await ids({}, { limit: 110 });
  expect([found.length, new Set(found).size]).toEqual([321, 321]);
  expect((await queue.searchJobs({}, { limit: 315 })).cursor!.length).toBeLessThan(4096);
});

it("a page ends at its budget, which large jobs use up sooner", { tags: "slow" }, async () => {
  const { queue, run, archive } = readsFixture();
  for (let n = 0; n < 6; n++) await run("run", {}, "x".repeat(400_000));
  for (let n = 0; n < 40; n++) await run("bad");
  await archive();
  const large = await queue.searchJobs({ name: "run" }, { budget: 50 });
  expect(large).toMatchObject({ jobs: { length: 2 }, cursor: expect.any(String) });
  const none = await queue.searchJobs({ name: "bad", error: "other" }, { budget: 10 });
  expect(none).toEqual({ jobs: [], scanned: 10, cursor: expect.any(String) });
});
