/**
 * Reports the modules whose code a test file runs, from V8's function coverage. `npm run test:fast` has Vitest run this
 * before each file. Code that runs only in a child process is not seen.
 */

import type { Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";
import { afterAll, beforeAll } from "vitest";

/** Files share a thread, but Vitest evaluates this module again for each. */
const thread = globalThis as { coverageSession?: Session };

if (thread.coverageSession === undefined) {
  thread.coverageSession = new Session();
  thread.coverageSession.connect();
  await thread.coverageSession.post("Profiler.enable");
  // Without counts, V8 still optimises the code. It then reports each function only once in a thread.
  await thread.coverageSession.post("Profiler.startPreciseCoverage", { callCount: false, detailed: false });
}

const hasRun = ({ ranges }: Profiler.FunctionCoverage) => ranges[0]!.count > 0;
const isTopLevel = ({ functionName, ranges }: Profiler.FunctionCoverage) =>
  functionName === "" && ranges[0]!.startOffset === 0;

const reached: { url: string; isCalled: boolean }[] = [];

/** Notes the modules whose functions a test has called, and those that have none left to call, such as constants. */
async function note(phase: "imports" | "tests"): Promise<void> {
  const { result } = await thread.coverageSession!.post("Profiler.takePreciseCoverage");
  for (const { url, functions } of result) {
    const isCalled = phase === "tests" && functions.some((one) => hasRun(one) && !isTopLevel(one));
    if (isCalled || functions.every(hasRun)) reached.push({ url, isCalled });
  }
}

beforeAll(() => note("imports"));

/* oxlint-disable no-empty-pattern -- Vitest requires a pattern for the fixtures */
// biome-ignore lint/correctness/noEmptyPattern: Vitest requires a pattern for the fixtures
afterAll(async ({}, file) => {
  await note("tests");
  Object.assign(file.meta, { reached });
});
