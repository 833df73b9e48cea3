/** The limiter checker: backlogs that wait for permits, judged by the rules for limits, progress and fairness. */

import { applyRules } from "../runner/checker.ts";
import { runnerOf } from "../runner/runner.ts";
import type { Target } from "../runner/target.ts";
import { generateProgram } from "./generator.ts";
import { type History, historyText } from "./history.ts";
import { play } from "./player.ts";
import { type Program, programText } from "./program.ts";
import * as fairness from "./rules/fairness.ts";
import * as limits from "./rules/limits.ts";
import * as progress from "./rules/progress.ts";

/** Each rule yields one sentence per violation. */
const RULES = { ...limits, ...progress, ...fairness };

export const { checkAll, checkSeeds, programsOf, findFaults, shrunk } = runnerOf<Program, History, Target>({
  generate: generateProgram,
  play,
  judge: (program, history) => applyRules(RULES, program, history),
  situations: (_, history) => history.map(({ type }) => type),
  shrinking: { smaller: smallerPrograms, triesMax: () => 150 },
  programText,
  historyText,
});

/** The program without one step, or with fewer jobs in one. */
function smallerPrograms(program: Program): Program[] {
  const { steps } = program;
  const fewerJobs = steps.flatMap((step, at) =>
    step.do === "add" && step.count > 1
      ? [Math.ceil(step.count / 2), step.count - 1].map((count) => steps.with(at, { ...step, count }))
      : [],
  );
  return [...steps.map((_, at) => steps.toSpliced(at, 1)), ...fewerJobs].map((less) => ({ ...program, steps: less }));
}
