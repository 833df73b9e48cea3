/**
 * A sorted set, indexed by order in an {@link OrderTree} and by member in a map.
 *
 * The map omits members with the common score, which is that of the first member added. Jobs without a priority all
 * have score 0, so they touch only the ends of the tree. A member missing from the map is looked up in the tree under
 * the common score.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { type Cursor, OrderTree } from "./order-tree.ts";
import { ShardedMap } from "./sharded-map.ts";
import { COMPACT_BYTES_MAX, COMPACT_ENTRIES_MAX, Value } from "./value.ts";

/** Size at which the member map is sharded. Smaller sets, such as lanes, use one map. */
const SPLIT_AT = 4096;

/** The heap that the tree and the map take when empty, and for each member. */
const EMPTY_BYTES = 800;
const MEMBER_BYTES = 80;

export class SortedSetValue extends Value {
  override heapBytes: number = EMPTY_BYTES;
  /** The score and count of members that are not in `#others`. */
  #common = 0;
  #commonCount = 0;
  /** Scores by member. May include `#common` if that has changed. */
  readonly #others = new ShardedMap<number>(SPLIT_AT);
  readonly #order = new OrderTree();

  /**
   * Whether Valkey would use a listpack, which stores -0 as 0. Too many members, or a long one, clears this
   * permanently.
   */
  #isCompact = true;

  get type(): "zset" {
    return "zset";
  }

  get encoding(): "listpack" | "skiplist" {
    return this.#isCompact ? "listpack" : "skiplist";
  }

  /** Chooses the encoding before a command adds members, from their count and maximum length. */
  expect(count: number, memberBytes: number): void {
    if (!fits(count, memberBytes)) this.#isCompact = false;
  }

  copy(): SortedSetValue {
    const made = new SortedSetValue();
    made.#isCompact = this.#isCompact;
    const cursor = this.#order.seekFirst();
    for (; cursor.valid; cursor.forward()) made.#put(cursor.member, cursor.score);
    return made;
  }

  /** The members in their order, as a new array. */
  members(): Bytes[] {
    const members: Bytes[] = [];
    const cursor = this.#order.seekFirst();
    for (; cursor.valid; cursor.forward()) members.push(cursor.member);
    return members;
  }

  get size(): number {
    return this.#order.size;
  }

  /** The score of a member; `undefined` when it is absent. */
  scoreOf(member: Bytes): number | undefined {
    const order = this.#order;
    if (order.size > this.#commonCount) {
      const score = this.#others.get(member);
      if (score !== undefined) return score;
    }
    return this.#commonCount > 0 && order.has(this.#common, member) ? this.#common : undefined;
  }

  /**
   * Proves absence without a lookup: all members have this score and sort before this one. True for each job added to a
   * queue without priorities.
   */
  isBeyondAll(score: number, member: Bytes): boolean {
    const order = this.#order;
    return order.size > 0 && order.firstScore === score && order.endsBefore(score, member);
  }

  /** Adds a member that is absent. */
  add(member: Bytes, score: number): void {
    if (this.#isCompact && !fits(this.size + 1, member.length)) this.#isCompact = false;
    this.#put(member, this.#kept(score));
  }

  /** Changes a member's score. `from` must be its current score. */
  move(member: Bytes, from: number, to: number): void {
    this.remove(member, from);
    this.#put(member, this.#kept(to));
  }

  /** Removes a member. `score` must be its current score. */
  remove(member: Bytes, score: number): void {
    this.#forget(member, score);
    this.#order.remove(score, member);
  }

  /** Removes `member`, which must be the first. */
  removeFirst(member: Bytes): void {
    this.#forget(member, this.#order.firstScore);
    this.#order.removeFirst();
  }

  /** The zero-based rank of a member with a known score. */
  rankOf(member: Bytes, score: number): number {
    return this.#order.rankOf(score, member);
  }

  /** Counts members below `score`, or at or below it with `through`. */
  countBelow(score: number, through: boolean): number {
    return through ? this.#countThrough(score) : this.#order.rankOf(score, "");
  }

  /** Counts members before `member`, including it with `through`. All members must have the same score. */
  countBefore(member: Bytes, through: boolean): number {
    if (this.size === 0) return 0;
    const before = this.#order.rankOf(this.#order.seekFirst().score, member);
    return through && this.scoreOf(member) !== undefined ? before + 1 : before;
  }

  /** A cursor at the first member; invalid if empty. See {@link Cursor} for its lifetime. */
  first(): Cursor {
    return this.#order.seekFirst();
  }

  /** A cursor at the last member; invalid if empty. */
  last(): Cursor {
    return this.#order.seekLast();
  }

  /** A cursor at the first member after (score, member), which need not exist; invalid at the end. */
  after(score: number, member: Bytes): Cursor {
    const cursor = this.#order.seek(score, member);
    if (cursor.valid && cursor.score === score && cursor.member === member) cursor.forward();
    return cursor;
  }

  /** A cursor at a zero-based rank; invalid if out of range. */
  at(rank: number): Cursor {
    return rank === 0 ? this.#order.seekFirst() : this.#order.seekRank(rank);
  }

  #put(member: Bytes, score: number): void {
    this.grow(member.length + MEMBER_BYTES);
    if (this.#commonCount === 0) this.#common = score;
    // 0 and -0 sort equally but are distinct scores.
    if (Object.is(score, this.#common)) this.#commonCount++;
    else this.#others.set(member, score);
    this.#order.add(score, member);
  }

  /** Call before removing a pair from the tree. */
  #forget(member: Bytes, score: number): void {
    this.grow(-member.length - MEMBER_BYTES);
    if (this.#order.size > this.#commonCount && this.#others.delete(member)) return;
    if (Object.is(score, this.#common)) this.#commonCount--;
  }

  /** The score as Valkey's encoding would store it. */
  #kept(score: number): number {
    return this.#isCompact ? score + 0 : score;
  }

  // Members have no upper bound, so this counts everything below the next representable score.
  #countThrough(score: number): number {
    return score === Number.POSITIVE_INFINITY ? this.size : this.#order.rankOf(nextUp(score), "");
  }
}

function fits(size: number, memberBytes: number): boolean {
  return size <= COMPACT_ENTRIES_MAX && memberBytes <= COMPACT_BYTES_MAX;
}

const bits = new DataView(new ArrayBuffer(8));

/** The smallest double above a number that is not +∞. */
function nextUp(value: number): number {
  if (value === 0) return Number.MIN_VALUE;
  bits.setFloat64(0, value);
  bits.setBigInt64(0, bits.getBigInt64(0) + (value > 0 ? 1n : -1n));
  return bits.getFloat64(0);
}
