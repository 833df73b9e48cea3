/**
 * Runs programs under virtual time, and compares the jobs that ran and the upserts that were refused with the model.
 */

import { expect } from "vitest";
import type { RepeatOptions } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { Model } from "./model.ts";
import { type Program, programFor, type Schedule, START_MS } from "./program.ts";

/** Returns the rules that the programs have met. `mayRun` can leave out programs that a release does not accept. */
export async function checkSchedules(
  build: Build,
  seeds: Iterable<number>,
  mayRun: (program: Program) => boolean = () => true,
): Promise<Set<string>> {
  const seen = new Set<string>();
  for (const seed of seeds) {
    const program = programFor(seed);
    if (!mayRun(program)) continue;
    for (const rule of await check(build, program, `seed ${seed}: ${JSON.stringify(program)}`)) seen.add(rule);
  }
  return seen;
}

async function check(build: Build, { schedule, steps }: Program, label: string): Promise<Set<string>> {
  await using world = build.testing.createTestWorld({ now: START_MS });
  const queue = world.queue("billing");
  const model = new Model(schedule);
  const runs: number[] = [];
  let workers: { close(): Promise<unknown> }[] = [];
  const start = () => world.worker("billing", (job) => void runs.push(job.scheduledAt!.getTime()));
  const upsert = (wanted: Schedule) => queue.upsertJobScheduler("plan", optionsOf(wanted));
  await upsert(schedule);
  for (const [at, step] of steps.entries()) {
    if (step.op === "wait") {
      await world.clock.advance(step.ms);
      model.wait(step.ms, workers.length > 0);
    } else if (step.op === "upsert") {
      const wanted = { ...model.schedule, ...step.change };
      const outcome = await upsert(wanted).then(() => "accepted", codeOf);
      expect(outcome, `The limit is not kept at step ${at}, ${label}`).toBe(
        model.upsert(wanted) ? "accepted" : "invalid_schedule",
      );
    } else if (step.op === "start") workers.push(start(), start());
    else if (step.op === "stop") {
      await Promise.all(workers.map((worker) => worker.close()));
      workers = [];
    } else if (step.op === "skip") {
      if (model.skip()) await queue.skipJobScheduler("plan");
    } else {
      await queue[`${step.op}JobScheduler`]("plan");
      model[step.op]();
    }
    // Workers that have just started race with a change of zone for the runs that are owed.
    const next = steps[at + 1];
    const isRace = step.op === "start" && next?.op === "upsert" && Object.keys(next.change).join() === "tz";
    if (workers.length > 0 && !isRace) {
      await world.clock.advance(0);
      model.fire();
    }
  }
  const times = (list: number[]) => list.map((ms) => new Date(ms).toISOString()).sort();
  expect(times(runs), `A run is repeated or skipped, ${label}`).toEqual(times(model.runs));
  return model.seen;
}

function optionsOf({ rule, tz, missed, limit }: Schedule): RepeatOptions {
  const shared = { tz, missed, ...(limit === undefined ? {} : { limit }) };
  if (rule.kind === "interval") return { every: `${rule.days} days`, startDate: rule.start, ...shared };
  return { pattern: `0 ${rule.kind === "daily" ? rule.hours.join() : "*"} * * *`, ...shared };
}

function codeOf(error: unknown): unknown {
  return (error as { code?: unknown }).code ?? error;
}
