/**
 * The Vitest runner behind resident-vitest.mjs. Instead of running one file and ending, it stays in its worker thread
 * and runs the tests that it is asked for, so that the source is loaded only once.
 */

/* oxlint-disable import/no-default-export, no-underscore-dangle -- Vitest and Stryker require these names */
/* oxlint-disable unicorn/require-post-message-target-origin -- a channel has no origin */

import { clearInterval, setInterval } from "node:timers";
import { BroadcastChannel } from "node:worker_threads";
import { TestRunner, vi } from "vitest";
import { startTests } from "vitest/internal/browser";

/** The active mutant, the time by which its tests must end, and whether the source was still running then. */
let trial = { mutant: undefined, deadline: Infinity, loops: false };
let reads = 0;

/** Through this object, Stryker's instrumented code reads the active mutant and records coverage. */
const stryker = {
  mutantCoverage: { static: {}, perTest: {} },
  /** No timer fires during an endless loop, but the loop keeps reading this. */
  get activeMutant() {
    if (++reads % 100_000 === 0 && ownTime() > trial.deadline) trial.loops = true;
    if (trial.loops) throw new Error("The mutant does not end");
    return trial.mutant;
  },
};
globalThis.__stryker__ = stryker;

/** How long the hooks of an aborted test may take. */
const CLEAN_UP_MS = 500;

const { eventLoopUtilization } = performance;

/** Counts time spent computing or idle, in ms. It leaves out waits for a core, so a busy machine causes no timeout. */
function ownTime() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000 + eventLoopUtilization().idle;
}

/** Runs tests of one file, up to the first failure. */
class FileRun extends TestRunner {
  tests = [];
  failure;
  #startedAt = 0;

  /** Fails a test that waits too long. Resolves to true if something hangs that only the worker's end can stop. */
  start(specification, timeoutMs) {
    let watchdog;
    return new Promise((resolve) => {
      this.onBeforeRunFiles = () => {
        trial.deadline = ownTime() + timeoutMs;
        let load = eventLoopUtilization();
        watchdog = setInterval(() => {
          const isWaiting = eventLoopUtilization(load).utilization < 0.5;
          load = eventLoopUtilization();
          const lateMs = ownTime() - trial.deadline;
          if (lateMs < 0) return;
          if (isWaiting && lateMs < CLEAN_UP_MS) this.#abort();
          else resolve(true);
        }, 100);
      };
      void startTests([specification], this).then(() => resolve(false));
    }).finally(() => clearInterval(watchdog));
  }

  #abort() {
    this.failure ??= { testId: stryker.currentTestId, message: "The test did not end" };
    this.cancel("test-failure");
  }

  onBeforeRunTask(test) {
    stryker.currentTestId = test.id;
    this.#startedAt = ownTime();
    return super.onBeforeRunTask(test);
  }

  onAfterRunTask(test) {
    stryker.currentTestId = undefined;
    const { id, fullTestName: name, file, location } = test;
    const startPosition = location && { line: location.line - 1, column: 0 };
    this.tests.push({ id, name, fileName: file.filepath, startPosition, timeSpentMs: ownTime() - this.#startedAt });
    this.#noteFailure(test);
    super.onAfterRunTask(test);
  }

  onAfterRunSuite(suite) {
    this.#noteFailure(suite);
    return super.onAfterRunSuite(suite);
  }

  onAfterRunFiles([file]) {
    this.#noteFailure(file);
    super.onAfterRunFiles();
  }

  #noteFailure({ id, type, name, result }) {
    if (result?.state !== "fail") return;
    this.failure ??= { testId: type === "test" ? id : undefined, message: `${name}: ${result.errors?.[0]?.message}` };
    this.cancelRun = true;
  }
}

// biome-ignore lint/style/noDefaultExport: Vitest loads a runner from the default export.
export default class ResidentRunner extends TestRunner {
  /** Vitest calls it before its first file. It serves requests until it receives `null`. */
  async onBeforeCollect() {
    // These may come from a previous mutant's leftovers, so they must not count against the current one.
    for (const event of ["unhandledRejection", "uncaughtException"]) process.on(event, () => {});
    const channel = new BroadcastChannel("mutation");
    await new Promise((resolve) => {
      channel.onmessage = ({ data }) => {
        if (data === null) resolve();
        else void this.#run(data).then((outcome) => channel.postMessage(outcome));
      };
      channel.postMessage("ready");
    });
    channel.close();
  }

  importFile() {}

  async #run({ file, testIds, mutant, hitLimit, timeoutMs = Infinity }) {
    const isDryRun = testIds === undefined;
    trial = { mutant, deadline: Infinity, loops: false };
    Object.assign(stryker, { hitLimit, hitCount: hitLimit === undefined ? undefined : 0 });
    stryker.mutantCoverage.perTest = {};
    // The processes and threads that a test starts read the mutant from here.
    process.env.__STRYKER_ACTIVE_MUTANT__ = mutant ?? "";
    const run = new FileRun({ ...this.config, includeTaskLocation: isDryRun });
    Object.assign(run, { moduleRunner: this.moduleRunner, _otel: this._otel });
    this.workerState.filepath = file;
    const hangs = await run.start({ filepath: file, testIds }, timeoutMs);
    vi.useRealTimers().restoreAllMocks();
    const loops = trial.loops || stryker.hitCount > hitLimit;
    const outcome = { hangs, loops, failure: run.failure, tests: run.tests };
    return isDryRun ? { ...outcome, coverage: stryker.mutantCoverage } : outcome;
  }
}
