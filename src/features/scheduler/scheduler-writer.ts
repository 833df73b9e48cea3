/**
 * Stores a scheduler, with the same result whether or not workers are firing it.
 *
 * Before a rule is replaced, the writer fires what it owes, as a worker would. Nothing of the old rule is then left to
 * store, and workers of any release continue correctly. The write applies only if the scheduler is still as it was
 * read. Otherwise the writer reads it again.
 */

import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { readServerNow } from "../command/server-clock.ts";
import { type FiringPlace, fireOccurrence } from "./fire-occurrence.ts";
import { CATCH_UP_MAX } from "./firing-plan.ts";
import type { UpsertOutcome } from "./job-scheduler.ts";
import { dueEntryOf, Repeats, type ShownRepeat, wholeOf } from "./repeat-commands.ts";
import { assertLimitKept, keptOccurrence, type ScheduleChange, scheduleChange } from "./schedule-change.ts";
import { type RepeatPlan, repeatPairs } from "./scheduler-options.ts";

/** Reads per upsert. Each owed occurrence takes one, and so does each race that is lost. */
const READS_MAX = 2 * CATCH_UP_MAX;

/** A rule with so short a period can fall due during every round trip. After so many tries, it is not waited for. */
const RAPID_MS_MAX = 1000;
const RAPID_TRIES_MAX = 5;

/** A validated and encoded scheduler. */
export interface SchedulerWrite {
  readonly id: string;
  readonly plan: RepeatPlan;
  readonly payload: Bytes;
  /** The job options, in protocol order. */
  readonly jobPairs: readonly Bytes[];
}

/** A change, and the state that it was computed from. */
interface PlannedWrite extends ScheduleChange {
  readonly seen: { readonly rev: number; readonly nextAtMs: number | undefined };
}

/** Creates or updates a scheduler. Throws `invalid_schedule` for a restarted limit, and `server_busy`. */
export async function writeScheduler(
  place: FiringPlace,
  scheduler: SchedulerWrite,
): Promise<{ readonly outcome: UpsertOutcome; readonly firstAtMs: number }> {
  const { id, payload, jobPairs } = scheduler;
  for await (const { mode, plan, firstAtMs, seen } of plans(place, scheduler)) {
    const pairs = [...jobPairs, ...repeatPairs(plan)];
    const content = { everyMs: plan.recurrence.rule.every ?? 0, template: payload, firstAtMs, pairs };
    const outcome = await new Repeats(place.engine).putIfUnchanged(place.queue, id, content, { mode, ...seen });
    if (outcome !== "changed") return { outcome, firstAtMs };
  }
  throw modifiedConcurrently(id);
}

/** Throws the refusal that {@link writeScheduler} would, and stores nothing. It fires what is owed. */
export async function checkScheduler(place: FiringPlace, scheduler: SchedulerWrite): Promise<void> {
  await plans(place, scheduler).next();
}

/** Yields a plan for the current state each time that the last one has proved outdated. */
async function* plans(place: FiringPlace, { id, plan }: SchedulerWrite): AsyncGenerator<PlannedWrite> {
  let startMs: number | undefined;
  let tries = 0;
  for (let reads = 0; reads < READS_MAX; reads++) {
    const [[stored], nowMs] = await Promise.all([
      new Repeats(place.engine).show(place.queue, [bytesOf(id)]),
      readServerNow(place.engine),
    ]);
    startMs ??= nowMs;
    const change = scheduleChange(stored, plan, { serverMs: nowMs, callerMs: place.engine.ports.clock.now() });
    if (stored === undefined) {
      yield { ...change, seen: { rev: 0, nextAtMs: undefined } };
      continue;
    }
    if (stored.nextAtMs > startMs) tries++;
    const isOutrun = tries > RAPID_TRIES_MAX && mayCutShort(stored, change);
    if (change.mode !== "amend" && change.old !== undefined && stored.nextAtMs <= nowMs && !isOutrun) {
      await fireOccurrence(place, dueEntryOf(bytesOf(id), stored), { recurrence: change.old, nowMs });
      continue;
    }
    if (change.isRestart) assertLimitKept(id, stored, plan);
    const rev = wholeOf(stored.record.get("rev")) ?? 0;
    yield { ...change, seen: { rev, nextAtMs: isOutrun ? undefined : keptOccurrence(stored) } };
  }
}

export function modifiedConcurrently(id: string): EchoMQError {
  return new EchoMQError(
    "server_busy",
    `The scheduler ${quote(id)} was modified concurrently: try again, or pause it first`,
  );
}

/** Whether a rapid rule may be replaced in mid-run. What is left of a limit must be known exactly. */
function mayCutShort({ nextAtMs, record }: ShownRepeat, { isRestart, old }: ScheduleChange): boolean {
  const periodMs = (old?.next(nextAtMs) ?? Number.POSITIVE_INFINITY) - nextAtMs;
  return periodMs <= RAPID_MS_MAX && !(isRestart && record.has("limit"));
}
