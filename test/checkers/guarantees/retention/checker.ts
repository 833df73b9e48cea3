/** Runs a program under virtual time, and checks after each part of it which failures default retention has kept. */

import type { Handler, JobOptions } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { addDeadEntries } from "../../../support/dead-entries.ts";
import type { Check } from "../../runner/checker.ts";
import { runnerOf } from "../../runner/runner.ts";
import { type Death, type Episode, generateProgram, HOUR_MS } from "./program.ts";

const KEPT = 10_000;
const WEEK_MS = 168 * HOUR_MS;

/** Workers look for old failures every ten minutes, and delete 10,000 after each sweep, which is two minutes here. */
const TRIM_DELAY_MS = 25 * 60_000;

const OPTIONS: Readonly<Record<Death, JobOptions>> = {
  error: {},
  expiry: { expireIn: "1s" },
  deadline: { delay: "1h", deadline: "1s" },
  workflow: {},
  kept: { removeOnFail: false },
  owing: { removeOnFail: { age: "1h" } },
  cancellation: {},
};

interface Program {
  readonly seed: number;
  readonly episodes: readonly Episode[];
}

export const { checkSeeds, check: checkProgram } = runnerOf({
  generate: (seed) => ({ seed, episodes: generateProgram(seed) }),
  play,
});

async function play({ episodes }: Program, build: Build, check: Check): Promise<void> {
  await using world = build.testing.createTestWorld();
  const queue = world.queue("main");
  const fail = () => Promise.reject(new Error("HTTP 503"));
  const handlers: Partial<Record<string, Handler>> = {
    workflow: (_, { step }) => step.run("call", fail),
    owing(_, { step }) {
      const reject = () => Promise.reject(new build.api.UnrecoverableError("No"));
      return step.run("charge", reject, { undo: reject });
    },
    cancellation: async (job, { step }) => {
      await step.run("cancel", () => queue.cancel(job.id).then(() => {}));
      await step.sleep("rest", "1h");
    },
  };
  const work = () =>
    world.worker("main", (job, context) => (handlers[job.name] ?? fail)(job, context), { attempts: 1 });
  const jobs: { readonly id: string; readonly death: Death; readonly at: number }[] = [];
  const outages: { readonly count: number; readonly at: number }[] = [];

  /** Counts the failures that are younger than `ms`, apart from those that were asked to stay. */
  const failuresWithin = (ms: number): number =>
    [...outages, ...jobs.flatMap(({ death, at }) => (isCounted(death) ? { count: 1, at } : []))]
      .filter(({ at }) => world.clock.now() - at < ms)
      .reduce((sum, { count }) => sum + count, 0);

  async function checkFailures(): Promise<void> {
    const { dead } = await queue.getJobCounts("dead");
    for (const { id, death, at } of jobs) {
      const mustStay = death === "kept" || death === "owing" || world.clock.now() - at < WEEK_MS;
      if (mustStay)
        check("recentFailuresStay", (await queue.getState(id)) === "dead", `a job is gone too early: ${death}`);
    }
    const least = Math.max(failuresWithin(WEEK_MS), Math.min(KEPT, failuresWithin(Number.POSITIVE_INFINITY)));
    const uncounted = jobs.filter(({ death }) => !isCounted(death)).length;
    const most = Math.max(KEPT, failuresWithin(WEEK_MS + TRIM_DELAY_MS)) + uncounted;
    check("enoughFailuresStay", dead >= least, `too few failures stay: ${dead} of ${least}`);
    check("oldFailuresGo", dead <= most, `too many failures stay: ${dead} instead of ${most}`);
  }

  for (const { deaths, outageJobs, quietMs, isWorkedOn } of episodes) {
    for (const death of deaths) {
      const { id } = await queue.add(death, {}, OPTIONS[death]);
      jobs.push({ id, death, at: world.clock.now() });
    }
    await world.advance("2s");
    let worker = work();
    await world.advance("2m");
    const outage = { queue: "main", count: outageJobs, diedAt: world.clock.now() };
    await addDeadEntries((parts) => world.connection.command(parts), outage);
    outages.push({ count: outageJobs, at: outage.diedAt });
    await world.advance(TRIM_DELAY_MS);
    await checkFailures();
    if (!isWorkedOn) await worker.close();
    await world.advance(quietMs);
    if (!isWorkedOn) worker = work();
    await world.advance(TRIM_DELAY_MS);
    await checkFailures();
    await worker.close();
  }
}

/** Whether such a job uses up the count of failures. */
function isCounted(death: Death): boolean {
  return death !== "kept" && death !== "owing" && death !== "cancellation";
}
