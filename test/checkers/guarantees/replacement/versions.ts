/** Programs add versions of a document under one deduplication ID, while its earlier runs are retried and cancelled. */

import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";
import { JOB_ID, KINDS } from "./program.ts";

const REPLACING = ["replace and keep last", "debounce", "replace", "keep last"] as const;

/** The kinds that promise to run the newest data. The other may drop an add. */
const NEVER_DROPPING: readonly string[] = REPLACING.slice(0, 3);

/** How long the line may take to finish, in units. */
const PATIENCE_UNITS = 1200;

interface Version {
  readonly number: number;
  /** Where its first run dies. */
  readonly dies: "never" | "before its steps" | "after a step";
}

function generate(seed: number, unitMs: number) {
  const { chance, int, ms, oneOf, times } = new Draw(seed, unitMs);
  const action = () => ({
    afterMs: chance(0.4) ? 0 : ms(1, 5),
    does: oneOf("add", "add", "add", "add two", "retry", "retry", "retry", "cancel", "remove"),
    dies: oneOf("never", "before its steps", "after a step", "after a step"),
    /** Chooses the job to retry, cancel or remove. */
    pick: int(0, 100),
  });
  const kind = REPLACING[seed % REPLACING.length]!;
  // A run keeps what it has parsed in a step, or in a child.
  const usesChild = chance(0.3);
  // A debounce does not pass a `jobId` on from a running job, so an add with it is a duplicate.
  const hasJobId = kind !== "debounce" && chance(0.4);
  return { seed, kind, usesChild, hasJobId, workMs: ms(3, 15), undoMs: ms(0, 4), actions: times(6, 20, action) };
}

type Program = ReturnType<typeof generate>;

export const { checkSeeds: checkVersions } = runnerOf({
  generate: (seed, { unitMs }: Target) => generate(seed, unitMs),
  play: (program, target, check) => playOn(target, program, (stage) => run(program, stage, check)),
});

/** Runs a program, and adds a last version. */
async function run(program: Program, stage: Stage, check: Check): Promise<void> {
  const { api, engine, prefix, target, sleep } = stage;
  const published: number[] = [];
  const died = new Set<number>();
  const handler: Api.Handler = async ({ data }, { step, children }) => {
    const { number, dies } = data as Version;
    const die = (place: Version["dies"]) => {
      if (dies !== place || died.has(number)) return;
      died.add(number);
      throw new api.UnrecoverableError("A bug");
    };
    die("before its steps");
    const parse = async () =>
      (await children.run({ text: { queueName: `${prefix}parsers`, name: "parse", data: number } })).text;
    const parsed = await (program.usesChild ? parse() : step.run("parse", () => number));
    check("runsKeepTheirVersion", parsed === number, `version ${number} replayed a step of version ${String(parsed)}`);
    if (program.usesChild) die("after a step");
    await step.run("check", () => die("after a step"));
    await step.run("embed", () => {}, { undo: () => sleep(program.undoMs) });
    await step.sleep("work", program.workMs);
    await step.run("publish", () => void published.push(number));
  };
  const options = { connection: engine, logger: SILENT };
  const queue = stage.closing(new api.Queue(`${prefix}documents`, options));
  stage.closing(new api.Worker(`${prefix}parsers`, ({ data }) => data, options));
  stage.closing(new api.Worker(queue.name, handler, { ...options, concurrency: 4 }));
  const ids = new Set<string>();
  let number = 0;
  const add = async (...deaths: Version["dies"][]) => {
    const opts = { ...KINDS[program.kind], ...(program.hasJobId && { jobId: JOB_ID, replaceFinished: true }) };
    const jobs = await queue.addBulk(
      deaths.map((dies) => ({ name: "ingest", data: { number: ++number, dies }, opts })),
    );
    for (const { id } of jobs) ids.add(id);
    return jobs.at(-1)!.outcome;
  };
  const jobsIn = async (...states: string[]) => {
    const found = await Promise.all([...ids].map((id) => queue.getState(id)));
    return [...ids].filter((_, at) => states.includes(found[at]!));
  };
  const unfinished = () => jobsIn("pending", "scheduled", "active", "awaiting_children");
  for (const { afterMs, does, dies, pick } of program.actions) {
    await sleep(afterMs);
    if (does === "add") await add(dies);
    else if (does === "add two") await add("never", dies);
    else {
      const candidates = await (does === "cancel" ? unfinished() : jobsIn(does === "retry" ? "dead" : "scheduled"));
      const id = candidates[pick % candidates.length];
      if (id === undefined) continue;
      await (does === "retry" ? queue.retry(id, { force: true }) : queue[does](id)).catch(onlyIfUndosForbidIt);
    }
  }
  const isDropped = ["deduplicated", "duplicate"].includes(await add("never"));
  for (let units = 0; units < PATIENCE_UNITS && (await unfinished()).length > 0; units++) await sleep(target.unitMs);
  check("everyJobFinishes", (await unfinished()).length === 0);
  if (isDropped) check("theLastVersionIsKept", !NEVER_DROPPING.includes(program.kind));
  else check("theLastVersionRunsLast", published.at(-1) === number, `${number} is not last: ${published.join()}`);
}

/** A job that owes an undo is not removed, and one that has run it is not retried. */
function onlyIfUndosForbidIt(error: { readonly details?: { readonly reason?: unknown } }): void {
  if (error.details?.reason !== "undo_owed" && error.details?.reason !== "over") throw error as Error;
}
