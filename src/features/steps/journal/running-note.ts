/**
 * The journal's note on the step functions that are running or wait for a permit. It is only for display: no replay
 * reads it.
 *
 * A timer writes it, so a quick step sends nothing. That timer is in the worker, because a function can block a
 * sandbox.
 */

import type { Clock, Timer } from "../../../core/engine/ports.ts";
import { type Bytes, bytesOf, textOf } from "../../../protocol/bytes.ts";
import type { StepCommands } from "./step-commands.ts";

/** How often running functions are checked, and for how long one must have run by then to be listed. */
const CHECK_MS = 1000;
const SLOW_MS = 500;

/** The most functions, and the most limiters, that a note lists. */
const LISTED_MAX = 20;

/**
 * A function works since `startedAt`, or else waits for a permit. A wait has no `limiter` if the step's entry names
 * that already, so that readers count the step once.
 */
export interface Activity {
  readonly startedAt?: number;
  readonly limiter?: string | undefined;
}

/** Journal names with their start times, and limiters with the number of functions that wait for them. */
interface Note {
  readonly steps: [name: string, startedAt: number][];
  readonly permits: [limiter: string, count: number][];
}

/** Keeps the note of one run up to date. */
export class RunningNote {
  readonly #commands: StepCommands;
  readonly #token: number;
  readonly #clock: Clock;
  /** What each function does, and when it started by the worker's clock. Oldest first. */
  readonly #running = new Map<string, Activity & { readonly seenAt: number }>();
  #timer: Timer | undefined;
  #written: Bytes = "";

  constructor(commands: StepCommands, token: number, clock: Clock) {
    this.#commands = commands;
    this.#token = token;
    this.#clock = clock;
  }

  start(name: string, startedAt: number): void {
    this.#running.set(name, { startedAt, seenAt: this.#clock.now() });
    this.#checkLater();
  }

  change(name: string, activity: Activity): void {
    const seenAt = this.#running.get(name)?.seenAt;
    if (seenAt === undefined) return;
    this.#running.set(name, { ...activity, seenAt });
    this.#checkLater();
  }

  /** Leaves the timer running, so that consecutive quick steps share it. */
  end(name: string): void {
    this.#running.delete(name);
    if (this.#running.size > 0) this.#checkLater();
    else this.#write("");
  }

  /** Cancels the next check, because the run has ended. */
  close(): void {
    this.#timer?.cancel();
  }

  #checkLater(): void {
    this.#timer ??= this.#clock.after(CHECK_MS, () => this.#check(), { background: true });
  }

  #check(): void {
    this.#timer = undefined;
    const slowUpTo = this.#clock.now() - SLOW_MS;
    const slow = [...this.#running].filter(([, { seenAt }]) => seenAt <= slowUpTo);
    const steps: Note["steps"] = [];
    const counts = new Map<string, number>();
    for (const [name, { startedAt, limiter }] of slow) {
      if (startedAt !== undefined && steps.length < LISTED_MAX) steps.push([name, Math.floor(startedAt)]);
      if (limiter !== undefined) counts.set(limiter, (counts.get(limiter) ?? 0) + 1);
    }
    const permits = counts.size === 0 ? undefined : [...counts].slice(0, LISTED_MAX);
    const isEmpty = steps.length === 0 && permits === undefined;
    this.#write(isEmpty ? "" : bytesOf(JSON.stringify({ token: this.#token, steps, permits })));
    if (slow.length < this.#running.size) this.#checkLater();
  }

  #write(note: Bytes): void {
    if (note === this.#written) return;
    this.#written = note;
    // The job does not depend on the note, and the write of the step's outcome reports any lasting failure.
    this.#commands.noteRunning(this.#token, note).catch(() => {});
  }
}

/** The note of another run, or a damaged one, lists nothing. */
export function parseRunningNote(note: Bytes, currentToken: number): Note {
  const isPair = ([name, value]: [string, number]) => typeof name === "string" && Number.isFinite(value);
  try {
    const { token, steps = [], permits = [] } = JSON.parse(textOf(note)) as Partial<Note> & { token: number };
    if (token === currentToken) return { steps: steps.filter(isPair), permits: permits.filter(isPair) };
  } catch {
    // It is only for display.
  }
  return { steps: [], permits: [] };
}
