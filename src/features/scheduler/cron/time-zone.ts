/**
 * Models a time zone as segments with a constant UTC offset, using the platform's zone data.
 *
 * Skipped and repeated local times only occur at segment boundaries, where recurrence.ts handles them.
 */

import { nearestName } from "../../../core/support/option-check.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { sharedByText } from "./shared-by-text.ts";

/** A time range with a constant offset, from `fromMs` (inclusive) to `toMs` (exclusive). */
export interface ZoneSegment {
  readonly fromMs: number;
  readonly toMs: number;
  /** Local time minus UTC. */
  readonly offsetMs: number;
  /** The previous segment's offset. */
  readonly beforeMs: number;
  readonly afterMs: number;
}

/** Fixed-size blocks bound the cost of a lookup. */
const BLOCK_MS = 32 * 86_400_000;

/** The sampling interval. No zone changes its offset and back within it. */
const STEP_MS = 4 * 86_400_000;

/** Cached blocks per zone: 22 years. */
const BLOCKS_KEPT_MAX = 256;

const OFFSET = /GMT(?:([+-])(\d{1,2}):(\d{2})(?::(\d{2}))?)?$/;

/** A format takes tens of KB outside the heap. There are about 600 zone names. */
const zoneDataOf = sharedByText(1000, (name) => ({
  format: name === "UTC" ? undefined : formatOf(name),
  blocks: new Map<number, readonly ZoneSegment[]>(),
}));

/** A time zone backed by the platform's zone data. */
export class TimeZone {
  readonly name: string;
  readonly #format: Intl.DateTimeFormat | undefined;
  readonly #blocks: Map<number, readonly ZoneSegment[]>;

  /** @throws EchoMQError `invalid_time_zone` for a name that the platform does not know. */
  constructor(name: string) {
    this.name = name;
    const { format, blocks } = zoneDataOf(name);
    this.#format = format;
    this.#blocks = blocks;
  }

  /** Local time minus UTC at a timestamp, in ms. */
  offsetAt(ms: number): number {
    if (this.#format === undefined) return 0;
    const [, sign, hours = "0", minutes = "0", seconds = "0"] = OFFSET.exec(this.#format.format(ms)) ?? [];
    if (sign === undefined) return 0;
    const size = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
    return sign === "-" ? -size : size;
  }

  /** The segment containing a timestamp. Adjacent segments may have the same offset. */
  segmentAt(ms: number): ZoneSegment {
    const index = Math.floor(ms / BLOCK_MS);
    const found = this.#blockAt(index).find((segment) => ms < segment.toMs);
    if (found === undefined) throw new EchoMQError("internal", `The zone ${this.name} has no segment at ${ms}`);
    return found;
  }

  #blockAt(index: number): readonly ZoneSegment[] {
    const known = this.#blocks.get(index);
    if (known !== undefined) return known;
    if (this.#blocks.size >= BLOCKS_KEPT_MAX) this.#blocks.clear();
    const segments = this.#segmentsOf(index * BLOCK_MS);
    this.#blocks.set(index, segments);
    return segments;
  }

  #segmentsOf(startMs: number): ZoneSegment[] {
    const endMs = startMs + BLOCK_MS;
    const edges = [startMs];
    for (let from = startMs; from < endMs; from += STEP_MS) {
      // Check both sides of the block boundary to catch a change exactly on it.
      const to = Math.min(from + STEP_MS, endMs - 1);
      if (this.offsetAt(from) !== this.offsetAt(to)) edges.push(this.#changeBetween(from, to));
    }
    edges.push(endMs);
    return edges.slice(0, -1).map((fromMs, at) => {
      const toMs = edges[at + 1] ?? endMs;
      return {
        fromMs,
        toMs,
        offsetMs: this.offsetAt(fromMs),
        beforeMs: this.offsetAt(fromMs - 1),
        afterMs: this.offsetAt(toMs),
      };
    });
  }

  /** The first timestamp whose offset differs from that of `from`. */
  #changeBetween(from: number, to: number): number {
    const offset = this.offsetAt(from);
    let [before, after] = [from, to];
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if (this.offsetAt(middle) === offset) before = middle;
      else after = middle;
    }
    return after;
  }
}

function formatOf(name: string): Intl.DateTimeFormat {
  try {
    return new Intl.DateTimeFormat("en-US", { timeZone: name, timeZoneName: "longOffset" });
  } catch (cause) {
    const nearest = nearestName(name, Intl.supportedValuesOf("timeZone"));
    const advice = nearest === undefined ? 'use a name such as "Europe/Berlin" or "UTC"' : `did you mean ${nearest}?`;
    throw new EchoMQError("invalid_time_zone", `Unknown time zone ${quote(name)}: ${advice}`, {
      cause,
      details: { value: name, ...(nearest === undefined ? {} : { nearest }) },
    });
  }
}
