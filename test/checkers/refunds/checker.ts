/** The checker of refunds: every charge is shipped, refunded, or named by a failed clean-up or a blocked job. */

import { runnerOf } from "../runner/runner.ts";
import { generateProgram, type Program, smallerPrograms } from "./generator.ts";
import { type History, play, type Site } from "./player.ts";
import { violationsOf } from "./rules.ts";

export const { checkSeeds, programsOf, findFaults } = runnerOf<Program, History, Site>({
  generate: generateProgram,
  play,
  judge: violationsOf,
  situations: (_, { ledger, jobs }) => [
    ...ledger.entries.map(({ fact }) => fact),
    ...jobs.map(({ blocked, cleanUp }) => (blocked ? "blocked" : `clean-up ${cleanUp}`)),
    ...jobs.flatMap(({ cleanUp, lastError = "" }) =>
      cleanUp === "failed" ? [...lastError.matchAll(/"(charge|ship|give)-/g)].map(([, step]) => `named ${step}`) : [],
    ),
  ],
  shrinking: { smaller: smallerPrograms, triesMax: (_, { isVirtual }) => (isVirtual ? 100 : 0) },
  historyText: ({ ledger, jobs }) =>
    [
      ...ledger.entries.map(({ at, fact, subject }) => `${at.toFixed(1).padStart(6)} ${fact} ${subject}`),
      ...jobs.map((job) => JSON.stringify(job)),
    ].join("\n"),
});
