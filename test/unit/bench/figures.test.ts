import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { pages } from "../../../bench/publish/figures.ts";
import { lossesTo, summary, verdictOf } from "../../../bench/publish/summary.ts";

it("the README and the benchmark page show the saved results", () => {
  expect(pages()).toHaveLength(2);
  for (const { url, text } of pages()) expect(readFileSync(url, "utf8")).toBe(text);
});

it("the README's table comes from one release and one machine", () => {
  expect(summary().runs).toHaveLength(1);
});

it("the README's table is short, and has no empty cell", () => {
  const rows = summary().table.match(/^\|.*/gm)!.slice(2);
  expect(rows).toHaveLength(8);
  expect(rows.filter((row) => /\| +\|/.test(row))).toEqual([]);
});

it("the README shows each row with extras below the same work on equal terms", () => {
  const titles = summary().table.match(/(?<=^\| )[^|]+(?= \|)/gm)!;
  expect(titles.filter((_, at) => titles[at + 1]?.includes("extras on EchoMQ's side only"))).toEqual([
    "Server CPU per job in a backlog",
    "Server CPU per job with 200 ms handlers and 20 slots",
  ]);
});

it("the README names only losses beyond the noise", () => {
  const leads = { "is smaller": 0.5, "is a little faster": 0.9, "is cheaper": 2, "starts sooner": 0.7 };
  expect(lossesTo("A peer", leads)).toBe("A peer is smaller and starts sooner.");
  expect(lossesTo("A peer", { "is faster": 1, "is smaller": undefined })).toBe("");
});

it.each([
  [2.56, "2.6× better"],
  [0.5, "**2.0× worse**"],
  [0.97, "the same"],
  [undefined, ""],
])("a lead of %s reads as %j", (lead, verdict) => {
  expect(verdictOf(lead)).toBe(verdict);
});
