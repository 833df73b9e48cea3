/** No limit is exceeded, and a job that waits for a permit is still a waiting job. */

import type { History } from "../history.ts";
import { lineOf, type Program } from "../program.ts";
import { finalScene, replay } from "../scene.ts";

/** Only a full bucket allows twice `max` within one `duration`. */
export function* limitsHold(program: Program, history: History): Iterable<string> {
  for (const [event, scene] of replay(program, history)) {
    if (event.type !== "permit") continue;
    for (const need of event.needs) {
      const { concurrency = Number.POSITIVE_INFINITY, rate } = scene.limits(need);
      const got = `${event.job} got a permit of ${lineOf(need)} at ${event.at}`;
      if (scene.held(need) >= concurrency) yield `${got} beyond its concurrency`;
      const times = rate?.algorithm === "bucket" ? 2 : 1;
      if (rate && scene.chargedAfter(need, event.at - rate.duration) + (need.cost ?? 1) > times * rate.max)
        yield `${got} beyond its rate`;
      if (scene.isPaused(need, event.at)) yield `${got} during a pause`;
    }
  }
}

export function* waitingJobsCountInTheCap(program: Program, history: History): Iterable<string> {
  for (const [event, scene] of replay(program, history)) {
    if (event.type !== "added" || program.laneCap === undefined) continue;
    const { queue, lane, latest } = scene.job(event.job);
    if (lane === undefined || latest !== undefined) continue;
    const running = new Set([...scene.runs.values()].map(({ job }) => job));
    // A job that is between its worker and the server is in neither place, so only a settled scene counts.
    const moved = new Set(history.flatMap((other) => (other.at === event.at && "run" in other ? [other.job] : [])));
    const waiting = scene
      .unfinished()
      .filter((job) => job.queue === queue && job.lane === lane && job.permits === 0)
      .filter((job) => !running.has(job) && !moved.has(job.job));
    if (waiting.length >= program.laneCap) yield `${event.job} was added to a lane with ${waiting.length} waiting jobs`;
  }
}

export function* withdrawnJobsGetNoPermit(program: Program, history: History): Iterable<string> {
  for (const [event, scene] of replay(program, history)) {
    if (event.type !== "permit") continue;
    const { end, permits } = scene.job(event.job);
    if (end === "withdrawn" && permits === 0) yield `${event.job} got a permit after it was cancelled or removed`;
  }
}

/** Each job has one attempt, and a timeout that only just covers its calls. */
export function* waitingUsesNoAttempt(program: Program, history: History): Iterable<string> {
  for (const { job, end, work } of finalScene(program, history).jobs.values()) {
    const isWithdrawn = history.some((event) => event.type === "withdrawn" && event.job === job);
    if (end === "dead" && !work.hangs && !isWithdrawn) yield `${job} died`;
  }
}

export function* newestAddRunsLast(program: Program, history: History): Iterable<string> {
  const scene = finalScene(program, history);
  const last = (type: string) =>
    history
      .flatMap((event) => (event.type === type && "job" in event && scene.job(event.job).latest ? [event.job] : []))
      .at(-1);
  if (last("call") !== last("added")) yield `${last("added")} was added last, but ${last("call")} made the last call`;
}
