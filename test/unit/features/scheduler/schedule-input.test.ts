/** Cron patterns, dates and time zones as people write them. */

import { expect, it } from "vitest";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { type RepeatOptions, repeatPlan } from "../../../../src/features/scheduler/scheduler-options.ts";
import { scheduleSlots } from "../../../../src/features/scheduler/scheduler-registry.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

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
])("%s runs at the same times as %s", (typed, plain) => {
  expect(times({ pattern: typed })).toEqual(times({ pattern: plain }));
});

it("stores patterns that 0.1.0 can read, and leaves the ones it accepted unchanged", () => {
  expect(stored({ pattern: "0/15 * * * Monday" }).pattern).toBe("0-59/15 * * * Mon");
  for (const pattern of ["@daily", " 0  9 * * mon-FRI"]) expect(stored({ pattern }).pattern).toBe(pattern);
});

it.each([
  ["2030-03-01", "Asia/Tokyo", "2030-02-28T15:00Z"],
  ["2030-03-01 09:00", "UTC+2", "2030-03-01T07:00Z"],
  ["2030-03-01 09:00:00+01", "Asia/Tokyo", "2030-03-01T08:00Z"],
  ["2030-03-01", " America/New York", "2030-03-01T05:00Z"],
  ["2030-03-31T02:30", "Europe/Berlin", "2030-03-31T01:30Z"],
  ["2030-10-27T02:30", "Europe/Berlin", "2030-10-27T00:30Z"],
])("reads %s in %s as %s", (startDate, tz, utc) => {
  expect(stored({ startDate, tz }).start).toBe(Date.parse(utc));
});

it.each([
  [{ tz: "BST" }, "Europe/London"],
  [{ startDate: "2030-02-30T00:00Z" }, "does not exist"],
  [{ endDate: "01/02/2030" }, "day and month"],
  [{ startDate: "2030-02-01 09:00" }, "no time zone"],
])("rejects %j and names the cause", (options, cause) => {
  expect(() => stored(options)).toThrow(cause);
});

it("warns about a date in Unix seconds, and not about one in milliseconds", async () => {
  const ports = createTestPorts();
  const queue = new QueueCore("q", { engine: new EmbeddedEngine({ ports }), release: async () => {} }, { node: 1 });
  await queue.upsertJobScheduler("ms", { every: "1h", startDate: 1_900_000_000_000 });
  await queue.upsertJobScheduler("seconds", { every: "1h", startDate: 1_900_000_000 });
  expect(ports.logger.lines).toMatchObject([{ level: "warn", fields: { option: "startDate", value: 1_900_000_000 } }]);
  await queue.close();
});
