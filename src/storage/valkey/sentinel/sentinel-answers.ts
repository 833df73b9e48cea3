/**
 * Decides which sentinel to believe when they disagree (docs/operate/durability.md#sentinel-failover).
 *
 * A sentinel whose own answer has just changed is ahead of the others, which name the old primary for a moment longer.
 * At any other time the majority is right, because a sentinel that was cut off can name a former primary for good.
 * Trying the sentinels in turn would not be safe: that server may still accept writes.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import { type Address, addressText } from "../cluster/address.ts";

/** How long a switch counts for more than the majority, in ms. Sentinels tell each other within two seconds. */
export const SWITCH_TRUST_MS = 4000;

/** The primary that each sentinel of one connection named last. */
export class SentinelAnswers {
  /** Called once for each sentinel that learns of a new primary, and when a late answer completes a majority. */
  onSwitch: (primary: Address) => void = () => {};
  readonly #clock: Clock;
  readonly #named = new Map<Address, Address>();
  #sentinels: readonly Address[];
  #lastSwitch: { readonly primary: Address; readonly at: number } | undefined;

  constructor(sentinels: readonly Address[], clock: Clock) {
    this.#sentinels = sentinels;
    this.#clock = clock;
  }

  /** In a tie, the earlier one is believed. */
  get sentinels(): readonly Address[] {
    return this.#sentinels;
  }

  /** The new primary, if a sentinel has just switched to it. */
  get announced(): Address | undefined {
    const last = this.#lastSwitch;
    return last !== undefined && Math.abs(this.#clock.now() - last.at) < SWITCH_TRUST_MS ? last.primary : undefined;
  }

  /**
   * Call this before asking a sentinel, and the result with its answer. An announcement may be handled first, even one
   * that followed on the same socket. The answer is then ignored, because it would count as a switch back.
   */
  expectAnswer(sentinel: Address): (primary: Address | undefined) => void {
    const before = this.#named.get(sentinel);
    return (primary) => {
      if (primary !== undefined && this.#named.get(sentinel) === before) this.note(sentinel, primary);
    };
  }

  note(sentinel: Address, primary: Address): void {
    if (this.#names(sentinel, primary)) return;
    const isSwitch = this.#named.has(sentinel);
    this.#named.set(sentinel, primary);
    if (!isSwitch) {
      const most = this.mostNamed(new Set(this.#named.keys()));
      if (most?.isMajority === true && this.announced === undefined) this.onSwitch(most.primary);
      return;
    }
    this.#lastSwitch = { primary, at: this.#clock.now() };
    this.#sentinels = [sentinel, ...this.#sentinels.filter((other) => other !== sentinel)];
    this.onSwitch(primary);
  }

  /** Lets another server win the next tie, because this one is unreachable or a replica. */
  noteUnusable(primary: Address): void {
    const rank = (sentinel: Address): number => Number(this.#names(sentinel, primary));
    this.#sentinels = this.#sentinels.toSorted((a, b) => rank(a) - rank(b));
  }

  /** The primary that most of these sentinels name, and whether they are more than half of all. */
  mostNamed(voters: ReadonlySet<Address>): { readonly primary: Address; readonly isMajority: boolean } | undefined {
    const votesFor = (primary: Address): number => this.#votesFor(primary, voters);
    const [primary] = this.#sentinels
      .flatMap((sentinel) => (voters.has(sentinel) ? (this.#named.get(sentinel) ?? []) : []))
      .sort((a, b) => votesFor(b) - votesFor(a));
    return primary && { primary, isMajority: 2 * votesFor(primary) > this.#sentinels.length };
  }

  /** Whether there is a majority, or the awaited sentinels can neither outvote the voters nor report a switch. */
  isDecided(voters: ReadonlySet<Address>, awaited: ReadonlySet<Address>): boolean {
    const most = this.mostNamed(voters);
    if (most === undefined) return false;
    if (most.isMajority) return true;
    if (!awaited.isDisjointFrom(this.#named)) return false;
    const counted = this.#sentinels.filter((sentinel) => voters.has(sentinel) || awaited.has(sentinel));
    const winsTies = counted[0] !== undefined && this.#names(counted[0], most.primary);
    return 2 * this.#votesFor(most.primary, voters) + Number(winsTies) > counted.length;
  }

  #votesFor(primary: Address, voters: ReadonlySet<Address>): number {
    return [...voters].filter((voter) => this.#names(voter, primary)).length;
  }

  #names(sentinel: Address, primary: Address): boolean {
    const named = this.#named.get(sentinel);
    return named !== undefined && addressText(named) === addressText(primary);
  }
}
