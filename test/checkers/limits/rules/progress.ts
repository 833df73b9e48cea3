/** Within a stated bound, every job that can run does. */

import type { History } from "../history.ts";
import { callsOf, lineOf, type Need, type Program } from "../program.ts";
import { finalScene, isStarted, type Job, type Scene, sample, TICK_MS } from "../scene.ts";

/** How long a permit may stay unused: an offer to each of two other queues lapses, and a worker polls. */
const UNUSED_MS_MAX = 3500;

/** How long a job that needs no permit may wait while slots are free or only wait for a first permit. */
const HELD_UP_MS_MAX = 500;

/** A handler that gives up its wait for a later permit repeats its earlier calls. */
const REPEATS_MAX = 3;

export function* everyJobFinishes(program: Program, history: History): Iterable<string> {
  for (const { job } of finalScene(program, history).unfinished()) yield `${job} did not finish`;
}

export function* callsDoNotLoop(program: Program, history: History): Iterable<string> {
  for (const { job, calls, work } of finalScene(program, history).jobs.values()) {
    if (calls > REPEATS_MAX * callsOf(work)) yield `${job} made ${calls} calls instead of ${callsOf(work)}`;
  }
}

/** Yields each job for which `holds` is true without interruption for longer than `ms`. */
function* lasting(
  program: Program,
  history: History,
  ms: number,
  holds: (job: Job, scene: Scene, at: number) => boolean,
): Iterable<string> {
  const spans = new Map<Job, number>();
  for (const [at, scene] of sample(program, history, ms + TICK_MS)) {
    for (const job of scene.unfinished()) {
      const span = holds(job, scene, at) ? (spans.get(job) ?? 0) + TICK_MS : 0;
      if (span === ms + TICK_MS) yield `${job.job} waited from ${at - ms} to ${at}`;
      spans.set(job, span);
    }
  }
}

/**
 * Whether the permits that handlers received leave room for the costliest call. Every algorithm then allows it, so this
 * also finds a permit that outlives its run, and a charge for a call that was not made.
 */
function isFree(need: Need, scene: Scene, at: number): boolean {
  const { concurrency = Number.POSITIVE_INFINITY, rate } = scene.knownLimits(need);
  if (scene.isPaused(need, at) || scene.held(need) >= concurrency) return false;
  const needs = [...scene.jobs.values()].flatMap(({ asked = [] }) => asked);
  const cost = Math.max(1, ...needs.map((other) => (lineOf(other) === lineOf(need) ? (other.cost ?? 1) : 1)));
  return rate === undefined || scene.chargedAfter(need, at - rate.duration) + cost <= rate.max;
}

export function* permitsAreNotLeftUnused(program: Program, history: History): Iterable<string> {
  const couldRun = ({ asked, queue, work }: Job, scene: Scene, at: number) =>
    asked !== undefined && scene.hasFreeSlot(queue) && work.needs.every((need) => isFree(need, scene, at));
  for (const text of lasting(program, history, UNUSED_MS_MAX, couldRun)) yield `${text} while its permits were free`;
}

export function* jobsWithoutPermitsAreNotHeldUp(program: Program, history: History): Iterable<string> {
  const couldRun = ({ hasStarted, queue, work }: Job, scene: Scene) =>
    work.needs.length === 0 &&
    !hasStarted &&
    scene.running(queue).filter(({ job, isAsking }) => !isAsking || isStarted(job)).length < program.workers[queue]!;
  for (const text of lasting(program, history, HELD_UP_MS_MAX, couldRun)) yield `${text}, but needs no permit`;
}
