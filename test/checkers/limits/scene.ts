/** The state that a history implies at one moment: who waits, who holds which permit, and which slots are taken. */

import type { Event } from "./history.ts";
import { type Add, type Limits, lineOf, type Need, type Program, raised } from "./program.ts";

export interface Job extends Add {
  readonly job: string;
  isAdded: boolean;
  hasStarted: boolean;
  /** How the job ended. `withdrawn` is a cancellation or removal. */
  end: "withdrawn" | "completed" | "dead" | undefined;
  /** What it has asked for and not received, also in an earlier run. */
  asked: readonly Need[] | undefined;
  permits: number;
  calls: number;
}

/** Whether a job's next permit goes ahead of others. That of a new step does not. */
export function isStarted({ permits, work }: Job): boolean {
  return permits > 0 && !(work.inStep && work.how === "in turn");
}

interface Run {
  readonly job: Job;
  /** Whether its worker is still the current one. */
  isCurrent: boolean;
  isAsking: boolean;
}

interface Charge {
  readonly at: number;
  readonly cost: number;
  readonly run: number;
  /** The job's calls before this permit. */
  readonly calls: number;
}

export class Scene {
  readonly program: Program;
  readonly jobs = new Map<string, Job>();
  readonly runs = new Map<number, Run>();
  readonly #held = new Map<string, number>();
  readonly #charges = new Map<string, Charge[]>();
  readonly #pausedUntil = new Map<string, number>();
  /** The factor of the current workers' limits, and by line the factor with which a handler last asked. */
  #factor = 1;
  readonly #askedFactors = new Map<string, number>();

  constructor(program: Program) {
    this.program = program;
    for (const step of program.steps) {
      if (step.do !== "add") continue;
      const fresh = { isAdded: false, hasStarted: false, end: undefined, asked: undefined, permits: 0, calls: 0 };
      for (let at = 0; at < step.count; at++) {
        this.jobs.set(`${step.name}-${at}`, { ...step, ...fresh, job: `${step.name}-${at}` });
      }
    }
  }

  apply(event: Event): void {
    if (event.type === "paused") {
      this.#pausedUntil.set(event.limiter, Math.max(event.at + event.ms, this.#pausedUntil.get(event.limiter) ?? 0));
    } else if (event.type === "deployed") {
      this.#factor = event.factor;
      for (const run of this.runs.values()) run.isCurrent = false;
    } else if ("needs" in event) this.#applyToLimiter(event);
    else {
      const job = this.job(event.job);
      if (event.type === "added") job.isAdded = true;
      else if (event.type === "call") job.calls += 1;
      else if (event.type === "stop") this.runs.delete(event.run);
      else if (event.type === "start") {
        job.hasStarted = true;
        this.runs.set(event.run, { job, isCurrent: true, isAsking: false });
      } else if (event.type !== "refused") job.end ??= event.type;
    }
  }

  #applyToLimiter({ type, job: name, run: number, needs, at }: Extract<Event, { needs: unknown }>): void {
    const [job, run] = [this.job(name), this.runs.get(number)];
    if (type !== "release") job.asked = type === "ask" ? needs : undefined;
    if (type !== "release" && run !== undefined) run.isAsking = type === "ask";
    if (type === "permit") job.permits += 1;
    for (const need of needs) {
      const line = lineOf(need);
      if (type === "ask" && run?.isCurrent) this.#askedFactors.set(line, this.#factor);
      if (type !== "ask") this.#held.set(line, this.held(need) + (type === "permit" ? 1 : -1));
      const charges = this.#charges.get(line) ?? [];
      if (type === "permit")
        this.#charges.set(line, [...charges, { at, cost: need.cost ?? 1, run: number, calls: job.calls }]);
      // A permit that ends without a call is refunded.
      if (type === "release")
        this.#charges.set(
          line,
          charges.filter((one) => one.run !== number || one.calls < job.calls),
        );
    }
  }

  job(name: string): Job {
    return this.jobs.get(name)!;
  }

  /** The unfinished jobs, without those that a later add may have replaced. */
  unfinished(): Job[] {
    return [...this.jobs.values()].filter(({ isAdded, end, latest }) => isAdded && !end && !latest);
  }

  /** The highest limits that any process may apply. */
  limits({ limiter }: Need): Limits {
    return raised(this.program.limiters[limiter]!, this.#factor);
  }

  /** The limits that the limiter has certainly seen, because a raised limit reaches it with a call. */
  knownLimits(need: Need): Limits {
    return raised(this.program.limiters[need.limiter]!, this.#askedFactors.get(lineOf(need)) ?? 1);
  }

  held(need: Need): number {
    return this.#held.get(lineOf(need)) ?? 0;
  }

  /** The cost of the permits that were given after a time. */
  chargedAfter(need: Need, time: number): number {
    return (this.#charges.get(lineOf(need)) ?? []).reduce((sum, { at, cost }) => sum + (at > time ? cost : 0), 0);
  }

  isPaused(need: Need, at: number): boolean {
    return (this.#pausedUntil.get(lineOf(need)) ?? 0) > at;
  }

  /** The handlers that occupy the slots of a queue's current worker. */
  running(queue: string): Run[] {
    return [...this.runs.values()].filter(({ job, isCurrent }) => isCurrent && job.queue === queue);
  }

  hasFreeSlot(queue: string): boolean {
    return this.running(queue).length < this.program.workers[queue]!;
  }
}

/** Yields each event with the scene just before it. The scene is one object, which changes as the history goes on. */
export function* replay(program: Program, history: readonly Event[]): Iterable<[Event, Scene]> {
  const scene = new Scene(program);
  for (const event of history) {
    yield [event, scene];
    scene.apply(event);
  }
}

/** The interval between the samples of {@link sample}. */
export const TICK_MS = 100;

/** Yields the scene after all events up to each tick, until `afterMs` after the last event. */
export function* sample(program: Program, history: readonly Event[], afterMs = 0): Iterable<[number, Scene]> {
  const scene = new Scene(program);
  const end = (history.at(-1)?.at ?? 0) + afterMs + TICK_MS;
  let next = 0;
  for (let at = 0; at <= end; at += TICK_MS) {
    while (next < history.length && history[next]!.at <= at) scene.apply(history[next++]!);
    yield [at, scene];
  }
}

export function finalScene(program: Program, history: readonly Event[]): Scene {
  const scene = new Scene(program);
  for (const event of history) scene.apply(event);
  return scene;
}
