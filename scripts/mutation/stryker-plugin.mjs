/**
 * A Stryker test runner that keeps one Vitest worker for many mutants. Stryker's own runner starts a new one for each,
 * which takes far longer than the tests do.
 *
 * State that one mutant leaves behind could fail the tests of the next. A failure therefore counts only if the same
 * tests pass without the mutant, and otherwise the mutant is tried again in a new worker.
 */

/* oxlint-disable unicorn/require-post-message-target-origin -- a channel has no origin */

import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { BroadcastChannel } from "node:worker_threads";
import { createVitest } from "vitest/node";

const WORKER = fileURLToPath(new URL("vitest-worker.mjs", import.meta.url));

/** The tests that the dry run found, quickest first. */
const TESTS = "mutation-tests.json";

/** Neighbouring mutants tend to fail the same tests, so this many of the latest to fail run first. */
const RECENT_KILLERS = 3;

class ResidentVitest {
  #vitest;
  #files;
  #channel = new BroadcastChannel("mutation");
  /** Resolves when the current worker has ended. */
  #worker;
  #tests;
  #killers = [];

  capabilities() {
    return { reloadEnvironment: true };
  }

  async init() {
    Object.assign(process.env, { NODE_ENV: "test", VITEST: "1" });
    const options = { config: "vitest.mutation.ts", runner: WORKER, watch: false, reporters: [{}], silent: true };
    this.#vitest = await createVitest("test", options);
    await this.#vitest.standalone();
    this.#files = await this.#vitest.globTestSpecifications();
  }

  async dryRun() {
    const tests = [];
    let mutantCoverage;
    for (const { moduleId } of this.#files) {
      const outcome = await this.#run({ file: moduleId });
      if (outcome.failure !== undefined) return { status: "error", errorMessage: outcome.failure.message };
      tests.push(...outcome.tests);
      mutantCoverage = outcome.coverage;
    }
    // Stryker's other processes, and those that it restarts, make no dry run.
    writeFileSync(TESTS, JSON.stringify(tests.sort((one, other) => one.timeSpentMs - other.timeSpentMs)));
    return { status: "complete", tests: tests.map((test) => ({ ...test, status: 0 })), mutantCoverage };
  }

  async mutantRun(options, isRetry = false) {
    const { activeMutant, mutantActivation, testFilter, hitLimit, reloadEnvironment } = options;
    if (reloadEnvironment) await this.#endWorker();
    let nrOfTests = 0;
    for (const batch of this.#batchesOf(testFilter)) {
      const { hangs, loops, failure, tests } = await this.#run({ ...batch, mutant: activeMutant.id, hitLimit });
      nrOfTests += tests.length;
      if (hangs) await this.#endWorker();
      if (hangs || loops) return { status: "timeout" };
      if (failure === undefined) continue;
      const killedBy = failure.testId === undefined ? batch.testIds : [failure.testId];
      const killed = { status: "killed", killedBy, failureMessage: failure.message, nrOfTests };
      this.#killers = [...new Set([killedBy[0], ...this.#killers])];
      // A static mutant has changed the loaded modules, so it cannot be switched off. It had a new worker anyway.
      if (mutantActivation === "static" || (await this.#passes({ ...batch, testIds: killedBy }))) return killed;
      await this.#endWorker();
      if (!isRetry) return this.mutantRun(options, true);
      return (await this.#passes(batch))
        ? killed
        : { status: "error", errorMessage: `Fails anyway: ${failure.message}` };
    }
    return { status: "survived", nrOfTests };
  }

  async dispose() {
    await this.#endWorker();
    this.#channel.close();
    await this.#vitest.close();
  }

  /** Orders the tests, quickest first. Those of one file that take a similar time share a batch. */
  #batchesOf(testFilter) {
    this.#tests ??= new Map(JSON.parse(readFileSync(TESTS, "utf8")).map((test) => [test.id, test]));
    const covering = new Set(testFilter ?? this.#tests.keys());
    const recent = this.#killers.filter((id) => covering.has(id)).slice(0, RECENT_KILLERS);
    const batches = new Map();
    for (const id of new Set([...recent, ...this.#tests.keys()])) {
      if (!covering.has(id)) continue;
      const { fileName, timeSpentMs } = this.#tests.get(id);
      const key = recent.includes(id) ? id : `${fileName} ${Math.floor(Math.log10(timeSpentMs / 3 + 1))}`;
      const { testIds = [], timeoutMs = 1000 } = batches.get(key) ?? {};
      batches.set(key, { file: fileName, testIds: [...testIds, id], timeoutMs: timeoutMs + 3 * timeSpentMs });
    }
    return batches.values();
  }

  async #passes(batch) {
    const { hangs, failure } = await this.#run(batch);
    return !hangs && failure === undefined;
  }

  async #run(request) {
    if (this.#worker === undefined) {
      this.#worker = this.#vitest.runTestSpecifications(this.#files.slice(0, 1));
      await this.#nextMessage();
    }
    this.#channel.postMessage(request);
    return this.#nextMessage();
  }

  #nextMessage() {
    return new Promise((resolve) => {
      this.#channel.onmessage = ({ data }) => resolve(data);
    });
  }

  async #endWorker() {
    if (this.#worker === undefined) return;
    this.#channel.postMessage(null);
    await this.#worker;
    this.#worker = undefined;
  }
}

export const strykerPlugins = [{ kind: "TestRunner", name: "resident-vitest", injectableClass: ResidentVitest }];
