/** Each claim-time feature acts on every claim command, including prefetch. */

import { describe, expect, it } from "vitest";
import type { Verb } from "../../../src/protocol/verbs.generated.ts";
import { CLAIM_FEATURES } from "../../../src/transition/logic/claim/feature-list.ts";
import { countedEngine } from "./counted-engine.ts";
import { BASE, commandsOf, FEATURE_SAMPLES, SAMPLES, type Sample } from "./feature-samples.ts";

const keysOf = (...names: string[]) => names.map((name) => BASE + name);
const PUT_KEYS = keysOf("", "pending");
const TURN_KEYS = keysOf("pending", "active", "schedule", "wake", "");
const CLAIM_KEYS = keysOf("pending", "active", "");
const LANE_KEYS = keysOf("ring", "active", "");

/** A queue of three jobs, on which `setup` has run. The jobs are in a lane if `letters` is `g`. */
async function openQueue(setup: Sample["setup"] = [], letters = "", ...values: string[]) {
  const world = countedEngine();
  const { engine } = world;
  const ids = world.rows(3).map(({ id }) => id);
  const isInLane = letters === "g";
  const rows = ids.flatMap((id, at) =>
    isInLane ? [id, "p", "sms", "lane", "{}", `alias-${at}`] : [id, "p", "sms", "{}", `alias-${at}`, ...values],
  );
  await engine.act("ADMIT", PUT_KEYS, [isInLane ? "ngoj" : `noj${letters}`, "3", ...rows]);
  for (const command of commandsOf(setup, ids)) await engine.command(command);
  await world.clock.advance(10);
  const turn = async (...args: string[]) => (await engine.act("TURN", TURN_KEYS, ["w", "1000", ...args])) as string[][];
  return { ...world, ids, turn };
}

type World = Awaited<ReturnType<typeof openQueue>>;
type Place = "pending" | "lane";

const placesOf = ({ only }: Sample): Place[] => (only === undefined ? ["pending", "lane"] : [only]);
const openSample = ({ setup }: Sample, place: Place) => openQueue(setup, place === "lane" ? "g" : "");
const leases = ({ engine }: World) => engine.command(["ZCARD", `${BASE}active`]);
const signals = ({ engine }: World) => engine.command(["LLEN", `${BASE}wake`]);

/** Each command asks for three jobs. One that claims a single job is sent three times. */
const COMMANDS: { command: Verb; keys: string[]; args: string; calls?: number; only?: Place }[] = [
  { command: "TURN", keys: TURN_KEYS, args: "w 1000 3" },
  { command: "TAKE", keys: PUT_KEYS, args: "w 1000 3" },
  { command: "CYCLE", keys: PUT_KEYS, args: "1 w 1000 0 1000 0 take a take b take c" },
  { command: "CLAIM", keys: CLAIM_KEYS, args: "1000", calls: 3, only: "pending" },
  { command: "BCLAIM", keys: CLAIM_KEYS, args: "1000 3", only: "pending" },
  { command: "GCLAIM", keys: LANE_KEYS, args: "1000", calls: 3, only: "lane" },
  { command: "GWCLAIM", keys: LANE_KEYS, args: "1000", calls: 3, only: "lane" },
  { command: "GBCLAIM", keys: LANE_KEYS, args: "1000 3", only: "lane" },
];

describe("feature-samples.ts", () => {
  it("has samples for exactly the listed features", () => {
    expect(Object.keys(FEATURE_SAMPLES)).toEqual(CLAIM_FEATURES.map(({ name }) => name));
  });

  it.each(CLAIM_FEATURES)("uses all that the entry $name declares", async (feature) => {
    const { meta = {}, keys = [], jobFields = {}, hooks = {} } = feature;
    const samples = FEATURE_SAMPLES[feature.name] ?? [];
    const used: unknown[] = [];
    for (const sample of samples) {
      const { engine, ids, turn } = await openSample(sample, placesOf(sample)[0]);
      const note = async () => {
        for (const key of ["meta", `job:${ids[0]}`]) used.push(await engine.command(["HGETALL", BASE + key]));
        for (const { name } of keys) if ((await engine.command(["EXISTS", BASE + name])) === 1) used.push(name);
      };
      await note();
      await turn("1");
      await note();
    }
    const declared = [...Object.values(meta), ...keys.map(({ name }) => name), ...Object.values(jobFields)];
    expect(samples, "add a sample to feature-samples.ts").not.toEqual([]);
    expect(declared.filter((name) => !used.flat().includes(name))).toEqual([]);
    if ((hooks.allowJobs ?? hooks.holdJob ?? hooks.chargeJob) !== undefined)
      expect(
        samples.some(({ claimed }) => claimed < 3),
        "a sample holds a job back",
      ).toBe(true);
    if (hooks.isBlocked !== undefined)
      expect(
        samples.some(({ blocksQueue }) => blocksQueue),
        "a sample blocks the queue",
      ).toBe(true);
  });
});

