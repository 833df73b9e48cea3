/** Runs generated outages, judges their ledgers, and shrinks the first program that fails. */

import { inspect } from "node:util";
import { shrink } from "../../guarantees/shrinker.ts";
import type { Target } from "../../guarantees/target.ts";
import { generateProgram, type Program, smallerPrograms } from "./generator.ts";
import { Ledger } from "./ledger.ts";
import { type Violation, violationsOf } from "./rules.ts";
import { runProgram } from "./runner.ts";

export interface Result {
  readonly program: Program;
  readonly ledger: Ledger;
  readonly violations: readonly Violation[];
}

export async function check(program: Program, target: Target): Promise<Result> {
  const ledger = new Ledger();
  const violations = await runProgram(program, target, ledger).then(
    () => violationsOf(program, ledger),
    (error: unknown) => [{ rule: "theProgramEnds", text: inspect(error) }],
  );
  return { program, ledger, violations };
}

/** Returns the kinds of entries that the ledgers had. Throws a report of the first program that fails. */
export async function checkAll(seeds: readonly number[], target: Target): Promise<string[]> {
  const seen = new Set<string>();
  for (let at = 0; at < seeds.length; at += target.parallel) {
    const programs = seeds.slice(at, at + target.parallel).map((seed) => generateProgram(seed, target.isVirtual));
    for (const result of await Promise.all(programs.map((program) => check(program, target)))) {
      if (result.violations.length > 0) throw new Error(reportOf(await shrunk(result, target)));
      for (const { fact, detail } of result.ledger.entries) seen.add(fact).add(detail);
    }
  }
  return [...seen];
}

export async function shrunk(failed: Result, target: Target): Promise<Result> {
  let shortest = failed;
  const breaksRule = async (program: Program) => {
    const result = await check(program, target);
    if (result.violations.some(({ rule }) => rule === failed.violations[0]?.rule)) shortest = result;
    return shortest === result;
  };
  await shrink(failed.program, smallerPrograms, breaksRule, target.isVirtual ? 200 : 10);
  return shortest;
}

export function reportOf({ program, ledger, violations }: Result): string {
  return [
    ...violations.map(({ rule, text }) => `${rule}: ${text}`),
    inspect(program, { depth: null, breakLength: 160 }),
    ...ledger.entries.map(({ order, fact, detail }) => `${order.padEnd(8)} ${fact} ${detail}`),
  ].join("\n");
}
