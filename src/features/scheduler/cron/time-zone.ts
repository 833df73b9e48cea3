/**
 * Models a time zone as segments with a constant UTC offset, using Temporal.
 *
 * Skipped and repeated local times only occur at segment boundaries, where recurrence.ts handles them.
 */

import { nearestName } from "../../../core/support/option-check.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { assertTemporal, plainTime } from "./plain-time.ts";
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

/** What the schedules of one zone share. */
interface ZoneData {
  /** Temporal's name for the zone. */
  readonly id: string;
  /** The segment of the latest lookup, in which nearly all others are too. */
  latest: ZoneSegment | undefined;
}

/** Where a zone's first segment starts and its last one ends: beyond every schedule, and within Temporal's range. */
const EDGE_MS = 8e15;

/** UTC has one segment, so that a schedule without a zone runs in a browser that lacks Temporal. */
const ALL_OF_UTC: ZoneSegment = { fromMs: -Infinity, toMs: Infinity, offsetMs: 0, beforeMs: 0, afterMs: 0 };

/** The places of the `SystemV` zones that have summer time, by their hours behind UTC. */
const SYSTEM_V_PLACES: Readonly<Record<string, string>> = {
  4: "Halifax",
  5: "New_York",
  6: "Chicago",
  7: "Denver",
  8: "Los_Angeles",
  9: "Anchorage",
};

/** There are about 600 zone names. */
const zoneDataOf = sharedByText<ZoneData>(1000, (name) =>
  name === "UTC" ? { id: name, latest: ALL_OF_UTC } : { id: identifierOf(name), latest: undefined },
);

/** A time zone backed by the platform's zone data. */
export class TimeZone {
  readonly #data: ZoneData;

  /** @throws EchoMQError `invalid_time_zone` for a name that the platform does not know, and `unsupported`. */
  constructor(name: string) {
    this.#data = zoneDataOf(name);
  }

  /** Local time minus UTC at a timestamp, in ms. */
  offsetAt(ms: number): number {
    return this.segmentAt(ms).offsetMs;
  }

  /** The segment containing a timestamp. */
  segmentAt(ms: number): ZoneSegment {
    const { latest } = this.#data;
    if (latest !== undefined && latest.fromMs <= ms && ms < latest.toMs) return latest;
    // A search leaves out a change at the very time from which it starts.
    const fromMs = this.#at(ms + 1).getTimeZoneTransition("previous")?.epochMilliseconds ?? -EDGE_MS;
    const toMs = this.#at(ms).getTimeZoneTransition("next")?.epochMilliseconds ?? EDGE_MS;
    const offsetAt = (atMs: number): number => this.#at(atMs).offsetNanoseconds / 1e6;
    const segment = { fromMs, toMs, offsetMs: offsetAt(ms), beforeMs: offsetAt(fromMs - 1), afterMs: offsetAt(toMs) };
    this.#data.latest = segment;
    return segment;
  }

  /** The timestamp of a local time: its first reading if it is repeated, and later by the gap if it is skipped. */
  timestampOf(localMs: number): number {
    const { id } = this.#data;
    return id === "UTC" ? localMs : plainTime(localMs).toZonedDateTime(id).epochMilliseconds;
  }

  #at(ms: number): Temporal.ZonedDateTime {
    return Temporal.Instant.fromEpochMilliseconds(Math.floor(ms)).toZonedDateTimeISO(this.#data.id);
  }
}

/** Temporal rejects `PST` and `SystemV/PST8PDT`, which stored schedules have and `Intl` accepts. */
function identifierOf(name: string): string {
  assertTemporal(`The time zone ${quote(name)}`);
  try {
    const { timeZone } = new Intl.DateTimeFormat("en-US", { timeZone: name }).resolvedOptions();
    const [, hours, summer] = /^SystemV\/\D+(\d+)(\D*)$/.exec(timeZone) ?? [];
    return hours === undefined ? timeZone : summer ? `America/${SYSTEM_V_PLACES[hours]}` : `Etc/GMT+${hours}`;
  } catch (cause) {
    const nearest = nearestName(name, Intl.supportedValuesOf("timeZone"));
    const advice = nearest === undefined ? 'use a name such as "Europe/Berlin" or "UTC"' : `did you mean ${nearest}?`;
    throw new EchoMQError("invalid_time_zone", `Unknown time zone ${quote(name)}: ${advice}`, {
      cause,
      details: { value: name, ...(nearest === undefined ? {} : { nearest }) },
    });
  }
}
