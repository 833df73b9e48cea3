/**
 * A Stryker test runner that keeps one Vitest worker for many mutants. Stryker's own runner starts a new one for each,
 * which takes far longer than the tests do.
 *
 * State that one mutant leaves behind could fail the tests of the next. A failure therefore counts only if the same
 * tests pass without the mutant, and otherwise the mutant is tried again in a new worker.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { batchesOf, hasPassed } from "./batches.ts";
import { ResidentVitest } from "./resident-vitest.mjs";

/** The tests that the dry run found, quickest first. */
const TESTS = "mutation-tests.json";

/** Neighbouring mutants tend to fail the same tests, so this many of the latest to fail run first. */
const RECENT_KILLERS = 3;

class StrykerRunner {
  #vitest = new ResidentVitest();
  #files;
  #tests;
  #killers = [];

  capabilities() {
    return { reloadEnvironment: true };
  }

  async init() {
    this.#files = await this.#vitest.open();
  }

  async dryRun() {
    const tests = [];
    const mutantCoverage = { static: {}, perTest: {} };
    for (const file of this.#files) {
      const outcome = await this.#vitest.run({ file });
      if (!hasPassed(outcome)) return { status: "error", errorMessage: outcome.failure?.message ?? `${file} hangs` };
      tests.push(...outcome.tests);
      mutantCoverage.static = outcome.coverage.static;
      Object.assign(mutantCoverage.perTest, outcome.coverage.perTest);
    }
    // Stryker's other processes, and those that it restarts, make no dry run.
    writeFileSync(TESTS, JSON.stringify(tests.sort((one, other) => one.timeSpentMs - other.timeSpentMs)));
    return { status: "complete", tests: tests.map((test) => ({ ...test, status: 0 })), mutantCoverage };
  }

  async mutantRun(options, isRetry = false) {
    const { activeMutant, mutantActivation, testFilter, hitLimit, reloadEnvironment } = options;
    if (reloadEnvironment) await this.#vitest.endWorker();
    let nrOfTests = 0;
    for (const batch of this.#batchesOf(testFilter)) {
      const { hangs, loops, failure, tests } = await this.#vitest.run({ ...batch, mutant: activeMutant.id, hitLimit });
      nrOfTests += tests.length;
      if (hangs || loops) return { status: "timeout" };
      if (failure === undefined) continue;
      const killedBy = failure.testId === undefined ? batch.testIds : [failure.testId];
      const killed = { status: "killed", killedBy, failureMessage: failure.message, nrOfTests };
      this.#killers = [...new Set([killedBy[0], ...this.#killers])];
      // A static mutant has changed the loaded modules, so it cannot be switched off. It had a new worker anyway.
      if (mutantActivation === "static" || (await this.#passes({ ...batch, testIds: killedBy }))) return killed;
      await this.#vitest.endWorker();
      if (!isRetry) return this.mutantRun(options, true);
      return (await this.#passes(batch))
        ? killed
        : { status: "error", errorMessage: `Fails anyway: ${failure.message}` };
    }
    return { status: "survived", nrOfTests };
  }

  async dispose() {
    await this.#vitest.close();
  }

  /** Orders the tests: the latest to fail, and then the quickest. */
  #batchesOf(testFilter) {
    this.#tests ??= new Map(JSON.parse(readFileSync(TESTS, "utf8")).map((test) => [test.id, test]));
    const covering = new Set(testFilter ?? this.#tests.keys());
    const recent = this.#killers.filter((id) => covering.has(id)).slice(0, RECENT_KILLERS);
    const others = [...this.#tests.values()].filter(({ id }) => covering.has(id) && !recent.includes(id));
    return [...recent.flatMap((id) => batchesOf([this.#tests.get(id)])), ...batchesOf(others)];
  }

  async #passes(batch) {
    return hasPassed(await this.#vitest.run(batch));
  }
}

export const strykerPlugins = [{ kind: "TestRunner", name: "resident-vitest", injectableClass: StrykerRunner }];
