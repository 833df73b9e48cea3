/**
 * The `maxmemory` that the folders of one heap share.
 *
 * It adds up what their keyspaces have counted (store/value.ts). The heap's own figure would not do: it includes
 * garbage, so it does not fall when jobs are deleted.
 */

import { type Bytes, compactCopy } from "../../protocol/bytes.ts";
import type { Verb } from "../../protocol/verbs.generated.ts";
import { EXPECT_ARG } from "../../transition/positions.generated.ts";
import type { Keyspace } from "./store/keyspace.ts";

/** V8 copies a shorter substring itself. */
const COPY_FROM_LENGTH = 13;

/** Takes a limit of 70% of the heap to 75%. Step results come on top, and small heaps crash just above 80%. */
const RESERVE_FACTOR = 75 / 70;

export class MemoryLimit {
  readonly maxBytes: number;
  /** The keyspaces of the open folders. */
  readonly keyspaces: Set<Keyspace> = new Set();

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  get usedBytes(): number {
    let bytes = 0;
    for (const keyspace of this.keyspaces) bytes += keyspace.heapBytes;
    return bytes;
  }

  /**
   * Whether a protocol command may write although the folder is full. A job that adds another job or sends a message
   * could otherwise never finish and free its memory.
   */
  mayUseReserve(command: Verb, args: readonly Bytes[]): boolean {
    // A running job's writes to other jobs have a time limit, and it registers its children with its fencing token.
    const isFromRunningJob = args[0] === "until" || (command === "EXPECT" && args[EXPECT_ARG.token] !== "");
    return isFromRunningJob && this.usedBytes < this.maxBytes * RESERVE_FACTOR;
  }

  /**
   * Makes a call's arguments as small as they will be counted. In V8, a substring keeps the whole of its source alive,
   * and ASCII text takes two bytes for each character if it was cut from a document with a curly quote.
   */
  compact(args: readonly Bytes[]): readonly Bytes[] {
    return args.map((text) => (text.length < COPY_FROM_LENGTH ? text : compactCopy(text)));
  }

  /** The fields of `INFO memory`. The last one tells clients which advice to give. */
  get info(): Readonly<Record<string, number>> {
    return { used_memory: this.usedBytes, maxmemory: this.maxBytes, echomq_heap: 1 };
  }
}
