/**
 * Configures event storage: two limits in `meta`, and a `listeners` key without expiry, because events are only emitted
 * while it exists (docs/protocol/events.md).
 */

import { assertOwnWire } from "../../core/engine/shared-mode.ts";
import { MS_MAX } from "../../core/support/defaults.ts";
import { type DurationWithUnit, keptMs } from "../../core/support/duration.ts";
import { durationText } from "../../core/support/duration-text.ts";
import { assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { EVENT_STORAGE_BYTES_MIN } from "../../protocol/shared-values.ts";
import { readHashFields } from "../command/command-reply.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { LISTENERS_MS } from "./listener-marker.ts";

/** Event retention limits. */
export interface EventKeeping {
  /** Approximate size limit in bytes, 64 KiB to 2^53 - 1. Default 10,000,000. */
  readonly maxBytes?: number;
  /** Age limit, applied at the next event. Default 7 days; 0 for no limit. */
  readonly maxAge?: DurationWithUnit | 0;
}

/** The queue's `events` option. */
export interface EventsOption extends EventKeeping {
  /** Stores the queue's events in a stream until you call `keepEvents(null)`. */
  readonly stream: true;
}

const BYTES_DEFAULT = 10_000_000;
const AGE_DEFAULT = "7d";

/** Converts the limits to their stored form. Throws `invalid_option` or `unknown_option`. */
function boundsOf(keeping: EventKeeping): { readonly bytes: number; readonly ms: number } {
  assertKnownOptions(keeping, { owner: "keepEvents", known: ["maxBytes", "maxAge"] });
  const { maxBytes = BYTES_DEFAULT, maxAge = AGE_DEFAULT } = keeping;
  assertWhole(maxBytes, "maxBytes", { min: EVENT_STORAGE_BYTES_MIN, max: MS_MAX });
  return { bytes: maxBytes, ms: keptMs(maxAge, "maxAge") };
}

/** Validates the queue's `events` option. Throws `invalid_option` or `unknown_option`. */
export function checkedEventsOption(events: EventsOption | undefined): EventKeeping | undefined {
  if (events === undefined) return undefined;
  assertKnownOptions(events, { owner: "events", known: ["stream", "maxBytes", "maxAge"] });
  const { stream, ...keeping } = events;
  if (stream !== true) {
    throw new EchoMQError(
      "invalid_option",
      "The events option needs { stream: true }. To stop storing events, call keepEvents(null)",
    );
  }
  boundsOf(keeping);
  return keeping;
}

/** Enables event storage, or disables it with `null`. Stored events remain until trimmed. */
export async function setEventKeeping({ engine, queue }: QueuePlace, keeping: EventKeeping | null): Promise<void> {
  const { meta, listeners } = new QueueKeys(queue);
  if (keeping === null) {
    await engine.command(["HDEL", meta, "events_bytes", "events_ms"]);
    // Listeners renew the key. Without any, it expires and events stop.
    await engine.command(["PEXPIRE", listeners, String(LISTENERS_MS)]);
    return;
  }
  const { bytes, ms } = boundsOf(keeping);
  assertOwnWire(engine, "Keeping events in a stream");
  // A user that may not store events must fail before the settings change, and this is the permission that it lacks.
  await engine.command(["PERSIST", listeners]);
  await engine.command(["HSET", meta, "events_bytes", String(bytes), "events_ms", String(ms)]);
  await engine.command(["SET", listeners, "0", "NX"]);
  await engine.command(["PERSIST", listeners]);
}

/** Reads the event retention limits; `undefined` if event storage is off. */
export async function readEventKeeping({ engine, queue }: QueuePlace): Promise<EventKeeping | undefined> {
  const fields = await readHashFields(engine, new QueueKeys(queue).meta, ["events_bytes", "events_ms"]);
  const [bytes, ms] = fields.map(Number);
  if (bytes === undefined || !Number.isSafeInteger(bytes) || bytes < EVENT_STORAGE_BYTES_MIN) return undefined;
  return { maxBytes: bytes, maxAge: ms !== undefined && Number.isSafeInteger(ms) && ms > 0 ? durationText(ms) : 0 };
}
