/** Runs generated outages, judges their books, and shrinks the first program that fails. */

import { inspect } from "node:util";
import { shrink } from "../../guarantees/shrinker.ts";
import { type Program, smallerPrograms } from "./generator.ts";
import { type Violation, violationsOf } from "./rules.ts";
import { type Builds, type Outcome, runProgram } from "./runner.ts";

interface Result {
  readonly program: Program;
  readonly outcome: Outcome;
  readonly violations: readonly Violation[];
}

async function check(program: Program, builds: Builds): Promise<Result> {
  const outcome = await runProgram(program, builds);
  return { program, outcome, violations: violationsOf(program, outcome) };
}

/** Returns the situations and effects that the programs have met. Throws a report of the first one that fails. */
export async function checkAll(programs: readonly Program[], builds: Builds): Promise<string[]> {
  const seen = new Set<string>();
  for (const program of programs) {
    const result = await check(program, builds);
    if (result.violations.length > 0) throw new Error(reportOf(await shrunk(result, builds)));
    const { books, endings, seen: situations } = result.outcome;
    for (const each of [...situations, ...endings.values(), ...books.effects.map(({ effect }) => effect)])
      seen.add(each);
  }
  return [...seen];
}

async function shrunk(failed: Result, builds: Builds): Promise<Result> {
  let shortest = failed;
  const breaksRule = async (program: Program) => {
    const result = await check(program, builds);
    if (result.violations.some(({ rule }) => rule === failed.violations[0]?.rule)) shortest = result;
    return shortest === result;
  };
  await shrink(failed.program, smallerPrograms, breaksRule, failed.program.sandbox === undefined ? 40 : 5);
  return shortest;
}

function reportOf({ program, outcome: { books, ...rest }, violations }: Result): string {
  return [
    ...violations.map(({ rule, text }) => `${rule}: ${text}`),
    inspect({ program, ...rest, calls: Object.values(books.keys) }, { depth: null, breakLength: 200, compact: 2 }),
    ...books.effects.map(({ at, order, effect, key }) => `minute ${at}: ${order} ${effect} ${key}`),
  ].join("\n");
}
