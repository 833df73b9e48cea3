/** The workflow checker: generated workflows under an operator and faults, judged by the workflow rules. */

import type { Result as ResultOf } from "../runner/checker.ts";
import { runnerOf } from "../runner/runner.ts";
import type { Target } from "../runner/target.ts";
import { type Choices, generateProgram } from "./generator.ts";
import { type History, historyText } from "./history.ts";
import { violationsOf } from "./oracle.ts";
import { play } from "./player.ts";
import type { Program } from "./program.ts";
import { programText } from "./program-text.ts";
import { smallerPrograms } from "./shrinker.ts";

export type Result = ResultOf<Program, History>;

export const { check, checkAll, programsOf, findFaults, shrunk } = runnerOf<Program, History, Target>({
  generate: (seed, target) => programFor(target, seed),
  play,
  judge: violationsOf,
  shrinking: { smaller: smallerPrograms, triesMax: (_, { isVirtual }) => (isVirtual ? 600 : 30) },
  programText,
  historyText,
});

export function programFor({ unitMs }: Target, seed: number, choices: Choices = {}): Program {
  return generateProgram(seed, { unitMs, ...choices });
}
