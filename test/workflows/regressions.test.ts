/** Programs in which the checker found a fault that needs latency between the worker and the server. */

import { expect, it } from "vitest";
import { memoryTarget } from "../guarantees/target.ts";
import { currentBuild } from "../upgrade/release.ts";
import { check } from "./checker.ts";
import type { Program } from "./program.ts";

const PROGRAMS: Record<string, Program> = {
  "a branch of Promise.race that logs wins both the first run and the replay": {
    seed: 911592,
    unitMs: 100,
    code: [
      {
        kind: "Promise.race",
        name: "race2",
        branches: [
          [{ kind: "wait", name: "wait3", for: ["a"] }],
          [
            { kind: "run", name: "run5" },
            { kind: "note", name: "note6" },
          ],
        ],
      },
      { kind: "sleep", name: "sleep8", ms: 1000 },
    ],
    rounds: [{ actions: [{ do: "send", messages: [{ name: "a" }] }] }],
    latencyMs: 2,
  },
};

it.for(Object.entries(PROGRAMS))("%s", async ([, program]) => {
  expect((await check(program, memoryTarget(currentBuild()))).violations).toEqual([]);
});
