/** The cost of transitions, counted in commands and arguments so that machine load cannot affect it. */

import { describe, expect, it } from "vitest";
import type { Settlement } from "../../../src/features/command/turn-call.ts";
import { type Call, countedEngine } from "./counted-engine.ts";

const TURN = { worker: "w", leaseMs: 60_000, want: 128 };

/** The most arguments of one command in a bulk transition. */
const ARGUMENTS_MAX = 802;

const names = (calls: readonly Call[]): string[] => calls.map(({ command }) => command);
const widest = (calls: readonly Call[]): number => Math.max(0, ...calls.map(({ parts }) => parts.length));

describe("a single-job command on a queue without settings", () => {
  it("claims it with nine commands, the last of which looks for yielding jobs", async () => {
    const { jobs, rows, take } = countedEngine();
    await jobs.admit("q", rows(3));
    const nine = ["EXISTS", "ZCARD", "ZRANGE", "HMGET", "ZREMRANGEBYRANK", "HDEL", "HSET", "ZADD", "ZCOUNT"];
    take();
    await jobs.claim("q", 1000);
    expect(names(take())).toEqual(nine);
    await jobs.claimBatch("q", 1, 1000);
    expect(names(take())).toEqual(nine);
  });

  it("claims a lane job with one check for features and one for lane settings", async () => {
    const { jobs, lanes, rows, take } = countedEngine();
    await jobs.admit(
      "q",
      rows(3).map((row) => ({ ...row, lane: "a" })),
    );
    take();
    await lanes.claim("q", 1000);
    expect(names(take()).filter((command) => command === "EXISTS")).toEqual(["EXISTS", "EXISTS"]);
  });

  it("completes it with nine commands, the first of which reads its keepResult option", async () => {
    const { jobs, rows, take } = countedEngine();
    const batch = rows(2);
    await jobs.admit("q", batch);
    await jobs.claimBatch("q", 2, 1000);
    // The first of a minute looks at the minutes that are kept.
    await jobs.complete("q", batch[0]?.id ?? "", 1);
    take();
    expect(await jobs.complete("q", batch[1]?.id ?? "", 1)).toBe("ok");
    const reads = ["HGET", "HMGET", "EXISTS", "ZCARD"];
    // The second `HGET` asks whether the queue has lasting history.
    expect(names(take())).toEqual([...reads, "ZREM", "HGET", "DEL", "HINCRBY", "HINCRBY"]);
  });
});

describe("a TURN on a queue without settings", () => {
  it("costs two commands per claimed job, eight per seven completed ones, and a fixed overhead", async () => {
    const { jobs, rows, take } = countedEngine();
    const counts: number[][] = [];
    // The first of a minute looks at the minutes that are kept.
    for (const size of [1, 10, 100]) {
      const batch = rows(size);
      await jobs.admit("q", batch);
      take();
      await jobs.turn("q", { ...TURN, want: size });
      const claimed = take().length;
      const settlements: Settlement[] = batch.map(({ id }) => ({ op: "c", id, token: 1 }));
      await jobs.turn("q", { ...TURN, want: size, settlements });
      counts.push([claimed - 2 * size, take().length - size - Math.ceil(size / 7)]);
    }
    expect(counts[2]).toEqual(counts[1]);
    expect(Math.max(...counts.flat())).toBeLessThanOrEqual(12);
  });
});

