/** A seeded random sample of mutants, in which every mutant has the same chance. */

import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** Stryker counts lines and columns from 0. */
type Location = Record<"start" | "end", { readonly line: number; readonly column: number }>;

export interface Mutant {
  readonly id: string;
  readonly fileName: string;
  readonly mutatorName: string;
  readonly location: Location;
  readonly replacement: string;
  /** The code that it replaces. Only a planted mutant has it. */
  readonly original?: string;
}

export interface Sample {
  /** In random order, so that the first few are a random sample too. */
  readonly mutants: readonly Mutant[];
  /** The number of mutants that they were drawn from. */
  readonly total: number;
  readonly seed: string;
}

/** What `run-sample.ts` is to do. */
export interface SamplePlan extends Sample {
  /** The test files that most likely catch the mutants, best first, by their paths from the root. */
  readonly nearFiles: readonly string[];
  readonly changedFiles: readonly string[];
  /** When the run must end, in Unix ms, if it has a time limit. */
  readonly endsAt: number | undefined;
}

interface SampleOptions {
  /** The copy of the checkout. */
  readonly folder: string;
  /** Where Stryker is installed. */
  readonly prefix: string;
  readonly size: number;
  readonly seed: string;
  readonly isWanted: (mutant: Mutant) => boolean;
}

interface SourceFile {
  readonly name: string;
  readonly content: string;
  readonly mutate: true | readonly Location[];
}

/** The part of Stryker's class that is used here. */
type Instrumenter = new (
  logger: object,
) => {
  instrument(files: SourceFile[], options: object): Promise<{ files: SourceFile[]; mutants: Mutant[] }>;
};

/** Holds the {@link SamplePlan}, in the copy of the checkout. */
export const PLAN_FILE = "mutation-plan.json";

/** Most string literals are message texts. */
export const EXCLUDED_MUTATIONS = ["StringLiteral"];

/** A mutant's place, in the syntax of `test:mutation`, and its code. */
export function keyOf({ fileName, location: { start, end }, replacement }: Mutant): string {
  return `${fileName}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column} ${replacement}`;
}

/** Returns the mutants in an order that depends only on the seed and on their keys. */
export function shuffled(mutants: readonly Mutant[], seed: string): Mutant[] {
  return mutants
    .map((mutant) => ({ mutant, rank: hashOf(`${seed} ${keyOf(mutant)}`) }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ mutant }) => mutant);
}

/** Draws mutants of the files at `paths`, and rewrites those files so that each mutant can be switched on. */
export async function plantSample(paths: readonly string[], options: SampleOptions): Promise<Sample> {
  const { folder, prefix, size, seed, isWanted } = options;
  const entry = join(prefix, "node_modules/@stryker-mutator/instrumenter/dist/src/instrumenter.js");
  const stryker = (await import(pathToFileURL(entry).href)) as { Instrumenter: Instrumenter };
  const instrumenter = new stryker.Instrumenter({ debug() {}, info() {}, warn() {}, isDebugEnabled: () => false });
  const instrument = (files: SourceFile[], ignorers: object[]) =>
    instrumenter.instrument(files, { plugins: null, excludedMutations: EXCLUDED_MUTATIONS, ignorers });
  const read = (name: string, mutate: SourceFile["mutate"]) => ({
    name,
    mutate,
    content: readFileSync(join(folder, name), "utf8"),
  });

  const wanted: Mutant[] = [];
  for (const name of paths) {
    // Stryker lists an ignored mutant without rewriting the code for it, which is much quicker.
    const { mutants } = await instrument([read(name, true)], [{ shouldIgnore: () => "Only listed" }]);
    wanted.push(...mutants.filter((mutant) => !EXCLUDED_MUTATIONS.includes(mutant.mutatorName) && isWanted(mutant)));
  }
  const drawn = shuffled(wanted, seed).slice(0, size);

  const ranges = new Map<string, Location[]>();
  for (const { fileName, location } of drawn) ranges.getOrInsert(fileName, []).push(location);
  const sources = [...ranges].map(([name, mutate]) => read(name, mutate));
  const { files, mutants } = await instrument(sources, []);
  for (const { name, content } of files) writeFileSync(join(folder, name), content);
  // A mutant's range can contain other mutants, which are never switched on.
  const linesOf = new Map(sources.map(({ name, content }) => [name, content.split("\n")]));
  const planted = new Map(
    mutants.map((mutant) => [
      keyOf(mutant),
      { ...mutant, original: codeAt(linesOf.get(mutant.fileName) ?? [], mutant.location) },
    ]),
  );
  return { mutants: drawn.flatMap((mutant) => planted.get(keyOf(mutant)) ?? []), total: wanted.length, seed };
}

function codeAt(lines: readonly string[], { start, end }: Location): string {
  const code = [...lines.slice(start.line, end.line), lines[end.line]?.slice(0, end.column)].join("\n");
  return code.slice(start.column);
}

function hashOf(text: string): number {
  return createHash("sha256").update(text).digest().readUIntBE(0, 6);
}