const CASES = SAMPLES.flatMap((sample) => placesOf(sample).map((place) => ({ ...sample, place })));

describe.each(CASES)("a queue with $name, and jobs in $place", ({ place, ...sample }) => {
  const commands = COMMANDS.filter(({ only = place }) => only === place);

  it.each(commands)(
    `lets $command claim ${sample.claimed} of three jobs`,
    async ({ command, keys, args, calls = 1 }) => {
      const world = await openSample(sample, place);
      for (let left = calls; left > 0; left--) await world.engine.act(command, keys, args.split(" "));
      expect(await leases(world)).toBe(sample.claimed);
    },
  );

  it("leaves no wake-up signal once nothing can be claimed, so that workers do not spin", async () => {
    const world = await openSample(sample, place);
    // A claim that finds a job blocked may signal once more.
    for (let round = 0; round < 3; round++) {
      await world.engine.command(["DEL", `${BASE}wake`]);
      await world.turn("3");
    }
    expect(await signals(world)).toBe(0);
  });

  const isPrefetched = sample.isPrefetched === true && place === "pending";
  it(isPrefetched ? "is prefetched" : "is not prefetched", async () => {
    const world = await openSample(sample, place);
    await world.turn("0", "p", "1", "3", "0");
    expect(await leases(world)).toBe(isPrefetched ? 3 : 0);
  });

  // A limit that is far from reached must not let a worker prefetch beside another feature.
  const onRequest = isPrefetched ? 3 : place === "pending" ? (sample.prefetchedOnRequest ?? 0) : 0;
  it.each([{ limit: [] }, { limit: [["HSET", "meta", "concurrency", "100"]] }])(
    `lets a worker that sends an i run prefetch ${onRequest} jobs, with $limit`,
    async ({ limit }) => {
      const world = await openSample({ ...sample, setup: [...limit, ...sample.setup] }, place);
      await world.turn("0", "p", "1", "3", "0", "i", "1", "5");
      expect(await leases(world)).toBe(onRequest);
    },
  );
});

it.each(SAMPLES.filter(({ blocksQueue }) => blocksQueue))(
  "an add wakes no worker while $name blocks the queue",
  async (sample) => {
    const world = await openSample(sample, "pending");
    await world.turn("3");
    await world.engine.command(["DEL", `${BASE}wake`]);
    // One job takes the shortcut, and two take the general path.
    for (const count of [1, 2]) await world.jobs.admit("q", world.rows(count));
    expect(await signals(world)).toBe(0);
  },
);

describe("a job's TTL", () => {
  it("keeps running when the job is routed to the lane of its name", async () => {
    const { turn, clock, jobs } = await openQueue([["HSET", "rate", "n", "1", "m@sms", "0"]], "x", "100");
    await turn("3");
    await clock.advance(200);
    expect((await turn("3"))[3]).toEqual([]);
    expect(await jobs.getCounts("q", ["dead"])).toEqual({ dead: 3 });
  });

  it("is restored for a job that is returned before its handler starts", async () => {
    const { turn, clock, jobs, ids } = await openQueue([], "x", "100");
    const [id, deadline, leftMs] = (await turn("1", "q", "1", "0", "0"))[6];
    expect([id, leftMs]).toEqual([ids[0], 90]);
    await turn("0", "x", "1", String(id), "1", String(deadline), "b", "1", String(id), "1");
    await clock.advance(200);
    await turn("3");
    expect(await jobs.getCounts("q", ["dead"])).toEqual({ dead: 3 });
  });
});

it.each([[], ["burst", "0"], ["burst", "1"]].map((burst) => ({ burst })))(
  "resumes a rate-limited queue after the clock moves backwards: $burst",
  async ({ burst }) => {
    const { turn, clock, jobs } = await openQueue([["HSET", "meta", "max", "1", "duration", "1000", ...burst]]);
    await turn("1");
    clock.shift(-3_600_000);
    await jobs.sweep("q", { keep: { count: 10, ms: 0 } });
    await turn("1");
    await clock.advance(2500);
    expect((await turn("1"))[3]).toHaveLength(8);
  },
);

it("does not read a large payload that it cannot return", async () => {
  const { jobs, rows, take } = countedEngine();
  for (const row of rows(3)) await jobs.admit("q", [{ ...row, payload: "x".repeat(900_000) }]);
  take();
  expect((await jobs.turn("q", { worker: "w", leaseMs: 1000, want: 3 })).jobs).toHaveLength(1);
  expect(take().filter(({ parts }) => parts.includes("payload"))).toHaveLength(1);
});
