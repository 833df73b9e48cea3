/** A kind of node or action without a weight would be missing from the random programs, and no rule would notice. */

import { expect, it } from "vitest";
import { readText } from "../../project/tidy/repository.ts";
import { ACTION_WEIGHTS, NODE_WEIGHTS } from "./generator.ts";

/** The kinds exist only as types, so they are read from the source. */
function declaredKinds(pattern: RegExp): Set<string> {
  const unions = readText("test/checkers/workflows/program.ts").match(pattern) ?? [];
  return new Set([...unions.join().matchAll(/"(.+?)"/g)].map(([, kind]) => kind!));
}

it("every kind of node has a weight, or is placed separately", () => {
  expect(new Set([...Object.keys(NODE_WEIGHTS), "rollback"])).toEqual(declaredKinds(/Named<[^>]+/g));
});

it("every kind of action has a weight, or is placed separately", () => {
  const kinds = [...Object.keys(ACTION_WEIGHTS), "replicate", "fail over", "stall", "freeze"];
  expect(new Set(kinds)).toEqual(declaredKinds(/readonly do:[^;}]+/g));
});
