/**
 * Adds uneven bursts under the rate of a queue, its lanes, a name or a limiter, beside prefetch, retries, halts and
 * crashes. No `duration` may have more than `max` starts, and every job must run.
 */

import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";

/** A start of `cost` units, at some time from `from` to `to`, under the rate that `subject` names. */
interface Start {
  readonly subject: string;
  readonly from: number;
  readonly to: number;
  readonly cost: number;
}

function programOf(seed: number, { isVirtual }: Target) {
  const { int, chance, oneOf, times } = new Draw(seed, 1);
  // A trickle that is far below its rate is prefetched, until a burst of quick jobs uses up the rest.
  const isPrefetching = isVirtual && seed % 4 === 0;
  const max = isPrefetching ? int(600, 700) : oneOf(1, 3, 20, 40);
  const duration = isVirtual ? 1000 : 300;
  const burst = (afterMs: number, count: number, runMs: number) => ({
    afterMs,
    count,
    runMs,
    cost: isPrefetching ? 1 : oneOf(1, 1, Math.min(2, max)),
    failsOnce: !isPrefetching && chance(0.2),
    trouble: oneOf("none", "none", "halt", "crash"),
    crashCalls: int(0, 6),
  });
  return {
    seed,
    owner: isPrefetching ? "queue" : oneOf("queue", "lanes", "lane", "name", "limiter"),
    rate: { max, duration: `${duration}ms`, algorithm: oneOf("window", "sliding") },
    duration,
    lanes: isPrefetching ? [undefined] : oneOf([undefined], ["a"], ["a", "b", undefined]),
    workers: isPrefetching ? 1 : int(1, 3),
    concurrency: isPrefetching ? 5 : int(1, 10),
    bursts: isPrefetching
      ? [{ ...burst(0, int(120, 150), 15), trouble: "none" }, burst(800, max, 0)]
      : [burst(0, 1, 1), ...times(2, 3, () => burst(int(0, duration), int(1, max + 2), oneOf(0, 6, 30)))],
  } as const;
}

type Program = ReturnType<typeof programOf>;

export const rates = runnerOf({
  generate: programOf,
  play: (program, target: Target, check) => playOn(target, program, (stage) => run(program, stage, check)),
});

/** The most units that have certainly started within one `duration`. */
function peakOf(starts: readonly Start[], duration: number): number {
  const unitsFrom = (first: Start) =>
    starts
      .filter(({ subject, from, to }) => subject === first.subject && from >= first.from && to < first.from + duration)
      .reduce((sum, { cost }) => sum + cost, 0);
  return Math.max(0, ...starts.map(unitsFrom));
}

async function run(program: Program, stage: Stage, check: Check): Promise<void> {
  const { owner, rate, lanes, concurrency } = program;
  const { api, engine, now, sleep, target } = stage;
  const name = `${stage.prefix}q`;
  const queue = stage.closing(new api.Queue(name, { connection: engine, logger: SILENT }));
  if (owner === "lane") for (const lane of ["a", "b"]) await queue.lane(lane).rate(rate);
  else
    await queue.setLimits(
      { queue: { rate }, lanes: { lanes: { rate } }, name: { names: { sms: rate } }, limiter: {} }[owner],
    );

  const starts = new Map<string, Start>();
  const unfinished = new Set<number>();
  const noteClaim = async ({ id, lane, token }: Api.WorkerJob, cost: number) => {
    const subject = owner === "lane" || owner === "lanes" ? lane : "";
    // In real time, only the server's clock is exact.
    const at = target.isVirtual ? now() : (await queue.getJob(id))?.startedAt?.getTime();
    const key = `${id} ${target.isVirtual ? token : at}`;
    if (subject !== undefined && at !== undefined) starts.set(key, { subject, from: at, to: at, cost });
  };
  const startWorker = () => {
    const process = stage.newProcess();
    const { connection } = process;
    const limiter = new api.Limiter(name, { connection, rate, logger: SILENT });
    const handler = async (job: Api.WorkerJob, context: Api.Context) => {
      const { number, runMs, cost, failsOnce } = job.data as Program["bursts"][number] & { number: number };
      // The server rounds its time down.
      const from = now() - (target.isVirtual ? 0 : 1);
      const noteCall = () => void starts.set(`${job.id} ${job.token}`, { subject: "", from, to: now(), cost });
      await (owner === "limiter" ? limiter.run(context, noteCall, { cost }) : noteClaim(job, cost));
      if (runMs > 0) await sleep(runMs + (number % 7));
      if (failsOnce && job.attempt === 1) throw new Error("The first attempt fails");
      unfinished.delete(number);
    };
    const options = { connection, concurrency, lease: 40 * target.unitMs, crashLimit: 99, logger: SILENT };
    return { process, worker: new api.Worker(name, handler, options).on("error", () => {}) };
  };
  const fleet = Array.from({ length: program.workers }, startWorker);

  let added = 0;
  await stage.inTurn(program.bursts, async (burst) => {
    const jobs = Array.from({ length: burst.count }, (_, at) => {
      unfinished.add(++added);
      const opts = {
        lane: lanes[at % lanes.length],
        attempts: 9,
        backoff: "5ms",
        ...(burst.cost > 1 && { cost: burst.cost }),
      };
      return { name: "sms", data: { ...burst, number: added }, opts };
    });
    await queue.addBulk(jobs);
    if (burst.trouble === "crash")
      fleet.at(-1)?.process.crashAfter(burst.crashCalls, () => void fleet.push(startWorker()));
    if (burst.trouble !== "halt") return;
    const doomed = { name: "sms", data: { runMs: 0, cost: 1 }, opts: { lane: lanes[0], tags: ["doomed"] } };
    await queue.addBulk([doomed, doomed]);
    await queue.cancelJobs({ tag: "doomed" });
  });
  for (const until = now() + target.patienceMs; unfinished.size > 0 && now() < until;) await sleep(target.unitMs);

  const peak = peakOf([...starts.values()], program.duration);
  check("The rate was exceeded", peak <= rate.max, `${peak} units started within one duration`);
  check("Jobs never ran", unfinished.size === 0);
  check("No start was seen", peak > 0 || lanes[0] === undefined);
  for (const { process } of fleet) process.heal();
  for (const { process, worker } of fleet) {
    // The calls of a crashed process never return.
    const closed = worker.close({ timeout: 0 });
    if (!process.isCrashed) await closed;
  }
}
