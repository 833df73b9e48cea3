/** Bounds the load of the Failures view, for all queues and viewers together. */

import type { Ports } from "../../core/engine/ports.ts";

/** The bounds of a census. */
export interface CensusLimits {
  /** The jobs, and the bytes of their errors and steps, that it reads in {@link PERIOD_MS}. A page can exceed them. */
  readonly jobs: number;
  readonly bytes: number;
  /** The tallies that it keeps. Above this, it keeps only the largest. */
  readonly tallies: number;
}

/** At a million dead jobs, each range can keep 50 causes. */
export const LIMITS: CensusLimits = { jobs: 20_000, bytes: 16 * 2 ** 20, tallies: 25_000 };
const PERIOD_MS = 2000;

/** A request stops counting after this long, so that a distant server does not make it time out. */
const REQUEST_MS_MAX = 5000;

export const PAGE_JOBS = 250;

/** Finding a page takes up to this many commands, which are charged like jobs. */
const PAGE_COST = 25;

/** What a census may still read. */
export class CensusBudget {
  readonly #ports: Ports;
  readonly #limits: CensusLimits;
  #left = { jobs: 0, bytes: 0, renewsAt: 0 };
  #turn: Promise<unknown> = Promise.resolve();

  constructor(ports: Ports, limits: CensusLimits) {
    this.#ports = ports;
    this.#limits = limits;
  }

  /** Runs one request's counting after the earlier ones, because they change the same tallies. */
  inTurn<Result>(count: (canRead: () => boolean) => Promise<Result>): Promise<Result> {
    const { clock } = this.#ports;
    const endsAt = clock.now() + REQUEST_MS_MAX;
    const counted = this.#turn.then(() => {
      if (clock.now() >= this.#left.renewsAt) this.#left = { ...this.#limits, renewsAt: clock.now() + PERIOD_MS };
      return count(() => this.#left.jobs > 0 && this.#left.bytes > 0 && clock.now() < endsAt);
    });
    this.#turn = counted.catch(() => {});
    return counted;
  }

  charge(commands: number): void {
    this.#left.jobs -= commands;
  }

  /** Also yields to the event loop, which the replies of an embedded engine do not. */
  chargePage({ jobs, bytes }: Record<"jobs" | "bytes", number>): Promise<void> {
    this.charge(PAGE_COST + jobs);
    this.#left.bytes -= bytes;
    return new Promise((resolve) => this.#ports.later(resolve));
  }
}
