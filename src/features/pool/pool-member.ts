/**
 * One worker's membership of a pool.
 *
 * The pool stores no grants. It reads each worker's usage when it decides, so a slot cannot leak, whichever way a job
 * ends. A decision costs O(n log n) for n workers.
 */

import { type Contender, divideSlots } from "./slot-shares.ts";

/** What a pool needs from a worker. */
export interface SlotUser {
  /** Slots in use, including those of claims in flight. */
  used(): number;
  /** How many more slots its own concurrency allows. */
  room(): number;
  /** Whether it would use a slot now. Such a worker must take its share when woken, or stop waiting. */
  isWaiting(): boolean;
  /** Asks it to call {@link PoolMember.available} soon, but not synchronously. */
  wake(): void;
}

/** The state that the members of a pool share. */
export interface PoolState {
  readonly concurrency: number;
  readonly members: Set<PoolMember>;
}

type Candidate = Contender & { readonly member: PoolMember };

export class PoolMember {
  readonly #pool: PoolState;
  readonly #weight: number;
  readonly #user: SlotUser;
  #credit = 0;
  #hasLeft = false;

  /** It joins with its first request, so a worker that never starts leaves nothing behind. */
  constructor(pool: PoolState, weight: number, user: SlotUser) {
    this.#pool = pool;
    this.#weight = weight;
    this.#user = user;
  }

  /** How many more slots this worker may use now. */
  available(): number {
    const { shares, spare } = this.#divide(this);
    const own = shares.find(({ who }) => who.member === this);
    return own === undefined ? 0 : Math.min(own.who.room, own.whole + own.rotating + spare);
  }

  /** Records that the worker is about to use `count` available slots. */
  take(count: number): void {
    const { shares } = this.#divide(this);
    const own = shares.find(({ who }) => who.member === this);
    if (own === undefined || own.rotating === 0 || count <= own.whole) return;
    for (const { who, fraction } of shares) {
      // The bound keeps a worker with long jobs from saving up turns.
      who.member.#credit = Math.min(who.member.#credit + fraction, shares.length);
      this.#credit = Math.max(this.#credit - fraction, -shares.length);
    }
  }

  /** Wakes the other workers that can have a slot. Call it after this worker's usage or demand has changed. */
  changed(): void {
    const { shares, spare } = this.#divide(undefined);
    for (const { who, whole, rotating } of shares) {
      if (who.member !== this && whole + rotating + spare > 0) who.member.#user.wake();
    }
  }

  /** Returns all of this worker's slots to the pool, for good. */
  leave(): void {
    this.#hasLeft = true;
    this.#pool.members.delete(this);
    this.changed();
  }

  /** Divides the free slots among the waiting workers and `requester`. */
  #divide(requester: PoolMember | undefined): ReturnType<typeof divideSlots<Candidate>> {
    if (requester !== undefined && !this.#hasLeft) this.#pool.members.add(this);
    let free = this.#pool.concurrency;
    const candidates: Candidate[] = [];
    for (const member of this.#pool.members) {
      const user = member.#user;
      const [used, room] = [user.used(), user.room()];
      free -= used;
      if (room > 0 && (member === requester || user.isWaiting())) {
        candidates.push({ member, used, room, weight: member.#weight, credit: member.#credit });
      }
    }
    return divideSlots(free > 0 ? candidates : [], Math.max(0, free));
  }
}
