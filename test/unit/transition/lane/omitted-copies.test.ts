/** A later release may take a lane off the ring at the default limit without storing a copy of that limit. */

import { describe, expect, it } from "vitest";
import type { Settlement } from "../../../../src/features/command/turn-call.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { tenantArguments } from "../../../../src/features/rate-limit/lane-defaults.ts";
import { countedEngine } from "../counted-engine.ts";
import { BASE } from "../raw-queue.ts";

/** Lanes `a` and `b`, or `laneCount` numbered ones, with four jobs each. Claims have filled them all. */
async function fullLanes(defaults: { ordered: true } | { concurrency: number } = { ordered: true }, laneCount = 0) {
  const world = countedEngine();
  const { engine, jobs } = world;
  const queue = new QueueCore("q", { engine, release: async () => {} });
  const command = (name: string, key: string, ...args: string[]) => engine.command([name, BASE + key, ...args]);
  const ring = async () => (await command("LRANGE", "ring", "0", "-1")) as string[];
  /** Leaves the keys as that release would. A lane that only a suspended job blocks keeps its copy. */
  const omitCopies = async () => {
    await command("HSET", "meta", "tenancy", "2");
    for (const lane of (await command("HKEYS", "ginherited")) as string[]) {
      if ((await command("HEXISTS", "gactive", lane)) === 1)
        for (const key of ["glimit", "ginherited"]) await command("HDEL", key, lane);
    }
  };
  const turn = async (want: number, ...settlements: Settlement[]) => {
    const claimed = (await jobs.turn("q", { worker: "w", leaseMs: 1000, want, settlements })).jobs;
    await omitCopies();
    return claimed;
  };
  const names = laneCount === 0 ? ["a", "b"] : Array.from({ length: laneCount }, (_, at) => `l${at}`);
  await queue.setLimits({ lanes: defaults });
  await queue.addBulk([1, 2, 3, 4].flatMap((data) => names.map((lane) => ({ name: "job", data, opts: { lane } }))));
  const running = await turn(100);
  while ((await ring()).length > 0) running.push(...(await turn(100)));
  expect(await command("EXISTS", "glimit")).toBe(0);
  const served = async (...settlements: Settlement[]) => (await turn(9, ...settlements)).map(({ lane }) => lane);
  return { ...world, queue, command, ring, turn, served, names, running, id: running[0].id };
}

type Scene = Awaited<ReturnType<typeof fullLanes>>;

const completed = ({ id }: { id: string }): Settlement => ({ op: "c", id, token: 1 });

