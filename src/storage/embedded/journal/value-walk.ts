/**
 * Writes a point-in-time image of a large value in slices while the value keeps changing.
 *
 * Lists and streams are shallow-copied, which takes a few milliseconds per million elements. Pending stream entries are
 * mutable, so copying them takes tens of milliseconds.
 *
 * Other types are not copied. The undo log calls `keep` before an element changes. The first call writes the old value
 * and excludes the element from the walk, so each element is written with its original value and new ones are skipped.
 * Rollbacks need no notification because they only affect excluded elements.
 *
 * Hash and set walks do not know their position, so they may write an identical element twice.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { HashValue } from "../store/hash-value.ts";
import { ListValue } from "../store/list-value.ts";
import { SetValue } from "../store/set-value.ts";
import { SortedSetValue } from "../store/sorted-set-value.ts";
import { StreamValue } from "../store/stream-value.ts";
import type { ByteWriter } from "./byte-writer.ts";
import {
  type FieldElement,
  type GroupImage,
  groupImage,
  type ImageSource,
  type MemberElement,
  PART_ELEMENTS_MAX,
  writeEntryPart,
  writeFieldPart,
  writeGroupPart,
  writeItemPart,
  writeMemberPart,
} from "./value-image.ts";

/** Elements per slice. Values up to this size are written in one piece. */
export const SLICE_ELEMENTS = 4096;

export interface WalkTarget {
  readonly writer: ByteWriter;
  readonly onPart: () => void;
}

export interface ValueWalk {
  /** Called before an element changes. `old` is `undefined` if it is absent. */
  keep(element: Bytes, old: Bytes | number | undefined): void;
  /** Writes the next slice. Returns false after the last one. */
  next(): boolean;
}

/** Starts a point-in-time walk of a value; `undefined` if it is small enough to write at once. */
export function walkOf(source: ImageSource, target: WalkTarget): ValueWalk | undefined {
  const { value } = source;
  const sliced = { ...source, isSliced: true };
  if (value instanceof SortedSetValue) {
    return value.size > SLICE_ELEMENTS ? new SortedSetWalk(value, sliced, target) : undefined;
  }
  if (value instanceof HashValue) return value.size > SLICE_ELEMENTS ? new HashWalk(value, sliced, target) : undefined;
  if (value instanceof SetValue) return value.size > SLICE_ELEMENTS ? new SetWalk(value, sliced, target) : undefined;
  if (value instanceof ListValue) {
    if (value.length <= SLICE_ELEMENTS) return undefined;
    return new CopyWalk(value.slice(0, value.length - 1), target, (part) => writeItemPart(target.writer, sliced, part));
  }
  return value instanceof StreamValue && streamSize(value) > SLICE_ELEMENTS
    ? new StreamWalk(value, sliced, target)
    : undefined;
}

/** Counts a stream's entries plus its groups' pending entries. */
function streamSize(stream: StreamValue): number {
  let size = stream.entries.length;
  for (const { pending } of stream.groups.values()) size += pending.length;
  return size;
}

/** Gathers elements and writes them in parts. */
class PartBuffer<Element> {
  readonly #target: WalkTarget;
  readonly #write: (part: readonly Element[]) => void;
  #part: Element[] = [];

  constructor(target: WalkTarget, write: (part: readonly Element[]) => void) {
    this.#target = target;
    this.#write = write;
  }

