/** Transitions use names instead of positions, from `spec/`, a pattern or a layout (docs/internals/transitions.md). */

import { expect, it } from "vitest";
import { hits, readText, trackedFiles } from "./repository.ts";

/** The transitions, and the client code that takes their calls apart. */
const READERS = /^src\/(?:transition\/[^.]+|storage\/valkey\/call\/pending-call|.*\/job-book)\.ts$/;

/** A number as an index, a helper's offset, the bound of a slice, or a length other than 0. */
const BARE_POSITION = /\b(?:args|keys)(?:\[\d|, \d|\.slice\((?:\w+, )?[1-9]|\.length [<>=!]+ [1-9])/;

/** A number as an offset from the start of a group. */
const BARE_OFFSET = /\bargs\[[\w.]+(?:\[\w+\])? \+ \d+\]/;

/** A line that only gives an argument a name. */
const BINDING = /^\s*(?:const|let) \w+ = (?:s\.num\()?args\[[^\]]+\]\)?;$/;

function linesWhere(isWrong: (line: string) => boolean): string[] {
  return trackedFiles()
    .filter((path) => READERS.test(path))
    .flatMap((path) =>
      readText(path)
        .split("\n")
        .flatMap((line, at) => (isWrong(line) ? [`${path}:${at + 1}: ${line.trim()}`] : [])),
    );
}

it("no key or argument is read by a bare number, where positions.generated.ts has names", () => {
  expect(linesWhere((line) => BARE_POSITION.test(line))).toEqual([]);
});

it("an offset within a repeated group has a name from the spec, or its value is named at once", () => {
  expect(linesWhere((line) => BARE_OFFSET.test(line) && !BINDING.test(line))).toEqual([]);
});

const transitions = () => trackedFiles().filter((path) => /^src\/transition\/[^.]+\.ts$/.test(path));

it("a transition appends with push", () => {
  const appends = transitions().flatMap((path) => hits(path, readText(path), /([\w.]+)\[\1\.length\] = /g));
  expect(appends).toEqual([]);
});

it("no transition indexes a list with a hand-written constant", () => {
  const numbers = transitions().flatMap((path) => readText(path).match(/(?<=const )[A-Z_]+(?= = \d+;)/g) ?? []);
  const index = new RegExp(`[\\w\\])]\\[(?:${numbers.join("|")})\\]`);
  const reads = transitions().flatMap((path) => hits(path, readText(path), index));
  expect(reads, "destructure the list, or name its positions with a layout").toEqual([]);
});
