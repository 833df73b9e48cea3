/** Random programs on the example's own code. `ECHOMQ_PROGRAMS` and `ECHOMQ_SEED` choose other programs. */

import { expect, it } from "vitest";
import { rounds } from "../../../support/random/rounds.ts";
import { SEED } from "../../../support/random/seed.ts";
import { type Edit, loadPipeline } from "./pipeline-code.ts";
import { runProgram } from "./random-program.ts";

const PROGRAMS = Number(process.env["ECHOMQ_PROGRAMS"] ?? rounds(100));

it.each(Array.from({ length: PROGRAMS }, (_, at) => SEED + at))("program %i keeps the rules", async (seed) => {
  await runProgram(await loadPipeline(), seed);
});

const MISTAKES: readonly { mistake: string; edit: Edit; finding: string }[] = [
  {
    mistake: "a key without the tenant",
    edit: ["({ tenant, id }) =>", '({ id }, tenant = "") =>'],
    finding: "ends on an old version",
  },
  {
    mistake: "no cancellation",
    edit: ['await runs.cancelJobs({ tag }, { reason: "superseded" });', ""],
    finding: "ends on an old version",
  },
  {
    mistake: "an unconditional publish",
    edit: ["if (version <= row.liveVersion) return;", ""],
    finding: "publishes an older version",
  },
  {
    mistake: "batches that read the newest text",
    edit: [
      "this.#chunksOf(draft, batch).map(({ text }) => text)",
      'this.drafts.get(draft)?.row.text.split("\\n").slice(batch * BATCH_SIZE, (batch + 1) * BATCH_SIZE) ?? []',
    ],
    finding: "damages the live version",
  },
  {
    mistake: "a publish that keeps older drafts",
    edit: ["&& id !== draft) this.drafts.delete(id);", ");"],
    finding: "leaves a draft behind",
  },
];

it.each(MISTAKES)("the programs find $mistake", async ({ edit, finding }) => {
  const pipeline = await loadPipeline(edit);
  let found = "";
  for (let seed = 1; seed <= 100 && !found.includes(finding); seed++)
    found = await runProgram(pipeline, seed).then(() => "", String);
  expect(found).toContain(finding);
});
