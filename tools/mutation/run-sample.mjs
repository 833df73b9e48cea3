/**
 * Tries the mutants that `plantSample` put in this copy of the checkout, and prints each result and the score.
 *
 * It first runs every test once, to learn which mutants it reaches. All results are saved as they come, so running this
 * file again continues an interrupted run.
 */

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { batchesOf, hasPassed, ResidentVitest } from "./resident-vitest.mjs";
import { keyOf, printScore, SAMPLE_FILE } from "./sample.mjs";

/** A mutant has survived once it has passed tests that take this long without it. */
const MUTANT_MS = 20_000;

/** What each batch adds to that, for loading its file. */
const BATCH_MS = 50;

/** The limit for a whole test file without a mutant. It only catches hangs. */
const FILE_MS = 90_000;

/** Maps the items in order. It saves each result as a line of `path`, and skips the items that have one. */
async function mapSaved(path, items, compute) {
  const lines = existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  const results = lines.map((line) => JSON.parse(line));
  for (const item of items.slice(results.length)) {
    results.push(await compute(item));
    appendFileSync(path, `${JSON.stringify(results.at(-1))}\n`);
  }
  return results;
}

/** Returns a file's passing tests with the mutants that each reaches, and the mutants reached outside any test. */
async function coverageOf(file) {
  const outcome = await vitest.run({ file, timeoutMs: FILE_MS });
  const { tests, failure, coverage } = outcome;
  if (!hasPassed(outcome))
    console.log(`Fails without a mutant: ${relative(".", file)}: ${failure?.message ?? "hangs"}`);
  return {
    tests: tests
      .filter(({ id }) => id !== failure?.testId)
      .map((test) => Object.assign(test, { reaches: Object.keys(coverage?.perTest[test.id] ?? {}) })),
    staticIds: Object.keys(coverage?.static ?? {}),
  };
}

/** Orders tests by their time. Each word that a test's path shares with the mutant's makes it count as quicker. */
function nearestFirst(tests, mutant) {
  const words = [...new Set(mutant.fileName.split(/\W/).slice(1, -1))];
  const rankOf = ({ fileName, timeSpentMs }) => {
    const path = fileName.slice(process.cwd().length);
    return (timeSpentMs + BATCH_MS) / 4 ** words.filter((word) => path.includes(word)).length;
  };
  return tests.toSorted((one, other) => rankOf(one) - rankOf(other));
}

/**
 * A busy machine or an earlier mutant's leftovers can fail a test too. A failure or timeout therefore counts only if
 * the tests then pass without the mutant, under the same time limit, and fail with it again.
 */
async function isConfirmed(batch, { id, isStatic }) {
  if (isStatic || !hasPassed(await vitest.run(batch))) {
    await vitest.endWorker();
    if (!hasPassed(await vitest.run(batch))) return false;
  }
  if (isStatic) await vitest.endWorker();
  return !hasPassed(await vitest.run({ ...batch, mutant: id }));
}

async function tryMutant(mutant, tests) {
  // A static mutant runs while its module loads, so it can affect tests that never reach it.
  const covering = tests.filter(({ reaches }) => reaches.includes(mutant.id));
  const candidates = covering.length === 0 && mutant.isStatic ? tests : covering;
  const times = new Map(candidates.map(({ id, timeSpentMs }) => [id, timeSpentMs]));
  let spentMs = 0;
  for (const batch of batchesOf(nearestFirst(candidates, mutant))) {
    if (spentMs > MUTANT_MS) return { isCaught: false, detail: "tests left at the time limit" };
    spentMs += batch.testIds.reduce((sum, id) => sum + times.get(id), BATCH_MS);
    const outcome = await vitest.run({ ...batch, mutant: mutant.id });
    if (hasPassed(outcome)) continue;
    const { testId, message = "timeout" } = outcome.failure ?? {};
    if (await isConfirmed({ ...batch, testIds: testId === undefined ? batch.testIds : [testId] }, mutant))
      return { isCaught: true, detail: `${relative(".", batch.file)}: ${message.split("\n")[0]}` };
    await vitest.endWorker();
  }
  return { isCaught: false, detail: `${covering.length} tests reach it` };
}

process.chdir(fileURLToPath(new URL("../..", import.meta.url)));
process.env.ECHOMQ_BUILT = "1";
const vitest = new ResidentVitest();
const paths = await vitest.open();
console.log(`Recording the coverage of ${paths.length} test files`);
const files = await mapSaved("mutation-coverage.jsonl", paths, coverageOf);
const allTests = files.flatMap(({ tests }) => tests);
const sample = JSON.parse(readFileSync(SAMPLE_FILE, "utf8"));
for (const mutant of sample) mutant.isStatic = files.some(({ staticIds }) => staticIds.includes(mutant.id));
sample.sort((one, other) => one.isStatic - other.isStatic);
await vitest.endWorker();
const scored = await mapSaved("mutation-results.jsonl", sample, async (mutant) => {
  if (mutant.isStatic) await vitest.endWorker();
  const { isCaught, detail } = await tryMutant(mutant, allTests);
  console.log(`${isCaught ? "Killed" : "Survived"}: ${keyOf(mutant).replaceAll(/\s+/g, " ")} (${detail})`);
  return { fileName: mutant.fileName, isCaught };
});
printScore(scored);
await vitest.close();
// A test that a mutant interrupted may have left a handle open.
process.exit(0);
