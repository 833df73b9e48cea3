/**
 * Parses RESP2 replies straight into byte strings, however they are split into chunks. The library's parser creates a
 * `Buffer` for every field, which would then be converted again. Together with session-reader.ts, this saves about 11%
 * of a worker's CPU time on a backlog (docs/internals/single-job-cost.md).
 */

import type { Reply } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { quote } from "../../../protocol/quote.ts";

/** Exposes the method behind `toString("latin1")`, whose encoding lookup doubles the cost. */
export interface Chunk extends Buffer {
  latin1Slice(from: number, to: number): Bytes;
}

/** Receives complete replies, in order. */
export interface ReplyListener {
  onReply(reply: Reply): void;
  /** An error inside an array is an ordinary item instead. */
  onErrorReply(text: Bytes): void;
}

/** An array with missing items. */
interface OpenArray {
  readonly items: Reply[];
  readonly length: number;
  readonly parent: OpenArray | undefined;
}

const CR = 13;
const BULK = 36;
const ARRAY = 42;
const STATUS = 43;
const PLUS = STATUS;
const MINUS = 45;
const DIGIT_ZERO = 48;
const INTEGER = 58;

/** The CRLF after each line and bulk string. */
const END_BYTES = 2;

/** The parsing state of one connection. */
export class ReplyParser {
  readonly #listener: ReplyListener;
  #array: OpenArray | undefined;
  /** The start of an incomplete line. */
  #line: Buffer | undefined;
  /** An incomplete bulk string with room for its CRLF. A buffer keeps large payloads off the JavaScript heap. */
  #bulk: Chunk | undefined;
  #bulkEnd = 0;

  constructor(listener: ReplyListener) {
    this.#listener = listener;
  }

  /**
   * Parses the first `end` bytes of a chunk, which the caller may then overwrite.
   *
   * @throws Error if they are not RESP2. The parser cannot be used afterwards.
   */
  read(chunk: Chunk, end: number): void {
    if (this.#line !== undefined) {
      const joined = Buffer.concat([this.#line, chunk.subarray(0, end)]);
      this.#line = undefined;
      return this.read(joined as Chunk, joined.length);
    }
    let at = this.#bulk === undefined ? 0 : this.#fill(this.#bulk, chunk, 0, end);
    while (at < end) {
      const type = chunk[at];
      if (type !== BULK && type !== ARRAY && type !== INTEGER && type !== STATUS && type !== MINUS) {
        throw new Error(`the server's reply starts with ${quote(chunk.latin1Slice(at, at + 1))}, which is not RESP2`);
      }
      let lineEnd = at + 1;
      while (lineEnd < end && chunk[lineEnd] !== CR) lineEnd++;
      if (lineEnd + END_BYTES > end) {
        this.#line = Buffer.from(chunk.subarray(at, end));
        return;
      }
      at = this.#readValue(chunk, at, lineEnd, end);
    }
  }

  /** Reads the value whose first line spans `from` to `lineEnd`, and returns the offset after it. */
  #readValue(chunk: Chunk, from: number, lineEnd: number, end: number): number {
    const type = chunk[from];
    const at = lineEnd + END_BYTES;
    if (type === STATUS || type === MINUS) {
      const text = chunk.latin1Slice(from + 1, lineEnd);
      if (type === MINUS && this.#array === undefined) this.#listener.onErrorReply(text);
      else this.#add(text);
      return at;
    }
    const number = integerOf(chunk, from + 1, lineEnd);
    if (type === INTEGER) this.#add(number);
    else if (number < 0) this.#add(null);
    else if (type === BULK) {
      const next = at + number + END_BYTES;
      if (next > end) {
        this.#bulk = Buffer.allocUnsafe(number + END_BYTES) as Chunk;
        this.#bulkEnd = 0;
        return this.#fill(this.#bulk, chunk, at, end);
      }
      // About half of a job's fields are empty.
      this.#add(number === 0 ? "" : chunk.latin1Slice(at, at + number));
      return next;
    } else if (number === 0) this.#add([]);
    else this.#array = { items: [], length: number, parent: this.#array };
    return at;
  }

  /** Copies the next bytes of a bulk string, and returns the offset after them. */
  #fill(bulk: Chunk, chunk: Chunk, from: number, end: number): number {
    const copied = chunk.copy(bulk, this.#bulkEnd, from, end);
    this.#bulkEnd += copied;
    if (this.#bulkEnd === bulk.length) {
      this.#bulk = undefined;
      this.#add(bulk.latin1Slice(0, bulk.length - END_BYTES));
    }
    return from + copied;
  }

  /** Adds a value to the open array, and reports the reply if that completes it. */
  #add(value: Reply): void {
    let complete = value;
    for (let array = this.#array; array !== undefined; array = array.parent) {
      if (array.items.push(complete) < array.length) return;
      complete = array.items;
      this.#array = array.parent;
    }
    this.#listener.onReply(complete);
  }
}

/** RESP allows either sign before the digits. */
function integerOf(chunk: Chunk, from: number, to: number): number {
  const isNegative = chunk[from] === MINUS;
  const hasSign = isNegative || chunk[from] === PLUS;
  let value = 0;
  for (let at = hasSign ? from + 1 : from; at < to; at++) value = value * 10 + ((chunk[at] ?? 0) - DIGIT_ZERO);
  return isNegative ? -value : value;
}
