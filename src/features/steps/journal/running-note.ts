/**
 * The journal's note on the step functions that are running. It is only for display: no replay reads it.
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

/** The most functions that a note lists. */
const LISTED_MAX = 20;

/** Keeps the note of one run up to date. */
export class RunningNote {
  readonly #commands: StepCommands;
  readonly #token: number;
  readonly #clock: Clock;
  /** When each function started, by the server's clock and by the worker's. Oldest first. */
  readonly #running = new Map<string, { readonly startedAt: number; readonly seenAt: number }>();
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
    const steps = slow.slice(0, LISTED_MAX).map(([name, { startedAt }]) => [name, Math.floor(startedAt)]);
    this.#write(steps.length === 0 ? "" : bytesOf(JSON.stringify({ token: this.#token, steps })));
    if (slow.length < this.#running.size) this.#checkLater();
  }

  #write(note: Bytes): void {
    if (note === this.#written) return;
    this.#written = note;
    // The job does not depend on the note, and the write of the step's outcome reports any lasting failure.
    this.#commands.noteRunning(this.#token, note).catch(() => {});
  }
}

/** Returns journal names and start times. The note of another run, or a damaged one, lists nothing. */
export function parseRunningNote(note: Bytes, currentToken: number): [name: string, startedAt: number][] {
  try {
    const { token, steps } = JSON.parse(textOf(note)) as { token: number; steps: [string, number][] };
    return token === currentToken ? steps.filter(([name, at]) => typeof name === "string" && Number.isFinite(at)) : [];
  } catch {
    return [];
  }
}
