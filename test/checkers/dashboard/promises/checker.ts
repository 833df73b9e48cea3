/** Checks that what the dialogs of Cancel, a rerun, a message and End sleep promise is what then happens. */

import { runnerOf } from "../../runner/runner.ts";
import { generateProgram, type Program, smallerPrograms } from "./generator.ts";
import { type History, play, type Site } from "./player.ts";

export const { checkSeeds, programsOf, findFaults } = runnerOf<Program, History, Site>({
  generate: generateProgram,
  play,
  situations: (_, { situations }) => situations,
  shrinking: { smaller: smallerPrograms, triesMax: () => 100 },
  programText: (program) => JSON.stringify(program),
  historyText: ({ shown, ledger }) =>
    [
      ...shown.map((reply) => JSON.stringify(reply)),
      ...ledger.map(({ fact, name, key }) => `${fact} ${name} ${key}`),
    ].join("\n"),
});
