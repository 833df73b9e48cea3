/** Turns the command line of `tools/test/main.mjs` into the steps and the Vitest runs that it asks for. */

import { isAbsolute, normalize, relative } from "node:path";
import { parseArgs } from "node:util";
import { randomFiles } from "./random-files.ts";
import { coreFiles, longFiles, quickFiles, slowFiles } from "./test-files.ts";

type SuiteName = "quick" | "slow" | "core" | "long" | "stress" | "explore";

interface Suite {
  readonly filesOf: (root: string) => string[];
  /** The environment of each of its Vitest runs. */
  readonly runs: readonly NodeJS.ProcessEnv[];
  /** After this time, a run counts as hung. */
  readonly minutes: number;
  readonly tagsFilter?: string;
  readonly isLong?: boolean;
  readonly hasChecks?: boolean;
}

/** The options of `runVitest`. */
interface Run {
  readonly root: string;
  readonly isLong: boolean;
  readonly filters: string[];
  readonly tagsFilter: string | undefined;
  readonly limitMs: number;
  readonly env: NodeJS.ProcessEnv;
}

interface Plan {
  readonly suite: SuiteName;
  readonly isLong: boolean;
  readonly steps: string[];
  readonly runs: Run[];
}

const OPTIONS = {
  suite: { type: "string", default: "quick" },
  shard: { type: "string" },
  only: { type: "string" },
} as const;

/** `test/support/suite/long-files.ts` says why the long files run in two parts. */
const PARTS = [{ ECHOMQ_PART: "computing" }, { ECHOMQ_PART: "real-time" }];

const SUITES: Record<SuiteName, Suite> = {
  quick: { filesOf: quickFiles, runs: [{}], minutes: 14, tagsFilter: "!slow" },
  slow: { filesOf: slowFiles, runs: [{}], minutes: 14, tagsFilter: "slow" },
  core: { filesOf: coreFiles, runs: PARTS, minutes: 25, isLong: true, hasChecks: true },
  long: { filesOf: longFiles, runs: PARTS, minutes: 180, isLong: true, hasChecks: true },
  stress: { filesOf: longFiles, runs: [{ ECHOMQ_STRESS: "1" }], minutes: 180, isLong: true },
  explore: { filesOf: randomFiles, runs: [{ ECHOMQ_EXPLORE: "1" }], minutes: 180, isLong: true },
};

/** The static checks take minutes together, so `npm test` leaves them out. */
const CHECKS = [
  "lint",
  "format",
  "unused",
  "generated",
  "api",
  "package",
  "native-form",
  "native-lint",
  "native-units",
];

/** Throws if an argument is unknown or selects no test, because such a run would pass without checking anything. */
export function planOf(root: string, args: readonly string[]): Plan {
  const { values, positionals: paths } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
  const { suite, shard, only } = values;
  checkName("suite", suite, Object.keys(SUITES) as SuiteName[]);
  const { runs, minutes, tagsFilter, isLong = false, hasChecks = false } = SUITES[suite];
  const { index, count } = parseShard(shard ?? "1/1");
  const matching = filesMatching(root, suite, paths);
  // Neighbours in a folder take similar times, so dealing them out in turn gives shards of similar length.
  const files = matching.sort().filter((_, at) => at % count === index - 1);
  if (files.length === 0) throw new Error(`Shard ${index}/${count} has no test file. Use fewer shards.`);
  const isChecked = hasChecks && paths.length === 0 && index === 1;
  const steps = only?.split(",") ?? [
    "server",
    "build",
    ...(isLong ? ["native"] : []),
    ...(isChecked ? CHECKS : []),
    // A shard or a folder may not need the release, which its files otherwise build.
    ...(isChecked && count === 1 ? ["releases"] : []),
    "vitest",
  ];
  for (const step of steps) checkName("step", step, ["server", "build", "native", ...CHECKS, "releases", "vitest"]);
  // Vitest runs all quick files by default, and would need seconds to match a list of them.
  const filters = suite === "quick" && paths.length === 0 && count === 1 ? [] : files;
  const run = { root, isLong, filters, tagsFilter, limitMs: minutes * 60_000 };
  return { suite, isLong, steps, runs: steps.includes("vitest") ? runs.map((env) => ({ ...run, env })) : [] };
}

function checkName<Name extends string>(kind: string, name: string, names: readonly Name[]): asserts name is Name {
  if (!names.includes(name as Name)) throw new Error(`There is no ${kind} "${name}". Use one of: ${names.join(", ")}.`);
}

function parseShard(text: string): { index: number; count: number } {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (index >= 1 && index <= count) return { index, count };
  throw new Error(`--shard needs a part and the number of parts, as in --shard=2/6, but got "${text}".`);
}

/** As in Vitest, an argument selects each file whose path contains it. */
function filesMatching(root: string, suite: SuiteName, paths: readonly string[]): string[] {
  const files = SUITES[suite].filesOf(root);
  const matches = paths.flatMap((path) => {
    const part = isAbsolute(path) ? relative(root, path) : normalize(path);
    const found = files.filter((file) => file.includes(part));
    if (found.length === 0) throw new Error(`No file of the ${suite} suite matches "${path}".`);
    return found;
  });
  return paths.length === 0 ? files : [...new Set(matches)];
}
