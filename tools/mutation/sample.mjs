/** A seeded random sample of mutants, in which every mutant has the same chance. */

import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** The sampled mutants, in the copy of the checkout. */
export const SAMPLE_FILE = "mutation-sample.json";

/** A mutant's place, in the syntax of `test:mutation`, and its code. */
export function keyOf({ fileName, location: { start, end }, replacement }) {
  return `${fileName}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column} ${replacement}`;
}

/**
 * Draws `size` mutants of the files at `paths` in `folder`, and rewrites those files so that each mutant can be
 * switched on. Stryker is installed in `prefix`.
 */
export async function plantSample(paths, { folder, prefix, size, seed, excludedMutations }) {
  const entry = join(prefix, "node_modules/@stryker-mutator/instrumenter/dist/src/instrumenter.js");
  const { Instrumenter } = await import(pathToFileURL(entry).href);
  const instrumenter = new Instrumenter({ debug() {}, info() {}, warn() {}, isDebugEnabled: () => false });
  const instrument = (files, ignorers) =>
    instrumenter.instrument(files, { plugins: null, excludedMutations, ignorers });
  const read = (name, mutate) => ({ name, mutate, content: readFileSync(join(folder, name), "utf8") });

  const ranked = [];
  for (const name of paths) {
    // Stryker lists an ignored mutant without rewriting the code for it, which is much quicker.
    const { mutants } = await instrument([read(name, true)], [{ shouldIgnore: () => "Only listed" }]);
    for (const mutant of mutants.filter(({ mutatorName }) => !excludedMutations.includes(mutatorName)))
      ranked.push({ mutant, rank: hashOf(`${seed} ${keyOf(mutant)}`) });
  }
  ranked.sort((one, other) => one.rank - other.rank);
  const drawn = ranked.slice(0, size).map(({ mutant }) => mutant);
  console.log(`Sampled ${drawn.length} of ${ranked.length} mutants in ${paths.length} files, with --seed=${seed}`);

  const ranges = new Map();
  for (const { fileName, location } of drawn) ranges.set(fileName, [...(ranges.get(fileName) ?? []), location]);
  const sources = [...ranges].map(([name, mutate]) => read(name, mutate));
  const { files, mutants } = await instrument(sources, []);
  for (const { name, content } of files) writeFileSync(join(folder, name), content);
  // A mutant's range can contain other mutants, which are never switched on.
  const planted = new Map(mutants.map((mutant) => [keyOf(mutant), mutant]));
  writeFileSync(join(folder, SAMPLE_FILE), JSON.stringify(drawn.map((mutant) => planted.get(keyOf(mutant)))));
}

/** Prints the score by folder, weakest first. */
export function printScore(results) {
  const folderOf = ({ fileName }) => fileName.split("/").slice(0, -1).slice(0, 3).join("/");
  const scoreOf = (folder) => {
    const mutants = results.filter((result) => folder === "all" || folderOf(result) === folder);
    const caught = mutants.filter(({ isCaught }) => isCaught).length;
    return { folder, mutants: mutants.length, caught, percent: Math.floor((100 * caught) / mutants.length) };
  };
  const rows = [...new Set(results.map(folderOf))].map(scoreOf);
  console.table([...rows.sort((one, other) => one.percent - other.percent), scoreOf("all")]);
}

function hashOf(text) {
  return createHash("sha256").update(text).digest().readUIntBE(0, 6);
}
