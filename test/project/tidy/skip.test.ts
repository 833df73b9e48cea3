/** A skipped test says why. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "./repository.ts";

it("every conditional skip puts its reason in the title", () => {
  const count = (path: string, pattern: RegExp) => readText(path).match(pattern)?.length ?? 0;
  const tests = trackedFiles().filter((path) => path.endsWith(".test.ts"));
  expect(tests.filter((path) => count(path, /\.(?:skip|run)If\(/g) > count(path, /withReason\(/g))).toEqual([]);
});