describe("a full lane without a copy of its limit", () => {
  it.each<[string, (scene: Scene) => Promise<unknown>]>([
    ["completes", ({ turn, id }) => turn(0, completed({ id }))],
    ["completes by itself", ({ jobs, id }) => jobs.complete("q", id, 1)],
    ["is deferred", ({ turn, id }) => turn(0, { op: "d", id, token: 1, ms: 60_000 })],
    ["is requeued", ({ turn, id }) => turn(0, { op: "b", id, token: 1 })],
    ["fails", ({ turn, id }) => turn(0, { op: "f", id, token: 1, delayMs: 60_000, maxAttempts: 2, error: "e" })],
    ["dies", ({ turn, id }) => turn(0, { op: "k", id, token: 1, error: "e" })],
    ["is removed", ({ jobs, id }) => jobs.removeJob("q", id, "", { force: true })],
  ])("returns when its job %s", async (_, end) => {
    const scene = await fullLanes({ concurrency: 1 });
    await end(scene);
    expect(await scene.ring()).toEqual(["a"]);
    expect(await scene.served()).toEqual(["a"]);
  });

  it("returns when its job stalls", async () => {
    const { jobs, clock, served } = await fullLanes();
    await clock.advance(2000);
    await jobs.reap("q");
    expect(await served()).toEqual(["a", "b"]);
  });

  it("returns when a delayed job that blocks it is removed", async () => {
    const { jobs, turn, served, id } = await fullLanes();
    expect(await served({ op: "d", id, token: 1, ms: 60_000 })).toEqual([]);
    await jobs.removeJob("q", id);
    expect(await turn(9)).toMatchObject([{ lane: "a" }]);
  });

  it("stays off the ring while it is paused", async () => {
    const { queue, served, running } = await fullLanes();
    await queue.lane("a").pause();
    expect(await served(...running.map(completed))).toEqual(["b"]);
    await queue.lane("a").resume();
    expect(await served()).toEqual(["a"]);
  });

  it("starts its next job in the call that completes the last", async () => {
    const { served, running } = await fullLanes();
    expect(await served()).toEqual([]);
    expect(await served(...running.map(completed))).toEqual(["a", "b"]);
  });

  it.each(["together", "singly"])("keeps one place on the ring while more jobs complete %s", async (how) => {
    const { jobs, turn, ring, running } = await fullLanes({ concurrency: 3 });
    const [a, b] = ["a", "b"].map((name) => running.filter(({ lane }) => lane === name));
    for (const job of [a[0], b[0], a[1]])
      await (how === "together" ? turn(0, completed(job)) : jobs.complete("q", job.id, 1));
    expect(await ring()).toEqual(["a", "b"]);
  });

  it.each(["together", "singly"])("obeys a lower limit of its own while jobs complete %s", async (how) => {
    const { queue, jobs, turn, ring, running } = await fullLanes({ concurrency: 3 });
    await queue.lane("a").limit(1);
    const rings = [];
    for (const job of running.filter(({ lane }) => lane === "a")) {
      await (how === "together" ? turn(0, completed(job)) : jobs.complete("q", job.id, 1));
      rings.push(await ring());
    }
    expect(rings).toEqual([[], [], ["a"]]);
  });

  it.each(["together", "singly"])("returns below a limit that an add gave it when jobs complete %s", async (how) => {
    const { jobs, rows, turn, ring, id } = await fullLanes({ concurrency: 1 });
    await jobs.admit("q", [{ ...rows(1)[0], lane: "a", laneLimit: 3 }]);
    await (how === "together" ? turn(0, completed({ id })) : jobs.complete("q", id, 1));
    expect(await ring()).toEqual(["a"]);
  });

  it.each([2, false] as const)("returns at once when its own limit becomes %s", async (limit) => {
    const { queue, served } = await fullLanes({ concurrency: 1 });
    await queue.lane("a").limit(limit);
    expect(await served()).toEqual(limit === 2 ? ["a"] : ["a", "a", "a"]);
  });

  it("keeps its place when its limit is set again", async () => {
    const { queue, ring } = await fullLanes({ concurrency: 1 });
    for (const lane of ["a", "b", "a"]) await queue.lane(lane).limit(2);
    expect(await ring()).toEqual(["a", "b"]);
  });

  it.each([2, null])("returns at once when the default becomes %s", async (concurrency) => {
    const { queue, ring, names } = await fullLanes({ concurrency: 1 }, 250);
    await queue.setLimits({ lanes: { concurrency } });
    expect((await ring()).toSorted()).toEqual(names.toSorted());
  });

  it("returns when its job ends, even if a removal of the default was interrupted", async () => {
    const { engine, jobs, ring, id } = await fullLanes({ concurrency: 1 });
    await engine.act("GDEFAULTS", [`${BASE}meta`, BASE], tenantArguments({ lanes: { concurrency: null } })!);
    await jobs.complete("q", id, 1);
    expect(await ring()).toEqual(["a"]);
  });

  it("reports the default as its limit", async () => {
    const { lanes, queue } = await fullLanes({ concurrency: 2 });
    const expected = ["a", "b"].map((lane) => ({ lane, depth: 2, active: 2, limit: 2 }));
    expect(await lanes.counts("q", ["a", "b"])).toMatchObject(expected);
    const listed = [];
    for (let page = await queue.lanes(); ; page = await queue.lanes({ cursor: page.cursor })) {
      listed.push(...page.lanes);
      if (page.cursor === undefined) break;
    }
    expect(listed).toMatchObject(expected);
  });

  it("has its waiting jobs listed, and reported when they are overdue", async () => {
    const { queue, clock } = await fullLanes();
    expect(await queue.getJobs("pending")).toHaveLength(6);
    await clock.advance(600);
    expect((await queue.getProblems({ maxWait: 500 })).map(({ code }) => code)).toContain("long_wait");
  });

  it("is drained", async () => {
    const { engine } = await fullLanes();
    expect(await engine.act("DRAIN", [`${BASE}pending`, BASE], ["100", "1"])).toBe(6);
  });

  it("is no fault to the doctor if it is ordered", async () => {
    const { queue } = await fullLanes();
    expect((await queue.doctor()).findings).toEqual([]);
  });

  it("is no fault to the doctor, unless it is below the default limit", async () => {
    const { queue, command } = await fullLanes({ concurrency: 1 });
    expect((await queue.doctor()).findings).toEqual([]);
    await command("HSET", "meta", "lane_concurrency", "2");
    expect((await queue.doctor()).findings.map(({ code }) => code)).toEqual(["lane-ring", "lane-ring"]);
  });

  it.each([2, 1001])("is counted among %i lanes", async (laneCount) => {
    const { queue } = await fullLanes({ ordered: true }, laneCount);
    expect(await queue.getJobCounts("lanes")).toEqual({ lanes: 3 * laneCount });
  });
});

