/** Generates programs, runs them on a target, checks their histories, and shrinks the first that fails. */

import { FEATURES } from "./features.ts";
import { generateProgram } from "./generator.ts";
import { type History, historyText } from "./history.ts";
import { type Violation, violationsOf } from "./oracle.ts";
import { type Program, programText } from "./program.ts";
import { runProgram } from "./runner.ts";
import { shrink, smallerPrograms } from "./shrinker.ts";
import { isAtLeast, type Target } from "./target.ts";

export interface Result {
  readonly program: Program;
  readonly history: History;
  readonly violations: readonly Violation[];
}

/** A try costs milliseconds under virtual time, and seconds otherwise. */
const SHRINK_TRIES = { virtual: 500, real: 40 };

/** The features that this target's build and clock can run. */
export function featuresOf(target: Target): string[] {
  const isAvailable = (name: string) => {
    const { since = "0", needsRealTime } = FEATURES[name]!;
    return isAtLeast(target, since) && !(needsRealTime && target.isVirtual);
  };
  return Object.keys(FEATURES).filter(isAvailable);
}

export function programFor(target: Target, seed: number, required: readonly string[] = []): Program {
  return generateProgram(seed, { unitMs: target.unitMs, available: featuresOf(target), required });
}

export async function check(program: Program, target: Target): Promise<Result> {
  const history = await runProgram(program, target).catch((cause: unknown) => {
    throw new Error(`This program could not be run:\n${programText(program)}`, { cause });
  });
  return { program, history, violations: violationsOf(program, history) };
}

/** Checks the programs, several at once if the target allows. Throws a report of the first that fails. */
export async function checkAll(
  programs: Iterable<Program>,
  target: Target,
  onPassed?: (result: Result) => void,
): Promise<void> {
  const remaining = programs[Symbol.iterator]();
  let failed: Result | undefined;
  const work = async () => {
    while (failed === undefined) {
      const next = remaining.next();
      if (next.done) return;
      const result = await check(next.value, target);
      if (result.violations.length > 0) failed ??= result;
      else onPassed?.(result);
    }
  };
  await Promise.all(Array.from({ length: target.parallel }, work));
  if (failed !== undefined) throw new Error(reportOf(await shrunk(failed, target)));
}

/** The shortest program found that breaks the same rule. */
export async function shrunk(failed: Result, target: Target, rule = failed.violations[0]?.rule): Promise<Result> {
  let shortest = failed;
  const stillFails = async (program: Program) => {
    const result = await check(program, target).catch(() => undefined);
    if (!result?.violations.some((violation) => violation.rule === rule)) return false;
    shortest = result;
    return true;
  };
  await shrink(failed.program, smallerPrograms, stillFails, SHRINK_TRIES[target.isVirtual ? "virtual" : "real"]);
  return shortest;
}

export function reportOf({ program, history, violations }: Result): string {
  const lines = violations.map(({ guarantee, rule, text }) => `Guarantee ${guarantee} (${rule}): ${text}`);
  return `${[...new Set(lines)].join("\n")}\n\nProgram:\n${programText(program)}\n\nHistory:\n${historyText(history)}`;
}
