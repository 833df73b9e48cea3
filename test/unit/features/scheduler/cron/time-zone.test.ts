/** The UTC offsets of a time zone, and when they change. */

import { expect, it } from "vitest";
import { TimeZone } from "../../../../../src/features/scheduler/cron/time-zone.ts";

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;

it.each([
  ["UTC", "2026-07-01", 0],
  ["Europe/London", "2026-01-01", 0],
  ["Asia/Kathmandu", "2026-01-01", 5 * HOUR + 45 * MINUTE],
  ["America/St_Johns", "2026-01-01", -(3 * HOUR + 30 * MINUTE)],
  ["Pacific/Kiritimati", "2026-01-01", 14 * HOUR],
  ["Africa/Monrovia", "1971-01-01", -(44 * MINUTE + 30 * SECOND)],
])("%s on %s is %i ms ahead of UTC", (name, day, offsetMs) => {
  expect(new TimeZone(name).offsetAt(Date.parse(day))).toBe(offsetMs);
});

it("finds each change of a decade to the millisecond", () => {
  const zone = new TimeZone("Europe/Berlin");
  for (let year = 2020; year < 2030; year++) {
    // Summer time begins at 01:00 UTC on the last Sunday of March.
    const changeMs = Date.UTC(year, 2, 31 - new Date(Date.UTC(year, 2, 31)).getUTCDay(), 1);
    expect(zone.segmentAt(changeMs - 1)).toMatchObject({ toMs: changeMs, offsetMs: HOUR, afterMs: 2 * HOUR });
    expect(zone.segmentAt(changeMs)).toMatchObject({ fromMs: changeMs, offsetMs: 2 * HOUR, beforeMs: HOUR });
  }
});

it("follows Egypt's three changes in August and September 2010", () => {
  const zone = new TimeZone("Africa/Cairo");
  for (let ms = Date.UTC(2010, 7, 1); ms < Date.UTC(2010, 9, 5); ms += 24 * HOUR) {
    expect(zone.segmentAt(ms).offsetMs).toBe(zone.offsetAt(ms));
  }
});

it.each([
  ["PST", -7],
  ["JST", 9],
  ["SystemV/PST8PDT", -7],
  ["SystemV/HST10", -10],
  ["+05:30", 5.5],
])("still reads %s, which a stored schedule may have", (name, hours) => {
  expect(new TimeZone(name).offsetAt(Date.parse("2027-07-01"))).toBe(hours * HOUR);
});
