/** The checker of the recovery from an outage. Its situations are the facts and details of the ledgers. */

import { inspect } from "node:util";
import { runnerOf } from "../../runner/runner.ts";
import type { Target } from "../../runner/target.ts";
import { generateProgram, type Program, smallerPrograms } from "./generator.ts";
import { Ledger } from "./ledger.ts";
import { play } from "./player.ts";
import { violationsOf } from "./rules.ts";

/** A program that does not end has an `error`. It is shrunk like one that breaks any other rule. */
interface Outcome {
  readonly ledger: Ledger;
  readonly error: string | undefined;
}

export const { checkSeeds, programsOf, findFaults } = runnerOf<Program, Outcome, Target>({
  generate: (seed, { isVirtual }) => generateProgram(seed, isVirtual),
  async play(program, target) {
    const ledger = new Ledger();
    return { ledger, error: await play(program, target, ledger).then(() => undefined, inspect) };
  },
  judge: (program, { ledger, error }) =>
    error === undefined ? violationsOf(program, ledger) : [{ rule: "theProgramEnds", text: error }],
  situations: (_, { ledger }) => ledger.entries.flatMap(({ fact, detail }) => [fact, detail]),
  shrinking: { smaller: smallerPrograms, triesMax: (_, { isVirtual }) => (isVirtual ? 200 : 10) },
  historyText: ({ ledger }) =>
    ledger.entries.map(({ order, fact, detail }) => `${order.padEnd(8)} ${fact} ${detail}`).join("\n"),
});
