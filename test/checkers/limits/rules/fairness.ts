/** Among the jobs that have asked, a free permit goes to the one that the queue would claim next. */

import type { History } from "../history.ts";
import { lineOf, type Need, type Program, QUIET_LANE } from "../program.ts";
import { isStarted, type Job, replay, type Scene } from "../scene.ts";

/** How one kind of waiting job is protected from others. */
interface Precedence {
  readonly isProtected: (waiter: Job, scene: Scene) => boolean;
  /** Names the group of a job that should not pass the waiter often; `undefined` if it may. */
  readonly rivalOf: (waiter: Job, other: Job) => string | undefined;
  /** Whether a permit for this job was the waiter's turn, so that the count starts again. */
  readonly isTurnOf?: (waiter: Job, other: Job) => boolean;
  /** Replaces the bound that follows from the limits. */
  readonly passesMax?: number;
}

/** The permits that may already be on offer to others when a job asks, and one turn. */
function passesMax(need: Need, scene: Scene): number {
  const { concurrency = Number.POSITIVE_INFINITY, rate } = scene.limits(need);
  return Math.min(concurrency, rate?.max ?? concurrency) + 1;
}

/** Counts the first permits that go to rivals while a job waits for the same limiter alone. */
function* overtakes(program: Program, history: History, precedence: Precedence): Iterable<string> {
  const counts = new Map<Job, Map<string, number>>();
  for (const [event, scene] of replay(program, history)) {
    if (event.type !== "permit") continue;
    const other = scene.job(event.job);
    counts.delete(other);
    for (const waiter of scene.unfinished()) {
      const need = waiter.asked?.length === 1 ? waiter.asked[0] : undefined;
      if (need === undefined || waiter === other || !event.needs.map(lineOf).includes(lineOf(need))) continue;
      if (precedence.isTurnOf?.(waiter, other)) counts.delete(waiter);
      const rival = precedence.rivalOf(waiter, other);
      if (rival === undefined || isStarted(other) || !precedence.isProtected(waiter, scene)) continue;
      const own = counts.get(waiter) ?? new Map<string, number>();
      const count = (own.get(rival) ?? 0) + 1;
      counts.set(waiter, own.set(rival, count));
      if (count === (precedence.passesMax ?? passesMax(need, scene)) + 1)
        yield `${waiter.job} was passed ${count} times by ${rival}, last at ${event.at}`;
    }
  }
}

/** A job cannot take an offer while its worker is full. */
function canTakeFirstPermit(job: Job, scene: Scene): boolean {
  return !isStarted(job) && scene.hasFreeSlot(job.queue);
}

function isSameLane(one: Job, other: Job): boolean {
  return one.queue === other.queue && one.lane === other.lane;
}

export function prioritiesHold(program: Program, history: History): Iterable<string> {
  return overtakes(program, history, {
    isProtected: canTakeFirstPermit,
    rivalOf: (waiter, other) =>
      isSameLane(waiter, other) && (other.priority ?? 0) > (waiter.priority ?? 0) ? "a lower priority" : undefined,
  });
}

export function lanesTakeTurns(program: Program, history: History): Iterable<string> {
  return overtakes(program, history, {
    isProtected: canTakeFirstPermit,
    rivalOf: (waiter, other) =>
      waiter.queue === other.queue && waiter.lane !== other.lane ? `the lane ${other.lane ?? "(none)"}` : undefined,
    isTurnOf: isSameLane,
  });
}

export function queuesTakeTurns(program: Program, history: History): Iterable<string> {
  return overtakes(program, history, {
    isProtected: canTakeFirstPermit,
    rivalOf: (waiter, other) => (waiter.queue === other.queue ? undefined : `the queue ${other.queue}`),
    isTurnOf: (waiter, other) => waiter.queue === other.queue,
  });
}

/** Beside one backlog in up to three queues, however many permits a rate limit can give at once. */
export function secondTenantStartsSoon(program: Program, history: History): Iterable<string> {
  return overtakes(program, history, {
    isProtected: ({ lane }) => lane === QUIET_LANE,
    rivalOf: () => "the backlog",
    passesMax: 5,
  });
}

/** Applies while the handler waits in place. */
export function startedWorkGoesFirst(program: Program, history: History): Iterable<string> {
  return overtakes(program, history, {
    isProtected: (waiter, scene) =>
      isStarted(waiter) && [...scene.runs.values()].some(({ job, isAsking }) => job === waiter && isAsking),
    rivalOf: () => "new jobs",
  });
}
