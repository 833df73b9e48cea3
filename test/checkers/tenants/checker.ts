/** The checker of tenants: an erasure leaves nothing, loses no refund silently, and changes no other tenant. */

import { runnerOf } from "../runner/runner.ts";
import { ERASED, generateProgram, type Program, smallerPrograms } from "./generator.ts";
import { type History, play, type Site } from "./player.ts";
import { violationsOf } from "./rules.ts";

export const { checkSeeds, programsOf, findFaults } = runnerOf<Program, History, Site>({
  generate: generateProgram,
  play,
  judge: violationsOf,
  situations: (_, { calls, killedCalls, ledger }) => [
    ...(killedCalls > 0 ? ["killed"] : []),
    ...ledger.flatMap((entry) => (entry.startsWith(`refunded ${ERASED}`) ? "refunded" : [])),
    ...calls.flatMap(({ report }) => [
      ...(report.left ?? []).map(({ reason }) => reason),
      ...(["jobs", "pastJobs", "schedulers"] as const).filter((count) => report[count] > 0),
      ...(["givenUp", "notRun", "unchecked"] as const).filter((list) => report[list]?.length),
    ]),
  ],
  shrinking: { smaller: smallerPrograms, triesMax: (_, { isVirtual }) => (isVirtual ? 60 : 0) },
  programText: ({ adds, ...rest }) => [rest, ...adds].map((part) => JSON.stringify(part)).join("\n"),
  historyText: ({ ledger, calls }) =>
    [...ledger, ...calls.map((call) => JSON.stringify({ ...call, open: [...call.open] }))].join("\n"),
});
