/** Checks ledgers against the rule that a cancelled job can be replaced at once. */

import type { Target } from "../target.ts";
import { generateProgram, type Program } from "./program.ts";
import { LAST_NOTE, type Ledger, runProgram } from "./runner.ts";

function* lastRequestRuns({ kind, requests }: Program, { effects, outcomes, warnings }: Ledger): Iterable<string> {
  const last = requests.length - 1;
  const isDropped = (outcome: string) => outcome === "duplicate" || outcome === "deduplicated";
  if (outcomes.some(isDropped) !== warnings.includes("dropped_add")) yield "the warning does not match the outcomes";
  if (kind === "plain jobId" && isDropped(outcomes[last]!)) return;
  const expected = ["reserve", `read ${LAST_NOTE}`, ...(kind === "send with add" ? [`read first ${last}`] : [])];
  for (const did of expected) {
    const count = effects.filter((effect) => effect.request === last && effect.did === did).length;
    if (count !== 1) yield `the last request did "${did}" ${count} times`;
  }
}

function* nothingOverlapsAnUndo({ effects }: Ledger): Iterable<string> {
  for (const [at, { request, did }] of effects.entries()) {
    const before = effects[at - 1];
    if (before === undefined || before.request === request) continue;
    if (before.request > request) yield `request ${request} did "${did}" after request ${before.request} had started`;
    else if (before.did !== "undone") yield `request ${request} started before request ${before.request} was undone`;
  }
}

function* messagesAreReadOnce({ effects }: Ledger): Iterable<string> {
  const reads = effects.map(({ did }) => did).filter((did) => did.startsWith("read "));
  for (const [at, did] of reads.entries()) if (reads.indexOf(did) < at) yield `"${did}" happened twice`;
}

/** Runs and checks the programs of these seeds. Throws a report of the first that fails. */
export async function checkReplacements(target: Target, given: Iterable<number>): Promise<void> {
  const seeds = [...given];
  const work = async () => {
    for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) {
      const program = generateProgram(seed, target.unitMs);
      const ledger = await runProgram(program, target);
      const violations = [
        ...lastRequestRuns(program, ledger),
        ...nothingOverlapsAnUndo(ledger),
        ...messagesAreReadOnce(ledger),
      ];
      if (violations.length === 0) continue;
      seeds.length = 0;
      throw new Error([...violations, JSON.stringify(program), JSON.stringify(ledger)].join("\n"));
    }
  };
  await Promise.all(Array.from({ length: target.parallel }, work));
}