describe("ordinary traffic", () => {
  const KEYS = ["pending", "active", "schedule", "wake", ""].map((key) => `emq:{q}:${key}`);

  it.each([
    { workload: "single jobs", keep: 0, listens: false, backlog: 0, size: 1, most: 24 },
    { workload: "single jobs, kept and watched", keep: 2, listens: true, backlog: 0, size: 1, most: 39 },
    { workload: "a backlog, kept and watched", keep: 2, listens: true, backlog: 9, size: 1, most: 35 },
    { workload: "batches, kept", keep: 2, listens: false, backlog: 100, size: 100, most: 8.3 },
  ])("costs at most $most commands per job with its add: $workload", async ({ keep, listens, backlog, size, most }) => {
    const { engine, jobs, rows, take } = countedEngine();
    const add = (count: number) =>
      jobs.admit(
        "q",
        rows(count).map((row) => ({ ...row, name: "mail", opts: "{}" })),
      );
    let held: string[] = [];
    const turn = async (want: number) => {
      const done = held.length === 0 ? [] : ["r", String(held.length), ...held.flatMap((id) => [id, "1", "{}"])];
      const terms = ["t", "1", String(keep), "0", "9", "0", "0"];
      const reply = await engine.act("TURN", KEYS, ["w", "1000", String(want), ...terms, ...done, "p", "1", "0", "2"]);
      held = (reply as string[][])[3]?.filter((_, at) => at % 8 === 0) ?? [];
    };
    if (listens) await engine.command(["SET", "emq:{q}:listeners", "0"]);
    if (backlog > 0) await add(backlog);
    for (let round = 0; round < 5; round++) {
      take();
      await add(size);
      await turn(backlog > 0 ? size : 10);
      expect(held).toHaveLength(size);
      if (backlog === 0) await turn(10);
    }
    expect(take().length / size).toBeLessThanOrEqual(most);
    expect(await engine.command(["ZCARD", "emq:{q}:completed"])).toBe(keep);
  });

  it.each([3, 30])(
    "completes a job and claims the next in a fixed number of commands: %i ordered lanes",
    async (count) => {
      const { engine, jobs, rows, take } = countedEngine();
      const lanes = Array.from({ length: count }, (_, at) => `lane-${at}`);
      await engine.command(["HSET", "emq:{q}:glimit", ...lanes.flatMap((lane) => [lane, "1"])]);
      await jobs.admit(
        "q",
        rows(count * 3).map((row, at) => ({ ...row, lane: lanes[at % count] })),
      );
      const served: string[] = [];
      let done: string[] = [];
      for (let round = 0; round < 5; round++) {
        take();
        const reply = await engine.act("TURN", KEYS, ["w", "1000", "1", ...done, "p", "1", "0", "2"]);
        const job: string[] = (reply as string[][])[3];
        served.push(job[5]);
        done = ["c", "1", job[0], "1"];
      }
      expect(served).toEqual([0, 1, 2, 3, 4].map((at) => lanes[at % count]));
      expect(take().length).toBeLessThanOrEqual(38);
    },
  );

  it("looks once for lane settings and `pending` where lanes are ordered by default", async () => {
    const { engine, jobs, rows, take } = countedEngine();
    await engine.command(["HSET", "emq:{q}:meta", "lane_ordered", "1", "tenancy", "1"]);
    await jobs.admit(
      "q",
      rows(10).map((row, at) => ({ ...row, lane: `lane-${at}` })),
    );
    let done: string[] = [];
    for (let round = 0; round < 3; round++) {
      take();
      const reply = await engine.act("TURN", KEYS, ["w", "1000", "1", ...done, "h", "1", "0", "2"]);
      done = ["n", "1", "0", "c", "1", (reply as string[][])[3][0], "1"];
    }
    const sent = names(take());
    const count = (name: string) => sent.filter((command) => command === name).length;
    // The third `EXISTS` is for the wake-up signal.
    expect(["EXISTS", "ZRANGE", "HMGET", "HLEN"].map(count)).toEqual([3, 1, 3, 0]);
  });
});

describe("a bulk add of five jobs each to 100 lanes in turn", () => {
  const lanes = Array.from({ length: 100 }, (_, at) => `lane-${at}`);
  const orderedOneByOne = [
    ["SADD", "emq:{q}:gordered", ...lanes],
    ["HSET", "emq:{q}:glimit", ...lanes.flatMap((lane) => [lane, "1"])],
  ];

  it.each<[string, number, string[][]]>([
    ["without settings", 1.5, []],
    ["with a default limit", 1.5, [["HSET", "emq:{q}:meta", "lane_concurrency", "2", "tenancy", "1"]]],
    ["ordered by default", 3.5, [["HSET", "emq:{q}:meta", "lane_ordered", "1", "tenancy", "1"]]],
    ["ordered one by one", 4.5, orderedOneByOne],
  ])("%s costs at most %d commands per job", async (_, most, settings) => {
    const { engine, jobs, rows, take } = countedEngine();
    for (const command of settings) await engine.command(command);
    const batch = rows(500).map((row, at) => ({ ...row, lane: lanes[at % 100] }));
    await jobs.admit("q", batch);
    expect(take().length / 500).toBeLessThanOrEqual(most);
    expect(await engine.command(["LRANGE", "emq:{q}:ring", "0", "-1"])).toEqual(lanes);
    const ofFirstLane = batch.filter(({ lane }) => lane === "lane-0").map(({ id }) => id);
    expect(await engine.command(["ZRANGE", "emq:{q}:g:lane-0:pending", "0", "-1"])).toEqual(ofFirstLane);
  });
});

