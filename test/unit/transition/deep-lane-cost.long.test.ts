/** The cost of a claim beside a very deep lane, counted in commands and arguments. Filling the lane takes seconds. */

import { expect, it } from "vitest";
import { countedEngine } from "./counted-engine.ts";

const TURN = { worker: "w", leaseMs: 60_000 };

async function costBeside(depth: number) {
  const { jobs, lanes, rows, take } = countedEngine();
  await lanes.limit("q", "full", 1);
  for (let at = 0; at < depth; at += 1000) {
    await jobs.admit(
      "q",
      rows(Math.min(1000, depth)).map((row) => ({ ...row, lane: "full" })),
    );
  }
  await jobs.turn("q", { ...TURN, want: 1 });
  await jobs.admit("q", rows(10));
  take();
  const { jobs: claimed } = await jobs.turn("q", { ...TURN, want: 10 });
  expect(claimed.map(({ lane }) => lane)).toEqual(Array.from({ length: 10 }, () => ""));
  const calls = take();
  return { names: calls.map(({ command }) => command), widest: Math.max(...calls.map(({ parts }) => parts.length)) };
}

it("100,000 jobs that wait in a lane at its limit cost other jobs nothing", async () => {
  expect(await costBeside(100_000)).toEqual(await costBeside(2));
});
