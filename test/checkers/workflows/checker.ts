/** Generates programs, runs them on a target, checks their histories, and shrinks the first that fails. */

import { shrink } from "../guarantees/shrinker.ts";
import type { Target } from "../guarantees/target.ts";
import { type Choices, generateProgram } from "./generator.ts";
import { type History, historyText } from "./history.ts";
import { type Violation, violationsOf } from "./oracle.ts";
import type { Program } from "./program.ts";
import { programText } from "./program-text.ts";
import { runProgram } from "./runner.ts";
import { smallerPrograms } from "./shrinker.ts";

export interface Result {
  readonly program: Program;
  readonly history: History;
  readonly violations: readonly Violation[];
}

export function programFor({ build, unitMs }: Target, seed: number, choices: Choices = {}): Program {
  const { version } = build.load("echomq/package.json") as { version: string };
  return generateProgram(seed, {
    unitMs,
    hasUndo: version !== "0.3.0",
    keepsMessages: !/^0\.[345]\./.test(version),
    ...choices,
  });
}

export async function check(program: Program, target: Target): Promise<Result> {
  try {
    const history = await runProgram(program, target);
    return { program, history, violations: violationsOf(program, history) };
  } catch (cause) {
    throw new Error(`This program could not be checked:\n${programText(program)}`, { cause });
  }
}

/** Checks the programs, several at once if the target allows. Throws a report of the first that fails. */
export async function checkAll(
  programs: readonly Program[],
  target: Target,
  onPassed?: (result: Result) => void,
): Promise<void> {
  const remaining = programs.values();
  const failures: Result[] = [];
  const work = async () => {
    for (const program of remaining) {
      if (failures.length > 0) return;
      const result = await check(program, target);
      if (result.violations.length > 0) failures.push(result);
      else onPassed?.(result);
    }
  };
  await Promise.all(Array.from({ length: target.parallel }, work));
  if (failures[0] !== undefined) throw new Error(reportOf(await shrunk(failures[0], target)));
}

/** The shortest program found that breaks the same rule. */
export async function shrunk(failed: Result, target: Target, rule = failed.violations[0]?.rule): Promise<Result> {
  let shortest = failed;
  const breaksRule = async (program: Program) => {
    const result = await check(program, target).catch(() => undefined);
    if (result?.violations.some((violation) => violation.rule === rule)) shortest = result;
    return shortest === result;
  };
  // A try costs milliseconds under virtual time, and seconds otherwise.
  await shrink(failed.program, smallerPrograms, breaksRule, target.isVirtual ? 600 : 30);
  return shortest;
}

export function reportOf({ program, history, violations }: Result): string {
  const lines = new Set(violations.map(({ rule, round, text }) => `${rule}, in round ${round}: ${text}`));
  return `${[...lines].slice(0, 10).join("\n")}\n\nProgram:\n${programText(program)}\n\nHistory:\n${historyText(history)}`;
}