describe("a TURN that claims", () => {
  it("reads counters only for jobs that were claimed before, and increments each token", async () => {
    const { engine, jobs, rows, take } = countedEngine();
    const batch = rows(6);
    await jobs.admit("q", batch);
    const attempts = [0, 3, 3, 0, 7, 0];
    for (const [at, { id }] of batch.entries()) {
      if (attempts[at] === 0) continue;
      const counters = ["stalled", "1", "deferred", String(at)];
      await engine.command(["HSET", `emq:{q}:job:${id}`, "attempts", String(attempts[at]), ...counters]);
    }
    take();
    const claimed = await jobs.turn("q", TURN);
    const reads = take().filter(({ command }) => command === "HMGET");
    expect(reads.map(({ parts }) => parts.length)).toEqual([7, 7, 3, 7, 3, 7, 7, 3, 7]);
    expect(claimed.jobs.map(({ token, stalled, deferred }) => [token, stalled, deferred])).toEqual([
      [1, 0, 0],
      [4, 1, 1],
      [4, 1, 2],
      [1, 0, 0],
      [8, 1, 4],
      [1, 0, 0],
    ]);
  });
});

describe("a TURN that completes", () => {
  it.each([1, 6, 7, 8, 13, 14, 15, 21])(
    "leaves no key of %i jobs, of which the last has all side keys",
    async (size) => {
      const { engine, jobs, rows } = countedEngine();
      const batch = rows(size);
      await jobs.admit("q", batch);
      await jobs.turn("q", TURN);
      const row = (at: number) => `emq:{q}:job:${batch[at]?.id}`;
      const sides = ["logs", "lock", "dependencies", "processed", "failed", "unsuccessful", "children", "parents"];
      for (const side of sides) await engine.command(["RPUSH", `${row(size - 1)}:${side}`, "x"]);
      await engine.command(["RPUSH", `${row(0)}:logs`, "x"]);
      const settlements: Settlement[] = batch.map(({ id }) => ({ op: "c", id, token: 1 }));
      expect((await jobs.turn("q", { ...TURN, want: 0, settlements })).exceptions.size).toBe(0);
      const keys = batch.flatMap((_, at) => [row(at), ...sides.map((side) => `${row(at)}:${side}`)]);
      expect(await engine.command(["EXISTS", ...keys])).toBe(0);
    },
  );
});

describe("jobs that block others", () => {
  it("expire a hundred per command among 10,000, until ten live ones run", { tags: "slow" }, async () => {
    const { jobs, rows, take, clock } = countedEngine();
    for (let page = 0; page < 10; page++) {
      await jobs.admit(
        "q",
        rows(1000).map((row) => ({ ...row, expireInMs: 1 })),
      );
    }
    const living = rows(10);
    await jobs.admit("q", living);
    await clock.advance(10);
    const claimed: string[] = [];
    let acts = 0;
    while (claimed.length < living.length && acts < 200) {
      take();
      claimed.push(...(await jobs.turn("q", { ...TURN, want: 10 })).jobs.map(({ id }) => id));
      acts += 1;
      const calls = take();
      // Thirteen for each of a hundred that end, and what a turn costs anyway.
      expect(calls.length).toBeLessThanOrEqual(1400);
      expect(widest(calls)).toBeLessThanOrEqual(ARGUMENTS_MAX);
    }
    expect(claimed).toEqual(living.map(({ id }) => id));
    expect(acts).toBe(101);
    expect(await jobs.getCounts("q", ["pending", "dead"])).toEqual({ pending: 0, dead: 10_000 });
  });
});
