/** Under a default limit, a full lane stays on a long ring until a claim finds it still full. */

import { describe, expect, it } from "vitest";
import type { Settlement } from "../../../src/features/command/turn-call.ts";
import { countedEngine } from "./counted-engine.ts";

const BASE = "emq:{q}:";

/** A queue whose lanes are ordered by default and have three jobs each. */
async function openQueue(laneCount: number) {
  const world = countedEngine();
  const { engine, jobs, rows } = world;
  await engine.command(["HSET", `${BASE}meta`, "tenancy", "1", "lane_ordered", "1"]);
  const lanes = Array.from({ length: laneCount }, (_, at) => `lane-${at}`);
  await jobs.admit(
    "q",
    rows(laneCount * 3).map((row, at) => ({ ...row, lane: lanes[at % laneCount] })),
  );
  const turn = async (want: number, done: readonly { id: string }[] = []) => {
    const settlements = done.map(({ id }): Settlement => ({ op: "c", id, token: 1 }));
    return (await jobs.turn("q", { worker: "w", leaseMs: 1000, want, settlements })).jobs;
  };
  const stored = (...names: string[]) => engine.command(["EXISTS", ...names.map((name) => BASE + name)]);
  return { ...world, lanes, turn, stored };
}

describe("a lane that a claim fills", () => {
  it("keeps its turn on a long ring without a stored limit or cursor", async () => {
    const { lanes, turn, stored } = await openQueue(20);
    const served: string[] = [];
    for (let held = await turn(2); served.length < 36; held = await turn(2, held)) {
      served.push(...held.map(({ lane }) => lane));
      expect(await stored("glimit", "ginherited", "cursor")).toBe(0);
    }
    expect(served).toEqual([...lanes, ...lanes].slice(0, 36));
  });

  it("starts no second job if its turn comes again, and returns when its job ends", async () => {
    const { engine, lanes, turn, stored } = await openQueue(20);
    const held = [];
    for (let calls = 0; calls < 30; calls++) held.push(...(await turn(1)));
    expect(held.map(({ lane }) => lane)).toEqual(lanes);
    expect([await stored("ring"), await engine.command(["HLEN", `${BASE}ginherited`])]).toEqual([0, 20]);
    expect((await turn(5, [held[0]])).map(({ lane }) => lane)).toEqual([lanes[0]]);
  });

  it("leaves a short ring at once", async () => {
    const { engine, turn } = await openQueue(4);
    await turn(2);
    expect(await engine.command(["LRANGE", `${BASE}ring`, "0", "-1"])).toEqual(["lane-2", "lane-3"]);
  });

  it("does not keep jobs without a lane waiting for more than a round", async () => {
    const { jobs, rows, turn } = await openQueue(20);
    let held = await turn(1, await turn(1));
    await jobs.admit("q", rows(1));
    const served: string[] = [];
    for (let calls = 0; calls <= 20; calls++) {
      held = await turn(1, held);
      served.push(held[0].lane);
    }
    expect(served).toContain("");
  });
});
