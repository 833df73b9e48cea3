/** Keeps one Vitest worker thread for many runs, because starting one takes far longer than most tests do. */

/* oxlint-disable unicorn/require-post-message-target-origin -- a channel has no origin */

import { fileURLToPath } from "node:url";
import { BroadcastChannel } from "node:worker_threads";
import { createVitest } from "vitest/node";

const WORKER = fileURLToPath(new URL("vitest-worker.mjs", import.meta.url));

/** The CPU time that a run gets for loading its file, in addition to its own limit. */
const LOAD_MS = 10_000;

export class ResidentVitest {
  #vitest;
  #specifications;
  #channel = new BroadcastChannel("mutation");
  #thread;
  /** Resolves when the current worker has ended. */
  #ended;

  /** Returns the paths of the test files. */
  async open() {
    Object.assign(process.env, { NODE_ENV: "test", VITEST: "1" });
    const options = { config: "vitest.mutation.ts", runner: WORKER, watch: false, reporters: [{}], silent: true };
    this.#vitest = await createVitest("test", options);
    await this.#vitest.standalone();
    this.#specifications = await this.#vitest.globTestSpecifications();
    process.on("worker", (thread) => (this.#thread = thread));
    return this.#specifications.map(({ moduleId }) => moduleId).sort();
  }

  /** Runs `testIds` of `file` with `mutant`. Without `testIds`, it runs the whole file and records its coverage. */
  async run(request) {
    if (this.#ended === undefined) {
      this.#ended = this.#vitest.runTestSpecifications(this.#specifications.slice(0, 1));
      const started = await Promise.race([this.#nextMessage(), this.#ended]);
      if (started !== "ready") throw new Error("The worker did not start", { cause: started.unhandledErrors[0] });
    }
    // The worker cannot interrupt an endless loop in code that has no mutants.
    const start = process.cpuUsage();
    const watchdog = setInterval(() => {
      if (process.cpuUsage(start).user / 1000 > (request.timeoutMs ?? Infinity) + LOAD_MS)
        void this.#thread.terminate();
    }, 500);
    this.#channel.postMessage(request);
    const outcome = await Promise.race([this.#nextMessage(), this.#ended.then(() => ({ hangs: true, tests: [] }))]);
    clearInterval(watchdog);
    if (outcome.hangs) await this.endWorker();
    return outcome;
  }

  /** The next run then loads all modules again. */
  async endWorker() {
    if (this.#ended === undefined) return;
    this.#channel.postMessage(null);
    const watchdog = setTimeout(() => void this.#thread.terminate(), LOAD_MS);
    await this.#ended;
    clearTimeout(watchdog);
    this.#ended = undefined;
  }

  async close() {
    await this.endWorker();
    this.#channel.close();
    await this.#vitest.close();
  }

  #nextMessage() {
    return new Promise((resolve) => {
      this.#channel.onmessage = ({ data }) => resolve(data);
    });
  }
}
