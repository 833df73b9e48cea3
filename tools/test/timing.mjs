/** Says where a test run's time went, for tuning `test/support/suite/long-files.ts` and the numbers of workers. */

import { cpus } from "node:os";

const LISTED_FILES = 20;

/**
 * Starts to measure a run. The returned function takes each file's `{ name, ms }` and returns the lines to print. They
 * start with `time`, by which `.ci/run` finds and repeats them.
 */
export function startTiming(title) {
  const startedAt = performance.now();
  const before = processorTimes();
  return (files) => {
    const after = processorTimes();
    const idle = Math.round((100 * (after.idle - before.idle)) / (after.total - before.total));
    const sum = `${files.length} files of ${seconds(files.reduce((ms, file) => ms + file.ms, 0))} together`;
    const slowest = files.toSorted((one, other) => other.ms - one.ms).slice(0, LISTED_FILES);
    return [
      `time ${title}: ${seconds(performance.now() - startedAt)} for ${sum}, with the cores ${idle}% idle`,
      ...slowest.map(({ name, ms }) => `time ${seconds(ms).padStart(6)} ${name.replace(/^test\/|\.test\.ts$/g, "")}`),
    ];
  };
}

function seconds(ms) {
  return `${Math.round(ms / 1000)} s`;
}

function processorTimes() {
  const sum = { idle: 0, total: 0 };
  for (const { times } of cpus()) {
    sum.idle += times.idle;
    sum.total += times.user + times.nice + times.sys + times.irq + times.idle;
  }
  return sum;
}