  add(element: Element): void {
    this.#part.push(element);
    if (this.#part.length >= PART_ELEMENTS_MAX) this.flush();
  }

  flush(): void {
    if (this.#part.length === 0) return;
    this.#write(this.#part);
    this.#part = [];
    this.#target.onPart();
  }
}

/** Walks a private copy of the elements. */
class CopyWalk<Element> implements ValueWalk {
  readonly #elements: readonly Element[];
  readonly #buffer: PartBuffer<Element>;
  #at = 0;

  constructor(elements: readonly Element[], target: WalkTarget, write: (part: readonly Element[]) => void) {
    this.#elements = elements;
    this.#buffer = new PartBuffer(target, write);
  }

  keep(): void {
    // A copy does not change.
  }

  next(): boolean {
    const end = Math.min(this.#at + SLICE_ELEMENTS, this.#elements.length);
    while (this.#at < end) this.#buffer.add(this.#elements[this.#at++] as Element);
    this.#buffer.flush();
    return end < this.#elements.length;
  }
}

/**
 * Walks copies of a stream's entries and pending entries. Groups come first, with one part's worth of pending entries,
 * because consumers must be loaded before their entries.
 */
class StreamWalk implements ValueWalk {
  readonly #walks: ValueWalk[];

  constructor(stream: StreamValue, source: ImageSource, target: WalkTarget) {
    const { writer } = target;
    const { mark } = stream;
    const large: GroupImage[] = [];
    let room = PART_ELEMENTS_MAX;
    const heads = [...stream.groups.values()].map((group) => {
      const image = groupImage(group);
      if (image.pending.length <= room) {
        room -= image.pending.length;
        return image;
      }
      large.push({ ...image, consumers: [] });
      return { ...image, pending: [] };
    });
    writeGroupPart(writer, source, { mark, groups: heads });
    target.onPart();
    const entries = stream.entries.slice(0, stream.entries.length);
    this.#walks = [
      new CopyWalk(entries, target, (part) => writeEntryPart(writer, source, part)),
      ...large.map((group) => {
        return new CopyWalk(group.pending, target, (pending) => {
          writeGroupPart(writer, source, { mark, groups: [{ ...group, pending }] });
        });
      }),
    ];
  }

  keep(): void {
    // A copy does not change.
  }

  next(): boolean {
    if (this.#walks[0]?.next() === false) this.#walks.shift();
    return this.#walks.length > 0;
  }
}

/**
 * Walks a `Map` or `Set` in insertion order. Original elements precede new ones, so the original size bounds the walk.
 */
abstract class ArrivalWalk<Place, Element> implements ValueWalk {
  /** Elements changed during the walk. */
  readonly #touched: Set<Bytes> = new Set();
  readonly #places: Iterator<Place>;
  readonly #buffer: PartBuffer<Element>;
  #left: number;

  constructor(places: Iterator<Place>, size: number, buffer: PartBuffer<Element>) {
    this.#places = places;
    this.#left = size;
    this.#buffer = buffer;
  }

  keep(name: Bytes, old: Bytes | number | undefined): void {
    if (this.#touched.has(name)) return;
    this.#touched.add(name);
    if (old !== undefined) this.#buffer.add(this.elementOf(name, old as Bytes));
  }

  next(): boolean {
    for (let scans = Math.min(SLICE_ELEMENTS, this.#left); scans > 0; scans--) {
      this.#left--;
      const step = this.#places.next();
      if (step.done === true) this.#left = scans = 0;
      else this.#pass(step.value);
    }
    this.#buffer.flush();
    return this.#left > 0;
  }

  #pass(place: Place): void {
    const [name, text] = this.pairOf(place);
    if (!this.#touched.has(name)) this.#buffer.add(this.elementOf(name, text));
  }

  protected abstract pairOf(place: Place): readonly [Bytes, Bytes];
  protected abstract elementOf(name: Bytes, text: Bytes): Element;
}

class HashWalk extends ArrivalWalk<[Bytes, Bytes], FieldElement> {
  readonly #hash: HashValue;

  constructor(hash: HashValue, source: ImageSource, target: WalkTarget) {
    const write = (part: readonly FieldElement[]) => writeFieldPart(target.writer, source, part);
    super(hash.pairs(), hash.size, new PartBuffer(target, write));
    this.#hash = hash;
  }

  protected pairOf(place: [Bytes, Bytes]): [Bytes, Bytes] {
    return place;
  }

  protected elementOf(field: Bytes, text: Bytes): FieldElement {
    return { field, text, expiresAt: this.#hash.expiryOf(field) };
  }
}

class SetWalk extends ArrivalWalk<Bytes, Bytes> {
  constructor(set: SetValue, source: ImageSource, target: WalkTarget) {
    const write = (part: readonly Bytes[]) => writeItemPart(target.writer, source, part);
    super(set.values(), set.size, new PartBuffer(target, write));
  }

  protected pairOf(member: Bytes): readonly [Bytes, Bytes] {
    return [member, member];
  }

  protected elementOf(member: Bytes): Bytes {
    return member;
  }
}

/**
 * Walks in sort order. An unchanged member has been written exactly if the walk has passed it. The walk ends when all
 * original members are written.
 *
 * Any number of changed members may be ahead. Each slice grows by the number of changes since the last, so writers
 * cannot outrun the walk.
 */
class SortedSetWalk implements ValueWalk {
  readonly #set: SortedSetValue;
  readonly #buffer: PartBuffer<MemberElement>;
  /** Members changed during the walk. */
  readonly #touched: Set<Bytes> = new Set();
  /** Original members not yet written. */
  #left: number;
  /** The last position visited. */
  #last: MemberElement | undefined;
  #changes = 0;

  constructor(set: SortedSetValue, source: ImageSource, target: WalkTarget) {
    this.#set = set;
    this.#left = set.size;
    this.#buffer = new PartBuffer(target, (part) => writeMemberPart(target.writer, source, part));
  }

  keep(member: Bytes, old: Bytes | number | undefined): void {
    this.#changes++;
    if (this.#touched.has(member)) return;
    this.#touched.add(member);
    if (old !== undefined && !this.#hasPassed(member, old as number)) this.#write(member, old as number);
  }

  next(): boolean {
    const last = this.#last;
    const cursor = last === undefined ? this.#set.first() : this.#set.after(last.score, last.member);
    let { member, score } = last ?? { member: "", score: 0 };
    const leftAtEnd = Math.max(0, this.#left - SLICE_ELEMENTS);
    for (let scans = SLICE_ELEMENTS + this.#changes; scans > 0 && this.#left > leftAtEnd; scans--) {
      // Should be unreachable, but an incomplete snapshot must never replace the journals.
      if (!cursor.valid) throw new Error(`a sorted set ended ${this.#left} members too early`);
      ({ member, score } = cursor);
      if (!this.#touched.has(member)) this.#write(member, score);
      cursor.forward();
    }
    this.#last = { member, score };
    this.#changes = 0;
    this.#buffer.flush();
    return this.#left > 0;
  }

  #hasPassed(member: Bytes, score: number): boolean {
    const last = this.#last;
    if (last === undefined || score > last.score) return false;
    return score < last.score || member <= last.member;
  }

  #write(member: Bytes, score: number): void {
    this.#left--;
    this.#buffer.add({ member, score });
  }
}
