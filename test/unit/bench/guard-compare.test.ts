/** The guard reports increases that timing noise cannot explain. */

import { describe, expect, it } from "vitest";
import { compare, countReliably, guardTable, isWithinBaseline } from "../../../bench/guard/compare.ts";

const baseline = { "add lua: commands a job": 1, "add lua: bytes to the server a job": 100, "add: server time": 0.5 };

describe("compare", () => {
  it.each([
    ["add lua: commands a job", 1.09, "as before"],
    ["add lua: commands a job", 1.11, "grown"],
    ["add lua: commands a job", 0.5, "less"],
    ["add lua: bytes to the server a job", 104, "as before"],
    ["add lua: bytes to the server a job", 106, "grown"],
    ["add: server time", 0.66, "as before"],
    ["add: server time", 0.7, "grown"],
    ["process lua: commands a job", 3, "new"],
  ])("%s of %d is %s", (name, value, verdict) => {
    expect(compare(baseline, { [name]: value })).toMatchObject([{ name, value, verdict }]);
  });
});

describe("the cost check", () => {
  const saved = {
    "plain single lua: instructions a job": 1000,
    "plain backlog lua: commands a job": 4,
    "plain add native: commands a job": 0.02,
    "network-children: round trips": 22,
  };

  it.each([
    ["plain single lua: instructions a job", 1049, true],
    ["plain single lua: instructions a job", 1051, false],
    ["plain single lua: instructions a job", 500, true],
    ["plain backlog lua: commands a job", 4.19, true],
    ["plain backlog lua: commands a job", 4.21, false],
    ["plain add native: commands a job", 0.025, true],
    ["plain add native: commands a job", 0.035, false],
    ["network-children: round trips", 22, true],
    ["network-children: round trips", 23, false],
    ["unsaved single lua: commands a job", 1, false],
  ])("with %s of %d, passes: %s", (name, value, passes) => {
    expect(isWithinBaseline(compare(saved, { ...saved, [name]: value }))).toBe(passes);
  });

  it.each([
    ["one count that is clearly within its limit", [1030], 1030],
    ["the median if the first count is too high by chance", [1052, 1030, 1035], 1035],
    ["the median if the first count passes only by chance", [1045, 1056, 1053], 1053],
    ["the median if one later count passes", [1060, 1049, 1055], 1055],
  ])("takes %s", async (_, counts, taken) => {
    const name = "plain single lua: instructions a job";
    const left = [...counts];
    const doubts: string[] = [];
    const count = () => Promise.resolve({ [name]: left.shift()! });
    expect(await countReliably(saved, count, (figures) => doubts.push(...figures))).toEqual({ [name]: taken });
    expect(left).toEqual([]);
    expect(doubts).toEqual(counts.length > 1 ? [`${name} (${counts[0]})`] : []);
  });

  it("fails if nothing was measured", () => {
    expect(isWithinBaseline([])).toBe(false);
  });
});

describe("guardTable", () => {
  it("shows the old and new values, the change, and the number of regressions", () => {
    const text = guardTable(compare(baseline, { "add lua: commands a job": 2, "add: server time": 0.5 }), [
      "no native",
    ]);
    expect(text).toContain("no native\n");
    expect(text).toMatch(/commands a job +1\.000 +2\.000 +\+100 % +grown/);
    expect(text).toMatch(/server time +0\.5000 +0\.5000 +\+0 % +as before/);
    expect(text).toContain("1 of 2 figures have grown");
  });
});
