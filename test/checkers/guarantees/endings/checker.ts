/** The checker of history's own calls: reads, retries and erasures, beside archivers that are late, slow or absent. */

import { runnerOf } from "../../runner/runner.ts";
import { play, type Site } from "./player.ts";
import { generateProgram, type Program } from "./program.ts";

export const { checkAll, checkSeeds, findFaults, programsOf } = runnerOf<Program, Set<string>, Site>({
  generate: generateProgram,
  play,
  situations: (_, situations) => situations,
  shrinking: {
    smaller: (program) => program.actions.map((_, at) => ({ ...program, actions: program.actions.toSpliced(at, 1) })),
    triesMax: () => 150,
  },
  programText: ({ actions, ...settings }) => [settings, ...actions].map((part) => JSON.stringify(part)).join("\n"),
});
