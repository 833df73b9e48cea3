/** Cuts a past job's keys into the slices of `PASTSTAGE`, so that writing a large job back takes no slow call. */

import type { Bytes } from "../../protocol/bytes.ts";
import type { PastJob } from "./past-job.ts";

/** The arguments of one call, and how many fields, members, lines or strings they make. */
interface Slice {
  readonly part: Bytes;
  readonly items: Bytes[];
  readonly count: number;
}

/** A slice ends with the entry that reaches either limit. The first is even, and the most that the command takes. */
const SLICE_ITEMS = 1000;
const SLICE_BYTES = 2 ** 19;

export function* stageSlices({ fields, sideKeys }: PastJob): Generator<Slice> {
  for (const { suffix, type, items } of [{ suffix: "", type: "hash", items: [...fields].flat() }, ...sideKeys]) {
    const width = type === "hash" || type === "zset" ? 2 : 1;
    let slice: Bytes[] = [];
    let bytes = 0;
    for (let at = 0; at < items.length; at += width) {
      const entry = items.slice(at, at + width) as Bytes[];
      // A score is read after its member, but written before it.
      slice.push(...(type === "zset" ? entry.reverse() : entry));
      for (const { length } of entry) bytes += length;
      if (slice.length < SLICE_ITEMS && bytes < SLICE_BYTES && at + width < items.length) continue;
      yield { part: suffix, items: slice, count: slice.length / width };
      slice = [];
      bytes = 0;
    }
  }
}
