/** Cron patterns, dates and time zones as people write them. */

import { expect, it } from "vitest";
import { type RepeatOptions, repeatPlan } from "../../../../src/features/scheduler/scheduler-options.ts";
import { scheduleSlots } from "../../../../src/features/scheduler/scheduler-registry.ts";

const times = (options: RepeatOptions) => scheduleSlots(options, { from: "2030-01-01", count: 12 });
const stored = (options: RepeatOptions) => repeatPlan({ pattern: "0 9 * * *", ...options }).recurrence.rule;

it.each([
  ["5/15 * * * *", "5,20,35,50 * * * *"],
  ["0 0/5 * * * ?", "*/5 * * * *"],
  ["*/60 * * * *", "0 * * * *"],
  ["0 */24 * * *", "0 0 * * *"],
  ["0 9 * * SAT-SUN", "0 9 * * 6,0"],
  ["0 22-1 * * *", "0 0,1,22,23 * * *"],
  ["0 9 * March Monday-Friday", "0 9 * 3 1-5"],
  ["0 0 9 1/1 * ? *", "0 9 * * *"],
  ["0 0 9 ? * MON", "0 9 * * 1"],
  ["0 0 9 15 * ?", "0 9 15 * *"],
  ["0 0 9 15 * ? *", "0 9 15 * *"],
  ["*/60 * * * * *", "* * * * *"],
  ["10-50/60 * * * *", "10 * * * *"],
  ["*/59 * * * *", "0,59 * * * *"],
  ["5/1 9 * * *", "5-59 9 * * *"],
  ["0 9 * * 0/1", "0 9 * * *"],
  ["0 9 1-1/2 * *", "0 9 1 * *"],
  ["0 9 1 jan-jan *", "0 9 1 1 *"],
  ["0 9 * * Tues,Thur,Thurs", "0 9 * * 2,4"],
  ["0 9 1 January,Sept,October *", "0 9 1 1,9,10 *"],
])("%s runs at the same times as %s", (typed, plain) => {
  expect(times({ pattern: typed })).toEqual(times({ pattern: plain }));
});

it("stores patterns that 0.1.0 can read, and leaves the ones it accepted unchanged", () => {
  expect(stored({ pattern: "0/15 * * * Monday" }).pattern).toBe("0-59/15 * * * Mon");
  for (const pattern of ["@daily", " @daily", " 0  9 * * mon-FRI", "*/5 1-9/2 * * *"])
    expect(stored({ pattern }).pattern).toBe(pattern);
});

it.each([
  ["2030-03-01", "Asia/Tokyo", "2030-02-28T15:00Z"],
  ["2030-03-01 09:00", "UTC+2", "2030-03-01T07:00Z"],
  ["2030-03-01 09:00:00+01", "Asia/Tokyo", "2030-03-01T08:00Z"],
  ["2030-03-01", " America/New York", "2030-03-01T05:00Z"],
  ["2030-03-31T02:30", "Europe/Berlin", "2030-03-31T01:30Z"],
  ["2030-10-27T02:30", "Europe/Berlin", "2030-10-27T00:30Z"],
  ["2030-03-31T12:00", "Europe/Berlin", "2030-03-31T10:00Z"],
  ["2030-10-27T12:00", "Europe/Berlin", "2030-10-27T11:00Z"],
  ["2030-03-01", undefined, "2030-03-01T00:00Z"],
  ["1970-01-01", "Asia/Tokyo", "1970-01-01T00:00Z"],
  ["1970-01-01", "America/New_York", "1970-01-01T05:00Z"],
])("reads %s in %s as %s", (startDate, tz, utc) => {
  expect(stored({ startDate, tz }).start).toBe(Date.parse(utc));
});

it.each([
  [{ tz: "BST" }, "Europe/London"],
  [{ startDate: "2030-02-30T00:00Z" }, "does not exist"],
  [{ endDate: "01/02/2030" }, "day and month"],
  [{ startDate: "2030-02-01 09:00" }, "no time zone"],
  [{ tz: "ast" }, "America/Halifax"],
  [{ tz: "ART" }, "America/Buenos_Aires"],
  [{ tz: "ECT" }, "America/Guayaquil"],
  [{ tz: "NST" }, "America/St_Johns"],
  [{ tz: "SST" }, "Pacific/Pago_Pago"],
  [{ startDate: " 2030-02-30" }, "does not exist"],
  [{ endDate: "1.2.2030" }, "day and month"],
  [{ startDate: 1_900_000_000 }, "looks like Unix seconds"],
  [{ endDate: 1_900_000_000 }, "looks like Unix seconds"],
])("rejects %j and names the cause", (options, cause) => {
  expect(() => stored(options)).toThrow(cause);
});

it.each([
  ["UTC+2", "Etc/GMT-2"],
  ["gmt -05:00", "Etc/GMT+5"],
  ["UTC+1400", "Etc/GMT-14"],
  ["Etc/GMT+5", "Etc/GMT+5"],
  ["Z", undefined],
  ["utc+0", undefined],
  ["UTC-00:00", undefined],
  ["UTC+0000", undefined],
])("stores the time zone %s as %s", (tz, name) => {
  expect(stored({ tz }).tz).toBe(name);
});

it.each(["UTC+15", "UTC+5:30", "UTC+0:30", "Zulu time", "my UTC+0", "BST"])("rejects the time zone %s", (tz) => {
  const error = expect.objectContaining({ code: "invalid_time_zone", details: { value: tz } }) as Error;
  expect(() => stored({ tz })).toThrow(error);
});

it.each([-1, 1.5, 253_370_764_799_001, "1969-12-31", null, true, {}, { getTime: 5 }, { getTime: () => "5" }])(
  "rejects the date %j",
  (value) => {
    const error = expect.objectContaining({ code: "invalid_option", details: { option: "endDate", value } }) as Error;
    expect(() => stored({ endDate: value as never, tz: "Europe/Berlin" })).toThrow(error);
  },
);

it("accepts dates from 1970 to the end of 9998, and an end at the start", () => {
  expect(times({ every: "1h", startDate: 0, endDate: "9998-12-31T23:59:59Z" })).toHaveLength(12);
  expect(times({ every: "1h", startDate: "2031-01-01", endDate: "2031-01-01" })).toEqual([new Date("2031-01-01")]);
});

it("previews from a date in the schedule's zone, and 1 to 1000 runs", () => {
  const repeat = { pattern: "0 3 * * *", tz: "Asia/Tokyo" };
  expect(scheduleSlots(repeat, { from: "2030-01-01", count: 1 })).toEqual([new Date("2030-01-01T03:00+09:00")]);
  expect(() => scheduleSlots(repeat, { from: 0, count: 0 })).toThrow(
    expect.objectContaining({ code: "invalid_option" }),
  );
});
