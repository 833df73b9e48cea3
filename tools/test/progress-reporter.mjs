/** A Vitest reporter that prints a line at intervals. Vitest's own progress display works only on a terminal. */

const INTERVAL_MS = 10_000;

/** A test that blocks its thread escapes Vitest's timeout, and is not named if the thread then dies. */
const NAMED_AFTER_MS = 120_000;

/* oxlint-disable import/no-default-export -- Vitest loads the default export */
// biome-ignore lint/style/noDefaultExport: Vitest loads the default export
export default class ProgressReporter {
  #files = 0;
  #passed = 0;
  #failed = 0;
  #timer;
  /** When each running file started. */
  #running = new Map();

  onTestRunStart({ length }) {
    const print = () => {
      const counts = `${this.#files} of ${length} files done (${this.#passed} tests passed, ${this.#failed} failed)`;
      const overdue = [...this.#running].filter(([, at]) => Date.now() - at > NAMED_AFTER_MS).map(([file]) => file);
      console.log(`     ${counts}${overdue.length > 0 ? `; still running: ${overdue.join(", ")}` : ""}`);
    };
    this.#timer = setInterval(print, INTERVAL_MS).unref();
  }

  onTestCaseResult(test) {
    const { state } = test.result();
    if (state === "passed") this.#passed += 1;
    if (state === "failed") this.#failed += 1;
  }

  onTestModuleQueued({ relativeModuleId }) {
    this.#running.set(relativeModuleId, Date.now());
  }

  onTestModuleEnd({ relativeModuleId }) {
    this.#running.delete(relativeModuleId);
    this.#files += 1;
  }

  onTestRunEnd() {
    clearInterval(this.#timer);
  }
}
