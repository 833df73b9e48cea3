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

const reached: string[] = [];

async function note(isReached: (functions: Profiler.FunctionCoverage[]) => boolean): Promise<void> {
  const { result } = await thread.coverageSession!.post("Profiler.takePreciseCoverage");
  reached.push(...result.filter(({ functions }) => isReached(functions)).map(({ url }) => url));
}

// An import counts only if it leaves no function to call, as in a module of constants.
beforeAll(() => note((functions) => functions.every(hasRun)));

/* oxlint-disable no-empty-pattern -- Vitest requires a pattern for the fixtures */
// biome-ignore lint/correctness/noEmptyPattern: Vitest requires a pattern for the fixtures
afterAll(async ({}, file) => {
  await note((functions) => functions.every(hasRun) || functions.some((one) => hasRun(one) && !isTopLevel(one)));
  Object.assign(file.meta, { reached });
});
