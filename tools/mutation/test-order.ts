/** Chooses and orders tests, so that a run that lacks the time for all of them has tried the most promising. */

import { basename } from "node:path";
import type { TimedTest } from "./batches.ts";
import type { Mutant } from "./sample.ts";

export interface CoveringTest extends TimedTest {
  /** The IDs of the mutants whose code it runs. */
  readonly reaches: readonly string[];
}

/** The time that each batch needs for loading its file. */
export const BATCH_MS = 50;

/**
 * These tests compare the embedded engine with Lua, which is generated and so has no mutants. They would notice every
 * mutant of a transition, but not a real fault, which both engines would have.
 */
const DIFFERENTIAL = "test/checkers/differential/";

/**
 * Returns the test files that are near the mutants, best first. Those that have changed or have a mutated file's name
 * lead. Each mutant then shares one vote among the files of its nearest group, and a smaller one in the next.
 *
 * @param groupsOf returns the groups of test files for a source file, nearest first. The last has all test files.
 */
export function nearFiles(
  mutants: readonly Mutant[],
  changedFiles: readonly string[],
  groupsOf: (path: string) => string[][],
): string[] {
  const votes = new Map<string, number>();
  const vote = (files: readonly string[], weight: number) => {
    for (const file of files) votes.set(file, (votes.get(file) ?? 0) + weight);
  };
  const nameOf = (path: string) => basename(path).split(".")[0];
  for (const [source, { length: count }] of Map.groupBy(mutants, ({ fileName }) => fileName)) {
    const [nearest = [], next = [], all = []] = groupsOf(source);
    const isLeading = (file: string) => changedFiles.includes(file) || nameOf(file) === nameOf(source);
    vote(all.filter(isLeading), 2 * mutants.length);
    vote(nearest, count / nearest.length);
    vote(next, count / next.length / 10);
  }
  return [...votes].sort(([, one], [, other]) => other - one).map(([file]) => file);
}

/**
 * Returns the tests that can catch a mutant, quickest first. A test counts as quicker for each word that its path
 * shares with the mutant's, and if its file has changed. Paths are from the root.
 *
 * A static mutant runs while its module loads, so it can also affect tests that never reach it. Those come last.
 */
export function testsFor(
  mutant: Mutant,
  tests: readonly CoveringTest[],
  { isStatic, changedFiles }: { readonly isStatic: boolean; readonly changedFiles: readonly string[] },
): CoveringTest[] {
  const isTransition = mutant.fileName.startsWith("src/transition/");
  const words = [...new Set(mutant.fileName.split(/\W/).slice(1, -1))];
  const changed = new Set(changedFiles);
  const rankOf = ({ fileName, timeSpentMs }: TimedTest) => {
    const nearness = words.filter((word) => fileName.includes(word)).length + (changed.has(fileName) ? 2 : 0);
    return (timeSpentMs + BATCH_MS) / 4 ** nearness;
  };
  return tests
    .filter(({ reaches }) => isStatic || reaches.includes(mutant.id))
    .filter(({ fileName }) => !(isTransition && fileName.startsWith(DIFFERENTIAL)))
    .map((test) => ({ test, rank: rankOf(test), isFar: !test.reaches.includes(mutant.id) }))
    .sort((one, other) => Number(one.isFar) - Number(other.isFar) || one.rank - other.rank)
    .map(({ test }) => test);
}
