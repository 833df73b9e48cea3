/**
 * Mixes jobs that ask to be kept with jobs that bring a small count, while workers prefetch and crash, a campaign is
 * cancelled, and the queue's stored age changes. Some programs end with more kept jobs than the trims can pass.
 */

import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";

const SMALL_COUNT = 3;
const CONCURRENCY = 4;
const TAG = "campaign";

/** No program runs for an hour, or has 5,000 jobs. */
const KEEPING: readonly Api.Retention[] = [false, { age: "1h" }, { age: "1h", count: 5000 }];
const COUNTING: readonly Api.Retention[] = [SMALL_COUNT, { age: "1h", count: SMALL_COUNT }];

function programOf(seed: number, { unitMs }: Target) {
  const { int, ms, chance, oneOf, times } = new Draw(seed, unitMs);
  const keptShare = oneOf(0.1, 0.6);
  return {
    seed,
    unitMs,
    /** Each retention applies to both completed and dead jobs. */
    ofWorkers: oneOf(undefined, undefined, oneOf(...KEEPING), oneOf(...COUNTING)),
    storedAge: oneOf("raised", "lowered"),
    shortAgeMs: ms(80),
    crashLimit: oneOf(1, 3),
    crashAtJob: int(1, 25),
    cancelAfterMs: int(0, 20),
    jobs: times(60, 200, () => ({
      own: chance(0.3) ? undefined : oneOf(...(chance(keptShare) ? KEEPING : COUNTING)),
      fails: chance(0.3),
      isInCampaign: chance(0.1),
    })),
    burst: chance(0.3)
      ? { fails: chance(0.5), own: oneOf(...KEEPING), kept: int(500, 700), step: int(1, 4) }
      : undefined,
  };
}

type Program = ReturnType<typeof programOf>;

export const keptJobs = runnerOf({
  generate: programOf,
  play: (program, target: Target, check) => playOn(target, program, (stage) => run(program, stage, check)),
  situations: (_, met) => met,
});

const both = (retention: Api.Retention | undefined) => ({ removeOnComplete: retention, removeOnFail: retention });
const isAmong = (list: readonly Api.Retention[], retention: Api.Retention | undefined) =>
  list.some((each) => each === retention);

/** Returns the situations that the program has met. */
async function run(program: Program, stage: Stage, check: Check): Promise<string[]> {
  const { api, engine, now, sleep, closing } = stage;
  const { unitMs, ofWorkers, shortAgeMs } = program;
  const name = `${stage.prefix}kept`;
  const queue = closing(new api.Queue(name, { connection: engine, logger: SILENT }));
  const met = new Set<string>();
  const completed = new Set<string>();
  const count = async (set: string) => Number(await engine.command(["ZCARD", `emq:{${name}}:${set}`]));
  const storeAge = (isShort: boolean) =>
    queue.setRetention({ removeOnComplete: { age: isShort ? `${shortAgeMs}ms` : "1h" } });

  async function until(condition: () => Promise<boolean>): Promise<boolean> {
    for (const end = now() + stage.target.patienceMs; now() < end; await sleep(2 * unitMs))
      if (await condition()) return true;
    return false;
  }

  function startWorker(crashAtJob: number): void {
    let started = 0;
    const process = stage.newProcess({ latencyMs: 1 });
    const handler = async ({ data }: Api.WorkerJob) => {
      if (++started === crashAtJob) process.crashAfter(0, () => void worker.close({ timeout: 0 }).catch(() => {}));
      if (!met.has("prefetch") && (await count("active")) > 4 * CONCURRENCY) met.add("prefetch");
      if (data === true) throw new api.UnrecoverableError("No");
    };
    const worker: Api.Worker = new api.Worker(name, handler, {
      ...both(ofWorkers),
      connection: process.connection,
      concurrency: CONCURRENCY,
      crashLimit: program.crashLimit,
      lease: 40 * unitMs,
      heartbeatInterval: 4 * unitMs,
      logger: SILENT,
    });
    worker.on("completed", ({ id }) => completed.add(id)).on("dead", (_, { reason }) => met.add(reason));
    closing(worker);
  }

  await storeAge(program.storedAge === "raised");
  const addedAt = now();
  const added = await queue.addBulk(
    program.jobs.map(({ own, fails, isInCampaign }) => ({
      name: "job",
      data: fails,
      opts: { ...both(own), tags: isInCampaign ? [TAG] : [] },
    })),
  );
  startWorker(program.crashAtJob);
  startWorker(Number.POSITIVE_INFINITY);
  await sleep(program.cancelAfterMs);
  await queue.cancelJobs({ tag: TAG });
  await until(async () => (await count("pending")) === 0);
  await storeAge(program.storedAge === "lowered");
  const wasRaisedInTime = program.storedAge === "raised" && now() < addedAt + shortAgeMs;
  const isDrained = async () => (await count("pending")) + (await count("active")) === 0;
  await until(isDrained);
  await sleep(Math.max(0, addedAt + 1.5 * shortAgeMs - now()));

  const jobs = program.jobs.flatMap(({ own, isInCampaign }, at) =>
    isInCampaign ? [] : { id: added[at]!.id, retention: own ?? ofWorkers },
  );
  const existing = async (some: typeof jobs) =>
    (await Promise.all(some.map(({ id }) => queue.getState(id)))).filter((state) => state !== "absent").length;
  const counted = jobs.filter(({ retention }) => isAmong(COUNTING, retention));
  const stored = jobs.filter(({ id, retention }) => retention === undefined && completed.has(id));
  const kept = jobs.filter(({ retention }) => isAmong(KEEPING, retention));

  // Trimming is gradual, so more jobs with the count have to end. Each can delete ten.
  for (let round = 0; round < program.jobs.length / 5 && (await existing(counted)) > 0; round++) {
    await queue.addBulk([false, true].map((data) => ({ name: "job", data, opts: both(SMALL_COUNT) })));
    await until(isDrained);
  }
  check("countsStillBound", (await existing(counted)) === 0, "jobs beyond a count stay");
  if (program.storedAge === "lowered") {
    const areGone = await until(async () => (await existing(stored)) === 0);
    check("loweredAgeApplies", areGone, "jobs outlive the queue's lowered age");
  } else if (wasRaisedInTime) {
    check("raisedAgeApplies", (await existing(stored)) === stored.length, "jobs are gone before the raised age");
  }
  if (stored.length > 0 && (wasRaisedInTime || program.storedAge === "lowered")) met.add(program.storedAge);
  if (program.burst !== undefined) {
    const { fails, own, step } = program.burst;
    const end = async (length: number, retention: Api.Retention) => {
      const ended = await queue.addBulk(
        Array.from({ length }, () => ({ name: "job", data: fails, opts: both(retention) })),
      );
      await until(isDrained);
      return ended.map(({ id }) => ({ id, retention }));
    };
    kept.push(...(await end(program.burst.kept, own)));
    const later: typeof jobs = [];
    while (later.length < 4 * SMALL_COUNT) later.push(...(await end(step, SMALL_COUNT)));
    check("countsKeepUp", (await existing(later)) <= 2 * SMALL_COUNT, "over twice a count stay behind kept jobs");
    met.add("burst");
  }
  check("keptJobsStay", (await existing(kept)) === kept.length, "jobs that asked to be kept are gone");
  return [...met];
}