it("a queue without the mark never searches the ring when a job ends", async () => {
  const { engine, jobs, rows, take } = countedEngine();
  await engine.command(["HSET", `${BASE}meta`, "tenancy", "1", "lane_concurrency", "3"]);
  await jobs.admit(
    "q",
    rows(5).map((row) => ({ ...row, lane: "a" })),
  );
  const [first, second] = (await jobs.turn("q", { worker: "w", leaseMs: 1000, want: 2 })).jobs;
  await jobs.complete("q", first.id, 1);
  await jobs.turn("q", { worker: "w", leaseMs: 1000, want: 0, settlements: [completed(second)] });
  expect(take().map(({ command }) => command)).not.toContain("LPOS");
});

it.each([2, 12])("random changes leave every servable lane of %i on the ring once", async (laneCount) => {
  const { engine, queue, lanes, turn, ring, names, running } = await fullLanes({ concurrency: 2 }, laneCount);
  const pick = <Item>(items: readonly Item[]) => items[Math.floor(engine.ports.random() * items.length)];
  const claim = async () => {
    const claimed = await turn(pick([1, 5]));
    running.push(...claimed);
    for (const { lane } of claimed) {
      const counts = await lanes.counts("q", [lane]);
      expect(counts.filter((it) => it.active > (it.limit ?? Infinity))).toEqual([]);
    }
  };
  const end = (op: "c" | "b") => {
    const ended = running.splice(running.indexOf(pick(running)), pick([1, 3]));
    return turn(0, ...ended.map(({ id, token }) => ({ op, id, token })));
  };
  const steps: ((lane: string) => Promise<unknown>)[] = [
    claim,
    claim,
    claim,
    () => end("c"),
    () => end("b"),
    (lane) => queue.addBulk([1, 2, 3].map((data) => ({ name: "job", data, opts: { lane } }))),
    (lane) => (pick([0, 1, 2]) === 0 ? queue.lane(lane).pause() : queue.lane(lane).resume()),
    (lane) => queue.lane(lane).limit(pick([1, 3, null, null, null, false])),
    () => queue.setLimits({ lanes: { concurrency: pick([1, 1, 2, 3, null]) } }),
  ];
  for (let count = 0; count < 500; count++) {
    await pick(steps)(pick(names));
    const [counts, onRing] = [await lanes.counts("q", names), await ring()];
    const servable = counts.filter((it) => it.depth > 0 && !it.isPaused && it.active < (it.limit ?? Infinity));
    expect(servable.filter(({ lane }) => !onRing.includes(lane))).toEqual([]);
    expect(new Set(onRing).size).toBe(onRing.length);
  }
});
