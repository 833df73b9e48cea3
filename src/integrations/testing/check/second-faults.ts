/**
 * Chooses the faults that follow a first one: in code that only a fault reaches, such as an undo, and where a call is
 * in doubt. Trying every pair would square the number of runs.
 */

import { type Fault, faultsAfter, type Point } from "./fault-plan.ts";
import type { Trial } from "./trial.ts";

export class SecondFaults {
  /** One plan for each situation. */
  readonly plans: Map<string, readonly string[]> = new Map();
  readonly #cleanPlaces: ReadonlySet<string>;
  readonly #isSkipped: (plan: readonly string[]) => boolean;
  /** A lost reply whose retries all fail. That matters only if the function gives up, which its own outage shows. */
  readonly #lostForGood = new Map<Point, readonly string[]>();

  constructor(baseline: Trial, isSkipped: (plan: readonly string[]) => boolean) {
    this.#cleanPlaces = new Set(baseline.injector.points.map(({ place }) => place));
    this.#isSkipped = isSkipped;
  }

  /** Takes the plans that continue the trial of one fault. */
  collect(first: Fault, { injector, watch }: Trial): void {
    const lost = this.#lostForGood.get(first.point);
    if (first.kind === "outage" && watch.hasGivenUp && lost !== undefined) this.#add(`lost ${first.point.place}`, lost);
    const hasThrown = first.kind === "error" || first.kind === "lost-reply";
    for (const { kind, point, name } of faultsAfter(1, injector.points)) {
      const plan = [first.name, name];
      if (kind === first.kind && (kind === "cancel" || kind === "outage")) continue;
      const isSameFunction = point.owner === injector.struck[0]?.point.owner;
      if (!this.#cleanPlaces.has(point.place)) this.#add(`${kind} ${point.place}`, plan);
      else if (kind === "cancel" && hasThrown && isSameFunction)
        this.#add(`doubt ${first.kind} ${first.point.place}`, plan);
      else if (
        kind === "outage" &&
        first.kind === "lost-reply" &&
        isSameFunction &&
        !this.#lostForGood.has(first.point)
      ) {
        this.#lostForGood.set(first.point, plan);
      }
    }
  }

  #add(situation: string, plan: readonly string[]): void {
    if (!this.#isSkipped(plan)) this.plans.getOrInsert(situation, plan);
  }
}
