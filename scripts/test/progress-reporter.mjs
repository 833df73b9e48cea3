/** A Vitest reporter that prints a line at intervals. Vitest's own progress display works only on a terminal. */

const INTERVAL_MS = 10_000;

/* oxlint-disable import/no-default-export -- Vitest loads the default export */
// biome-ignore lint/style/noDefaultExport: Vitest loads the default export
export default class ProgressReporter {
  #files = 0;
  #passed = 0;
  #failed = 0;
  #timer;

  onTestRunStart({ length }) {
    const print = () =>
      console.log(`     ${this.#files} of ${length} files done (${this.#passed} tests passed, ${this.#failed} failed)`);
    this.#timer = setInterval(print, INTERVAL_MS).unref();
  }

  onTestCaseResult(test) {
    const { state } = test.result();
    if (state === "passed") this.#passed += 1;
    if (state === "failed") this.#failed += 1;
  }

  onTestModuleEnd() {
    this.#files += 1;
  }

  onTestRunEnd() {
    clearInterval(this.#timer);
  }
}
