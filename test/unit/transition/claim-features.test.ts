/** Each claim-time feature acts on every claim command, including prefetch and the shortcut of `CYCLE`. */

import { describe, expect, it } from "vitest";
import { dumpQueue } from "../../../src/integrations/testing/dump.ts";
import { countedEngine } from "./counted-engine.ts";

const BASE = "emq:{q}:";
const PUT_KEYS = [BASE, `${BASE}pending`];
const TURN_KEYS = ["pending", "active", "schedule", "wake", ""].map((key) => BASE + key);
const CLAIM_KEYS = ["pending", "active", ""].map((key) => BASE + key);
const FAR = "9000000000000";

/** A queue of three jobs, on which `setup` has run. */
async function openQueue(setup: string[][] = [], letters = "", ...values: string[]) {
  const world = countedEngine();
  const { engine } = world;
  const ids = world.rows(3).map(({ id }) => id);
  const rows = ids.flatMap((id, at) => [id, "p", "sms", "{}", `alias-${at}`, ...values]);
  await engine.act("ADMIT", PUT_KEYS, [`noj${letters}`, "3", ...rows]);
  for (const [command, key, ...rest] of setup) await engine.command([command, BASE + key, ...rest]);
  await world.clock.advance(10);
  const turn = async (...args: string[]) => (await engine.act("TURN", TURN_KEYS, ["w", "1000", ...args])) as string[][];
  const cycle = (rateMax: string) =>
    engine.act("CYCLE", PUT_KEYS, ["1", "w", "1000", rateMax, "1000", "0", "take", "a", "take", "b", "take", "c"]);
  return { ...world, ids, turn, cycle };
}

type World = Awaited<ReturnType<typeof openQueue>>;

const FEATURES: { name: string; open: () => Promise<World>; claimed: number }[] = [
  { name: "no feature", open: () => openQueue(), claimed: 3 },
  { name: "a pause", open: () => openQueue([["HSET", "meta", "paused", "1"]]), claimed: 0 },
  { name: "a concurrency limit", open: () => openQueue([["HSET", "meta", "concurrency", "2"]]), claimed: 2 },
  { name: "a rate limit", open: () => openQueue([["HSET", "meta", "max", "2", "duration", "900"]]), claimed: 2 },
  { name: "a cost", open: () => openQueue([["HSET", "meta", "max", "3", "duration", "900"]], "c", "2"), claimed: 1 },
  { name: "a cooldown", open: () => openQueue([["ZADD", "rest", FAR, ""]]), claimed: 0 },
  { name: "a name limit", open: () => openQueue([["HSET", "rate", "n", "1", "m@sms", "0"]]), claimed: 0 },
  { name: "expiry", open: () => openQueue([], "x", "1"), claimed: 0 },
  { name: "FIFO order", open: () => openQueue([["HSET", "meta", "order", "fifo"]]), claimed: 3 },
  { name: "a listener", open: () => openQueue([["SET", "listeners", FAR]]), claimed: 3 },
];

const COMMANDS: Record<string, (world: World) => Promise<unknown>> = {
  TURN: ({ turn }) => turn("3"),
  BCLAIM: ({ engine }) => engine.act("BCLAIM", CLAIM_KEYS, ["1000", "3"]),
  CYCLE: ({ cycle }) => cycle("0"),
};

const leases = ({ engine }: World) => engine.command(["ZCARD", `${BASE}active`]);

describe.each(FEATURES)("a queue with $name", ({ name, open, claimed }) => {
  it.each(Object.keys(COMMANDS))(`lets %s claim ${claimed} of three jobs`, async (command) => {
    const world = await open();
    await COMMANDS[command](world);
    expect(await leases(world)).toBe(claimed);
  });

  it("leaves no wake-up signal once nothing can be claimed, so that workers do not spin", async () => {
    const { turn, engine } = await open();
    // A claim that finds a job blocked may signal once more.
    for (let round = 0; round < 3; round++) {
      await engine.command(["DEL", `${BASE}wake`]);
      await turn("3");
    }
    expect(await engine.command(["LLEN", `${BASE}wake`])).toBe(0);
  });

  it("is prefetched only without features", async () => {
    const world = await open();
    await world.turn("0", "p", "1", "3", "0");
    expect(await leases(world)).toBe(name === "no feature" ? 3 : 0);
  });

  it("gives the same result with and without the shortcut of CYCLE", async () => {
    // A saved token of another job forces the general path and changes nothing else.
    const [fast, general] = [await open(), await open()];
    await general.engine.command(["ZADD", `${BASE}tokens`, "1", "other"]);
    expect(await fast.cycle("0")).toEqual(await general.cycle("0"));
    await general.engine.command(["DEL", `${BASE}tokens`]);
    expect(await dumpQueue(fast.engine, "q")).toEqual(await dumpQueue(general.engine, "q"));
  });
});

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
