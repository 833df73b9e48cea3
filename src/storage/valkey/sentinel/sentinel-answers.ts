/**
 * Decides which sentinel to believe when they disagree (docs/operate/durability.md#sentinel-failover).
 *
 * The highest epoch is right, as it is among the sentinels themselves: one that has restarted with its original file,
 * or was cut off, names a former primary with a lower one. Among equal epochs, the majority is right. An announcement
 * has no epoch, so it counts for a moment if it replaces the primary that is believed. Trying the sentinels in turn
 * would not be safe: a former primary may still accept writes.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import { type Address, addressText } from "../cluster/address.ts";
import type { SentinelAnswer } from "./sentinel-question.ts";

/** How long an announcement counts for more than any answer, in ms. Sentinels tell each other within two seconds. */
export const SWITCH_TRUST_MS = 4000;

/** Longest hold when no outcome is announced, in ms. Below the default command timeout, so held calls survive it. */
export const HOLD_MS_MAX = 4000;

interface Verdict {
  readonly primary: Address;
  readonly votes: number;
  /** Whether most of the sentinels name it, or a voter's epoch is lower. */
  readonly isClear: boolean;
}

/** The last answer of each sentinel of one connection. */
export class SentinelAnswers {
  /** Called for an announcement that counts, and when a new answer makes it clear which server is the primary. */
  onSwitch: (primary: Address) => void = () => {};
  /** Called when an answer shows a failover whose announcement was missed. */
  onMissedStart: () => void = () => {};
  readonly #clock: Clock;
  readonly #answers = new Map<Address, SentinelAnswer>();
  /** Each sentinel's last announcement. */
  readonly #announcements = new Map<Address, Address>();
  /** The sentinels that lead a failover, and since when that is known. */
  readonly #leadsSince = new Map<Address, number>();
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

  /** The new primary, if a sentinel has just announced it. */
  get announced(): Address | undefined {
    const last = this.#lastSwitch;
    return last !== undefined && Math.abs(this.#clock.now() - last.at) < SWITCH_TRUST_MS ? last.primary : undefined;
  }

  /** Whether a replica is about to be promoted. A failover that takes too long is no reason to wait any more. */
  get isFailingOver(): boolean {
    return this.#leadsSince.values().some((since) => Math.abs(this.#clock.now() - since) < HOLD_MS_MAX);
  }

  noteStart(sentinel: Address): void {
    this.#leadsSince.set(sentinel, this.#clock.now());
  }

  /**
   * Call this before asking a sentinel, and the result with its answer. An announcement may be handled first, even one
   * that followed on the same socket. The answer is then ignored, because it is older.
   */
  expectAnswer(sentinel: Address): (answer: SentinelAnswer | undefined) => void {
    const before = this.#announcements.get(sentinel);
    return (answer) => {
      if (answer === undefined || this.#announcements.get(sentinel) !== before) return;
      this.#note(sentinel, answer);
      if (answer.isPromoting !== true || this.#leadsSince.has(sentinel)) return;
      this.noteStart(sentinel);
      this.onMissedStart();
    };
  }

  /** Takes a sentinel's announcement that it has replaced one primary with another. */
  announce(sentinel: Address, former: Address, primary: Address): void {
    const believed = this.announced ?? this.#verdict(new Set(this.#answers.keys()))?.primary ?? former;
    this.#announcements.set(sentinel, primary);
    const isAhead = addressText(former) === addressText(believed);
    if (isAhead) {
      this.#lastSwitch = { primary, at: this.#clock.now() };
      this.#sentinels = [sentinel, ...this.#sentinels.filter((other) => other !== sentinel)];
    }
    this.#note(sentinel, { primary, epoch: this.#answers.get(sentinel)?.epoch ?? 0 });
    if (isAhead) this.onSwitch(primary);
  }

  /** Lets another server win the next tie, because this one is unreachable or a replica. */
  noteUnusable(primary: Address): void {
    const rank = (sentinel: Address): number => Number(this.#names(sentinel, primary));
    this.#sentinels = this.#sentinels.toSorted((a, b) => rank(a) - rank(b));
  }

  /** Whether the awaited sentinels are not known to be ahead of the voters, and cannot outvote them. */
  isDecided(voters: ReadonlySet<Address>, awaited: ReadonlySet<Address>): boolean {
    const verdict = this.#verdict(voters);
    if (verdict === undefined || this.#newest(voters.union(awaited)).isDisjointFrom(voters)) return false;
    if (verdict.isClear) return true;
    if (!awaited.isDisjointFrom(this.#answers)) return false;
    const counted = this.#sentinels.filter((sentinel) => voters.has(sentinel) || awaited.has(sentinel));
    const winsTies = counted[0] !== undefined && this.#names(counted[0], verdict.primary);
    return 2 * verdict.votes + Number(winsTies) > counted.length;
  }

  /**
   * Ends a lookup. A silent sentinel's higher epoch counts until a majority has answered without it, because
   * reconfiguring the others by hand resets theirs.
   */
  conclude(voters: ReadonlySet<Address>): Address | undefined {
    if (this.#isMajority(voters.size)) {
      for (const sentinel of this.#answers.keys()) if (!voters.has(sentinel)) this.#answers.delete(sentinel);
    }
    const newest = this.#newest(new Set(this.#answers.keys()));
    const isOutdated = voters.size > 0 && newest.isDisjointFrom(voters);
    return this.announced ?? this.#verdict(isOutdated ? newest : voters)?.primary;
  }

  #note(sentinel: Address, answer: SentinelAnswer): void {
    if (answer.isPromoting !== true) this.#leadsSince.delete(sentinel);
    if (this.#names(sentinel, answer.primary) && Object.is(this.#answers.get(sentinel)?.epoch, answer.epoch)) return;
    this.#answers.set(sentinel, answer);
    const verdict = this.#verdict(new Set(this.#answers.keys()));
    if (verdict?.isClear === true && this.announced === undefined) this.onSwitch(verdict.primary);
  }

  #verdict(voters: ReadonlySet<Address>): Verdict | undefined {
    const newest = this.#newest(voters);
    const votesFor = (primary: Address): number => [...newest].filter((voter) => this.#names(voter, primary)).length;
    const [primary] = this.#sentinels
      .flatMap((sentinel) => (newest.has(sentinel) ? (this.#answers.get(sentinel)?.primary ?? []) : []))
      .sort((a, b) => votesFor(b) - votesFor(a));
    if (primary === undefined) return undefined;
    const votes = votesFor(primary);
    return {
      primary,
      votes,
      isClear: this.#isMajority(votes) || newest.size < voters.intersection(this.#answers).size,
    };
  }

  /** Those with the highest epoch. If one does not tell its own, they cannot be compared, and all count. */
  #newest(sentinels: ReadonlySet<Address>): ReadonlySet<Address> {
    const answers = [...this.#answers].filter(([sentinel]) => sentinels.has(sentinel));
    const highest = Math.max(...answers.map(([, { epoch }]) => epoch));
    return new Set(answers.flatMap(([sentinel, { epoch }]) => (epoch < highest ? [] : [sentinel])));
  }

  #isMajority(count: number): boolean {
    return 2 * count > this.#sentinels.length;
  }

  #names(sentinel: Address, primary: Address): boolean {
    const named = this.#answers.get(sentinel)?.primary;
    return named !== undefined && addressText(named) === addressText(primary);
  }
}
