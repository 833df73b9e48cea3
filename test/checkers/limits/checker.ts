/** Runs programs, checks their histories against the rules, and shrinks one that fails. */

import { shrink } from "../guarantees/shrinker.ts";
import type { Target } from "../guarantees/target.ts";
import { generateProgram } from "./generator.ts";
import { type History, historyText } from "./history.ts";
import { type Program, programText } from "./program.ts";
import * as fairness from "./rules/fairness.ts";
import * as limits from "./rules/limits.ts";
import * as progress from "./rules/progress.ts";
import { runProgram } from "./runner.ts";

/** Each rule yields one sentence per violation. */
const RULES = { ...limits, ...progress, ...fairness };

const SHRINK_TRIES = 150;

export interface Result {
  readonly program: Program;
  readonly history: History;
  readonly violations: readonly { readonly rule: string; readonly text: string }[];
}

export function programFor({ build }: Target, seed: number): Program {
  return generateProgram(seed, "runAll" in build.api.Limiter);
}

export async function check(program: Program, target: Target): Promise<Result> {
  const history = await runProgram(program, target).catch((cause: unknown) => {
    throw new Error(`This program could not be run:\n${programText(program)}`, { cause });
  });
  const violations = Object.entries(RULES).flatMap(([rule, violationsOf]) =>
    [...violationsOf(program, history)].map((text) => ({ rule, text })),
  );
  return { program, history, violations };
}

/** The shortest program found that breaks the same rule. */
export async function shrunk(failed: Result, target: Target, rule = failed.violations[0]?.rule): Promise<Result> {
  let shortest = failed;
  const stillFails = async (program: Program) => {
    const result = await check(program, target);
    if (!result.violations.some((violation) => violation.rule === rule)) return false;
    shortest = result;
    return true;
  };
  await shrink(failed.program, smallerPrograms, stillFails, SHRINK_TRIES);
  return shortest;
}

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

export function reportOf({ program, history, violations }: Result): string {
  const lines = violations.map(({ rule, text }) => `${rule}: ${text}`);
  return `${lines.join("\n")}\n\nProgram:\n${programText(program)}\n\nHistory:\n${historyText(history)}`;
}
