/** A Temporal value does what its text or a `Date` does, and so does the text that a stored one becomes. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { checkedDue } from "../../../../src/core/support/due-time.ts";
import { durationMs } from "../../../../src/core/support/duration.ts";
import { EventStream, type PointInTime, type RepeatOptions, scheduleSlots } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { firstRecordIdAt } from "../../../../src/protocol/record-id.ts";

const START_MS = Date.parse("2027-03-01T00:00Z");
const AT_MS = START_MS + 900_000;
const SPAN = Temporal.Duration.from({ minutes: 15 });
const INSTANT = Temporal.Instant.fromEpochMilliseconds(AT_MS);
const ZONED = INSTANT.toZonedDateTimeISO("Asia/Tokyo");
const TIMES = Object.entries({
  "an Instant": INSTANT.add({ nanoseconds: 1 }),
  "a ZonedDateTime": ZONED,
  "its text": ZONED.toJSON(),
  "its text with a calendar": ZONED.withCalendar("japanese").toJSON(),
  "its text without an offset": ZONED.toString({ offset: "never" }),
}) as [string, Exclude<PointInTime, number>][];

function setup() {
  const world = createTestWorld({ now: START_MS });
  onTestFinished(() => world.close());
  return { world, queue: world.queue("work") };
}

describe("a Temporal.Duration", () => {
  it.each([
    [{ weeks: 1, days: 1, hours: 25 }, 9 * 86_400_000 + 3_600_000],
    [{ milliseconds: 1500 }, 1500],
    [{ nanoseconds: 1 }, 1],
    [{ seconds: 0 }, 0],
  ])("of %j is %d ms", (parts, ms) => {
    expect(durationMs(Temporal.Duration.from(parts), "timeout")).toBe(ms);
  });

  it("that is negative means now as a delay, and is refused elsewhere", () => {
    for (const past of [SPAN.negated(), "-PT15M" as never]) {
      expect(checkedDue(past, "delay")).toEqual({ mode: "in", ms: 0 });
      expect(() => durationMs(past, "timeout")).toThrow("must be from 0");
    }
  });

  it("works in the options that also take an object", async () => {
    const { world, queue } = setup();
    const starts: number[] = [];
    world.worker("work", () => Promise.reject(new Error(String(starts.push(world.clock.now())))));
    await queue.add("a", {}, { attempts: 2, backoff: SPAN, removeOnFail: { age: SPAN } });
    await world.advance(SPAN);
    expect(starts).toEqual([START_MS, AT_MS]);
  });
});

it.each([
  [Temporal.Duration.from({ months: 1 }), /not "P1M". Months and years vary/],
  [Temporal.PlainDateTime.from("2027-03-01T09:00"), /needs a valid time with an offset/],
  [Temporal.PlainTime.from("09:00"), /must be a duration, not "09:00:00"/],
  ["2027-03-01T09:00[Europe/Nowhere]", /needs a valid time/],
  ["2027-02-30T09:00+01:00[Europe/Berlin]", /needs a valid time/],
])("a delay of %s is refused with its cause", (value, message) => {
  expect(() => checkedDue(value as never, "delay")).toThrow(message);
});

describe.each(TIMES)("%s", (_, time) => {
  it("is a due time, and no duration", () => {
    expect(checkedDue(time, "delay")).toEqual({ mode: "at", ms: AT_MS });
    expect(() => durationMs(time as never, "timeout")).toThrow("That is a point in time");
  });

  it("filters jobs", async () => {
    const { world, queue } = setup();
    await queue.add("early", {}, { delay: "20m" });
    await world.clock.advance("15m");
    await queue.add("exact", {});
    await world.clock.advance("1ms");
    await queue.add("late", {});
    const names = async (filter: object) => (await queue.searchJobs(filter)).jobs.map(({ name }) => name).sort();
    expect(await names({ since: time })).toEqual(["exact", "late"]);
    expect(await names({ until: time })).toEqual(["early", "exact"]);
    expect(await names({ dueBy: time })).toEqual(["exact"]);
  });

  it("selects a stream's records", async () => {
    const { world } = setup();
    await using stream = new EventStream("work", "log", { connection: world.connection });
    await stream.append({ at: "early" });
    await world.clock.advance("16m");
    await stream.append({ at: "late" });
    const late = await stream.readSince(new Date(AT_MS));
    expect([late.length, await stream.readSince(time)]).toEqual([1, late]);
    for await (const record of stream.tail({ from: time })) return expect(record).toEqual(late[0]);
  });
});

it("an exact time dates a record", () => {
  expect(firstRecordIdAt(ZONED)).toBe(firstRecordIdAt(AT_MS));
});

it("a test finds the job whose data had a Temporal value", async () => {
  const { world, queue } = setup();
  for (const at of [ZONED, ZONED.add(SPAN)]) await queue.add("a", { at });
  await world.assertAdded(queue, { data: { at: ZONED } });
  await expect(world.assertAdded(queue, { data: { at: ZONED.subtract(SPAN) } })).rejects.toThrow();
});

describe("a schedule", () => {
  const berlin = Temporal.ZonedDateTime.from("2027-03-27T09:00[Europe/Berlin]");
  const tz = "Europe/Berlin";
  const slots = (repeat: RepeatOptions) =>
    scheduleSlots(repeat, { from: Temporal.PlainDate.from("2027-03-01"), count: 2 })
      .map((date) => date.toISOString().slice(5, 13))
      .join();

  it.each<[RepeatOptions, string]>([
    [{ every: Temporal.Duration.from({ days: 1 }), startDate: berlin }, "03-27T08,03-28T07"],
    [{ every: Temporal.Duration.from({ months: 1 }), startDate: berlin.toJSON() }, "03-27T08,04-27T07"],
    [{ pattern: "0 9 * * *", startDate: berlin }, "03-27T08,03-28T07"],
    [{ every: "1d", startDate: berlin.toPlainDateTime(), tz }, "03-27T08,03-28T07"],
    [{ every: "1d", startDate: berlin.toPlainDate(), tz }, "03-26T23,03-27T23"],
    [{ every: "1d", startDate: berlin, endDate: "2027-03-28 08:30" }, "03-27T08"],
    [{ every: "1d", startDate: berlin, tz: "UTC" }, "03-27T08,03-28T08"],
    [{ every: "1d", startDate: berlin.toInstant() }, "03-27T08,03-28T08"],
    [{ every: Temporal.Duration.from({ hours: 24 }), startDate: berlin }, "03-27T08,03-28T08"],
  ])("of %j runs at %s", (repeat, expected) => {
    expect(slots(repeat)).toBe(expected);
  });

  it("refuses a start whose offset and zone disagree", () => {
    expect(() => slots({ every: "1d", startDate: "2027-07-01T09:00+01:00[Europe/Berlin]" })).toThrow("another offset");
  });

  it("without Temporal runs in UTC, and is refused clearly in a zone or for months", () => {
    const from = { from: START_MS, count: 1 };
    vi.stubGlobal("Temporal", undefined);
    onTestFinished(() => void vi.unstubAllGlobals());
    expect(scheduleSlots({ pattern: "15 0 * * *", startDate: "2027-01-01", tz: "UTC" }, from)).toEqual([
      new Date(AT_MS),
    ]);
    for (const repeat of [
      { pattern: "0 9 * * *", tz: "Africa/Lome" },
      { every: "1 month", startDate: 0 },
    ] as const)
      expect(() => scheduleSlots(repeat, from)).toThrow("needs Temporal");
  });
});
