/** The guarantee checker: programs that combine the features, judged by the Guarantees page. */

import type { Result as ResultOf } from "../runner/checker.ts";
import { runnerOf } from "../runner/runner.ts";
import { randomSeeds } from "../runner/seeds.ts";
import type { Target } from "../runner/target.ts";
import { FEATURES } from "./features.ts";
import { generateProgram } from "./generator.ts";
import { type History, historyText } from "./history.ts";
import { violationsOf } from "./oracle.ts";
import { play } from "./player.ts";
import { type Program, programText } from "./program.ts";
import { smallerPrograms } from "./shrinker.ts";

export type Result = ResultOf<Program, History>;

export const { check, checkAll, programsOf, findFaults, shrunk, reportOf } = runnerOf<Program, History, Target>({
  generate: (seed, target) => programFor(target, seed),
  play,
  judge: violationsOf,
  shrinking: { smaller: smallerPrograms, triesMax: (_, { isVirtual }) => (isVirtual ? 500 : 40) },
  programText,
  historyText,
});

/** The features that this target's clock can run. */
export function featuresOf(target: Target): string[] {
  return Object.keys(FEATURES).filter((name) => !(FEATURES[name]!.needsRealTime && target.isVirtual));
}

export function programFor(target: Target, seed: number, required: readonly string[] = []): Program {
  return generateProgram(seed, { unitMs: target.unitMs, available: featuresOf(target), required });
}

export function randomPrograms(target: Target, countDefault: number): Iterable<Program> {
  return programsOf(randomSeeds(countDefault), target);
}
