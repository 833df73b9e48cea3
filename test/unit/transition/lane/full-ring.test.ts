/** A claim on a full ring updates the index and the overflow once, however many lanes it serves. */

import { expect, it, onTestFinished } from "vitest";
import { countedEngine } from "../counted-engine.ts";
import { BASE } from "../feature-samples.ts";

const LANES = 1040;
const TURN_KEYS = ["pending", "active", "schedule", "wake", ""].map((suffix) => BASE + suffix);

it("serves the first lanes of a full ring with 13 commands each, and keeps the index exact", async () => {
  const { engine, jobs, lanes, rows, take } = countedEngine();
  onTestFinished(() => engine.close());
  const add = (names: string[]) =>
    jobs.admit(
      "q",
      rows(names.length).map((row, at) => ({ ...row, lane: names[at] })),
    );
  const names = Array.from({ length: LANES }, (_, at) => `l${at}`);
  for (const part of [names.slice(0, 1000), names.slice(1000)]) await add(part);
  // Of the lanes that get a turn, only `l0` becomes empty.
  await add(names.slice(1, 12));
  await add(["l1"]);
  for (let calls = 0; calls < 30; calls++) await engine.act("GINDEX", [`${BASE}ring`, BASE], []);
  const commandsOf = async (want: number) => {
    take();
    await engine.act("TURN", TURN_KEYS, ["w", "30000", String(want), "w", "1", "1000", "100", '["default"]']);
    return take().length;
  };
  const [few, many] = [await commandsOf(3), await commandsOf(9)];
  expect((many - few) / 6).toBeLessThanOrEqual(13);
  const depthOf = (lane: string) => engine.command(["ZSCORE", `${BASE}gindex:depths`, lane]);
  expect(await Promise.all(["l0", "l1", "l11", "{total}"].map(depthOf))).toEqual([null, "2", "1", String(LANES)]);
  expect(await engine.command(["ZSCORE", `${BASE}gindex:names`, "l0"])).toBeNull();
  expect(await lanes.ring("q", 12, `l${LANES - 1}`)).toEqual({ size: LANES - 1, lanes: names.slice(1, 13) });
});

it("returns the lanes of undone claims from the overflow to the head of the ring, unless they are paused", async () => {
  const { engine, jobs, lanes, rows } = countedEngine();
  onTestFinished(() => engine.close());
  const added = rows(LANES + 3).map((row, at) => ({ ...row, lane: `l${at % LANES}` }));
  for (const part of [added.slice(0, 1000), added.slice(1000)]) await jobs.admit("q", part);
  const turn = (...runs: string[]) => engine.act("TURN", TURN_KEYS, ["w", "30000", "0", ...runs]);
  await turn("p", "1", "4", "0", "y", "1", "5");
  await engine.command(["SADD", `${BASE}paused`, "l1"]);
  await turn("u", "4", ...added.slice(0, 4).flatMap(({ id }) => [id, "1"]));
  expect(await engine.command(["LRANGE", `${BASE}ring`, "0", "3"])).toEqual(["l0", "l2", "l3", "l4"]);
  expect((await lanes.ring("q", 1)).size).toBe(LANES);
});
