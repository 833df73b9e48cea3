/**
 * Tries the mutants that `plantSample` put in this copy of the checkout, and prints the report.
 *
 * A round first runs test files without a mutant, to learn which mutants each test reaches. It then tries the mutants
 * that are not yet caught. Under a time limit, a short round with the nearest files comes first, so that survivors get
 * only the time that is left. All results are saved as they come, so running this file again continues an interrupted
 * run.
 */

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hasPassed } from "./batches.ts";
import { describeMutant, reportOf, type Verdict } from "./report.ts";
import { type Mutant, PLAN_FILE, type SamplePlan } from "./sample.ts";
import { type CoveringTest, testsFor } from "./test-order.ts";
import { Tester } from "./tester.ts";
import { tryMutant } from "./try-mutant.ts";

/** A file's passing tests, and the mutants reached outside any test. */
interface FileCoverage {
  readonly tests: readonly CoveringTest[];
  readonly staticIds: readonly string[];
}

/** The time that a mutant gets in the short round and in the full one, measured by its tests' times without it. */
const SHORT_ROUND_MS = 3000;
const FULL_ROUND_MS = 20_000;

/** With less time left, no further round adds test files. */
const LAST_ROUND_MS = 30_000;

/** The share of the remaining time in which a round may start test files without a mutant. */
const COVERAGE_SHARE = 0.4;

/** The limit for a whole test file without a mutant. It only catches hangs. */
const FILE_MS = 90_000;

/** Each tester holds a copy of the source and of the tests that it has run. */
const TESTERS_MAX = 4;

const SAVED_FILE = "mutation-results.jsonl";

process.chdir(join(import.meta.dirname, "../.."));
const plan = JSON.parse(readFileSync(PLAN_FILE, "utf8")) as SamplePlan;
const { changedFiles, endsAt = Number.POSITIVE_INFINITY } = plan;
const savedLines = existsSync(SAVED_FILE) ? readFileSync(SAVED_FILE, "utf8").split("\n").slice(0, -1) : [];
const savedResults = new Map(savedLines.map((line) => JSON.parse(line) as [string, unknown]));
const covered = new Map<string, FileCoverage>();
const verdicts = new Map<string, Verdict>();
/** The tests that each mutant has passed, by its ID and by whether it was on while the modules loaded. */
const passed = new Map<string, Set<string>>();

async function saved<Result>(key: string, compute: () => Promise<Result>): Promise<Result> {
  if (savedResults.has(key)) return savedResults.get(key) as Result;
  const result = await compute();
  appendFileSync(SAVED_FILE, `${JSON.stringify([key, result])}\n`);
  return result;
}

/** Gives the items to the testers in order, and starts none after the time `until`. */
async function share<Item>(items: Item[], until: number, work: (tester: Tester, item: Item) => Promise<void>) {
  const rest = items.values();
  const serve = async (tester: Tester) => {
    for (const item of rest) if (Date.now() < until) await work(tester, item);
  };
  await Promise.all(testers.map(serve));
}

async function coverageOf(tester: Tester, file: string): Promise<FileCoverage> {
  const outcome = await tester.run({ file, timeoutMs: FILE_MS });
  const { tests, failure, coverage } = outcome;
  if (!hasPassed(outcome))
    console.log(`Fails without a mutant: ${file}: ${failure?.message.split("\n")[0] ?? "hangs"}`);
  return {
    tests: tests
      .filter(({ id }) => id !== failure?.testId)
      .map(({ id, timeSpentMs }) => ({
        id,
        fileName: file,
        timeSpentMs,
        reaches: Object.keys(coverage?.perTest[id] ?? {}),
      })),
    staticIds: Object.keys(coverage?.static ?? {}),
  };
}

function uncaught(): Mutant[] {
  return plan.mutants.filter(({ id }) => verdicts.get(id)?.isCaught !== true);
}

async function runRound(files: readonly string[], budgetMs: number): Promise<void> {
  const mutants = uncaught();
  if (mutants.length === 0) return;
  const newFiles = files.filter((file) => !covered.has(file));
  if (newFiles.length > 0) console.log(`Recording the coverage of up to ${newFiles.length} test files`);
  await share(newFiles, Date.now() + (endsAt - Date.now()) * COVERAGE_SHARE, async (tester, file) => {
    covered.set(file, await saved(file, () => coverageOf(tester, file)));
  });
  const allTests = [...covered.values()].flatMap(({ tests }) => tests);
  if (allTests.length === 0) throw new Error("No test has passed without a mutant");
  const staticIds = new Set([...covered.values()].flatMap((file) => file.staticIds));
  const reachedIds = new Set(allTests.flatMap(({ reaches }) => reaches));
  console.log(`Trying ${mutants.length} mutants with the tests of ${covered.size} files`);
  await share(mutants, endsAt, async (tester, mutant) => {
    const { id } = mutant;
    // New workers are slow, so the short round does without them if a test runs the mutant's code.
    const isStatic = staticIds.has(id) && (budgetMs === FULL_ROUND_MS || !reachedIds.has(id));
    const done = passed.getOrInsert(`${id} ${isStatic}`, new Set());
    const tests = testsFor(mutant, allTests, { isStatic, changedFiles }).filter((test) => !done.has(test.id));
    const trial = { id, isStatic, budgetMs };
    const { caughtBy, missedBy } = await saved(`${id} ${budgetMs} ${covered.size}`, () =>
      tryMutant(tester, tests, trial),
    );
    for (const test of missedBy) done.add(test);
    verdicts.set(id, { isCaught: caughtBy !== undefined, missed: done.size, left: tests.length - missedBy.length });
    if (caughtBy !== undefined) console.log(`Caught: ${describeMutant(mutant)} (${caughtBy})`);
  });
}

async function runRounds(): Promise<void> {
  const near = plan.nearFiles.filter((file) => allFiles.includes(file));
  if (plan.endsAt !== undefined && near.length > 0) await runRound(near, SHORT_ROUND_MS);
  const files = [...new Set([...near, ...allFiles])];
  do await runRound(files, FULL_ROUND_MS);
  while (covered.size < files.length && uncaught().length > 0 && Date.now() < endsAt - LAST_ROUND_MS);
}

const firstTester = new Tester(process.cwd());
const others = Array.from(
  { length: Math.min(availableParallelism(), TESTERS_MAX) - 1 },
  () => new Tester(process.cwd()),
);
const testers = [firstTester, ...others];
const allFiles = await firstTester.files();
await Promise.race([runRounds(), ...(plan.endsAt === undefined ? [] : [sleep(Math.max(endsAt - Date.now(), 0))])]);
for (const tester of testers) tester.kill();
const report = reportOf(plan, verdicts, { run: covered.size, total: allFiles.length });
process.stdout.write(`\n${report.join("\n")}\n`, () => process.exit(verdicts.size > 0 ? 0 : 1));
