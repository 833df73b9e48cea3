/** Reads the command line of `npm run test:mutation`, which `main.ts` describes. */

import { parseArgs } from "node:util";

export interface SampleFlags {
  readonly size: number;
  readonly seed: string;
  readonly since: string | undefined;
  readonly minutes: number | undefined;
}

export interface Options {
  readonly paths: readonly string[];
  readonly tests: readonly string[];
  /** Without it, Stryker tries every mutant. */
  readonly sample: SampleFlags | undefined;
  readonly strykerFlags: readonly string[];
}

const STRING = { type: "string" } as const;
const SAMPLE_OPTIONS = { since: STRING, sample: STRING, seed: STRING, minutes: STRING };

const SINCE_MINUTES = 10;

/** More than a run has time for. Each planted mutant slows the code around it, so a large change does not get all. */
const SINCE_SIZE = 1000;

/** Throws if the arguments are wrong. */
export function optionsOf(args: string[]): Options {
  if (!args.some((argument) => /^--(?:since|sample)\b/.test(argument))) return strykerOptions(args);
  const { values, positionals } = parseArgs({ args, options: SAMPLE_OPTIONS, allowPositionals: true });
  const { since, seed = "1", sample = String(SINCE_SIZE) } = values;
  const minutes = values.minutes ?? (since === undefined ? undefined : SINCE_MINUTES);
  if (since === "") throw new Error("Give the commit, as in --since=main");
  if (!/^[1-9]\d*$/.test(sample)) throw new Error("Give the sample's size, as in --sample=150");
  if (seed === "") throw new Error("Give the seed, as in --seed=2");
  if (minutes !== undefined && !/^[1-9]\d{0,3}$/.test(String(minutes)))
    throw new Error("Give the time limit in whole minutes, from 1 to 9999, as in --minutes=5");
  const [paths = "src", ...tests] = positionals;
  const flags = { size: Number(sample), seed, since, minutes: minutes === undefined ? undefined : Number(minutes) };
  return { paths: paths.split(","), tests, sample: flags, strykerFlags: [] };
}

function strykerOptions(args: readonly string[]): Options {
  const strykerFlags = args.filter((argument) => argument.startsWith("--"));
  const [paths, ...tests] = args.filter((argument) => !strykerFlags.includes(argument));
  if (paths === undefined)
    throw new Error("Name a commit, file or folder, as in: npm run test:mutation -- --since=main");
  return { paths: paths.split(","), tests, sample: undefined, strykerFlags };
}
