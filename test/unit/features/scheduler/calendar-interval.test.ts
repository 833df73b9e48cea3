/** `every` in months and years, and in days and weeks with a time zone. */

import { expect, it, onTestFinished } from "vitest";
import type { RepeatOptions } from "../../../../src/features/scheduler/scheduler-options.ts";
import { scheduleSlots } from "../../../../src/features/scheduler/scheduler-registry.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const tz = "Europe/Berlin";
const minutes = (dates: readonly Date[]) => dates.map((date) => date.toISOString().slice(0, 16)).join(" ");

function setup() {
  const world = createTestWorld({ now: Date.parse("2027-01-04T06:00Z") });
  onTestFinished(() => world.close());
  return { world, queue: world.queue("billing") };
}

it.each<[RepeatOptions, string]>([
  [{ every: "1 month", startDate: "2027-01-31 09:00", tz }, "2027-01-31T08:00 2027-02-28T08:00 2027-03-31T07:00"],
  [{ every: "P3M", startDate: "2027-11-30" }, "2027-11-30T00:00 2028-02-29T00:00 2028-05-30T00:00"],
  [{ every: "2 years", startDate: "2028-02-29" }, "2028-02-29T00:00 2030-02-28T00:00 2032-02-29T00:00"],
  [{ every: "2w", startDate: "2027-03-19 09:00", tz }, "2027-03-19T08:00 2027-04-02T07:00 2027-04-16T07:00"],
  [{ every: "2w", startDate: "2027-03-19T08:00Z" }, "2027-03-19T08:00 2027-04-02T08:00 2027-04-16T08:00"],
  // The start is on 1 February in Berlin.
  [
    { every: "1mo", startDate: new Date("2027-01-31T23:30Z"), tz },
    "2027-01-31T23:30 2027-02-28T23:30 2027-03-31T22:30",
  ],
  // The clocks skip the start, and later repeat its time.
  [{ every: "1 day", startDate: "2027-03-28 02:30", tz }, "2027-03-28T01:30 2027-03-29T00:30 2027-03-30T00:30"],
  [{ every: "1 day", startDate: "2027-10-30 02:30", tz }, "2027-10-30T00:30 2027-10-31T00:30 2027-11-01T01:30"],
  [{ every: "1y", startDate: "2027-01-01", offset: "2h" }, "2027-01-01T02:00 2028-01-01T02:00 2029-01-01T02:00"],
])("%j runs at %s", (repeat, expected) => {
  expect(minutes(scheduleSlots(repeat, { from: "2026-01-01", count: 3 }))).toBe(expected);
});

it("counts from a start that is centuries ago, to the millisecond", () => {
  const repeat = { every: "1 month", startDate: new Date("1999-01-31T09:00:00.250Z") } as const;
  expect(scheduleSlots(repeat, { from: "2400-02-01", count: 1 })).toEqual([new Date("2400-02-29T09:00:00.250Z")]);
});

it.each([
  [{ every: "1 month" }, /needs a startDate/],
  [{ every: "1 day", tz }, /needs a startDate/],
  [{ every: "36h", tz, startDate: "2027-01-01" }, /whole days, weeks, months or years/],
  [{ every: "1.5 months", startDate: "2027-01-01" }, /whole days/],
  [{ every: "1 year 6 months", startDate: "2027-01-01" }, /"18 months"/],
  [{ every: "0 months", startDate: "2027-01-01" }, /1 to 9999/],
  [{ every: "1M", startDate: "2027-01-01" }, /minutes or months/],
  [{ pattern: "@calendar 1 month", startDate: "2027-01-01" }, /Unknown pattern/],
])("refuses %j", (repeat, message) => {
  expect(() => scheduleSlots(repeat as RepeatOptions, { from: 0 })).toThrow(message);
});

it("fires on the calendar, and shows the interval as it was written", async () => {
  const { world, queue } = setup();
  const repeat = { every: "1 month", startDate: "2027-01-31 09:00", tz, missed: { all: 5 } } as const;
  const scheduler = await queue.upsertJobScheduler("ada", repeat);
  expect(scheduler.info).toMatchObject({ every: "1 month", pattern: undefined, tz });
  const preview = await scheduler.preview(3);
  await world.advance("90d");
  const runs: Date[] = [];
  world.worker("billing", (job) => void runs.push(job.scheduledAt ?? new Date(0)));
  await world.advance("1m");
  expect(runs).toEqual(preview);
  expect((await queue.upsertJobScheduler("ada", repeat)).outcome).toBe("unchanged");
});

it.each<[Partial<RepeatOptions>, string]>([
  [{ startDate: new Date("2027-01-04T05:59:59.990Z") }, "2027-01-04T05:59 2027-02-04T05:59"],
  [{ startDate: new Date("2027-01-04T06:00Z") }, "2027-01-04T06:00 2027-02-04T06:00"],
  [{ startDate: "2027-01-04" }, "2027-01-03T23:00 2027-02-03T23:00"],
  [{ startDate: "2027-01-04", immediately: true }, "2027-01-04T06:00 2027-02-03T23:00"],
  // The caller's clock is ahead of the server's.
  [{ startDate: new Date("2027-01-04T06:00:02Z"), immediately: true }, "2027-01-04T06:00 2027-02-04T06:00"],
  // Customers who are imported have been billed for their past months.
  [{ startDate: "2027-01-03" }, "2027-02-02T23:00"],
  [{ startDate: "2026-12-04" }, "2027-02-03T23:00"],
])("a subscription that is stored at 06:00 UTC with %j is billed at %s", async (start, expected) => {
  const { world, queue } = setup();
  const runs: Date[] = [];
  const subscribe = () => queue.upsertJobScheduler("ada", { every: "1 month", tz, missed: { all: 12 }, ...start });
  await subscribe();
  const worker = world.worker("billing", (job) => void runs.push(job.scheduledAt ?? new Date(0)));
  await world.advance("1m");
  await subscribe();
  await worker.close();
  await world.advance("32d");
  world.worker("billing", (job) => void runs.push(job.scheduledAt ?? new Date(0)));
  await world.advance("1m");
  expect(minutes(runs)).toBe(expected);
});

it("does not bill again when a later upsert has a start that has just passed", async () => {
  const { world, queue } = setup();
  world.worker("billing", () => {});
  for (let restarts = 0; restarts < 3; restarts++) {
    await queue.upsertJobScheduler("ada", { every: "1 month", startDate: world.clock.now() - 5 });
    await world.advance("1h");
  }
  expect(await world.added(queue)).toHaveLength(1);
});

it("refuses to sleep for a month, and its advice keeps the 31st", async () => {
  const { world, queue } = setup();
  const woken: Date[] = [];
  let advice = "";
  world.worker("billing", async (_, { step }) => {
    try {
      await queue.add("later", {}, { delay: "1 month" });
    } catch (error) {
      advice = String(error);
    }
    const dates = scheduleSlots({ every: "1 month", startDate: "2026-12-31" }, { from: "2027-01-04", count: 3 });
    for (const [month, date] of dates.entries()) {
      await step.sleep(`month-${month}`, date);
      await step.run(`bill-${month}`, () => void woken.push(new Date(world.clock.now())));
    }
  });
  await queue.add("subscribe", {});
  await world.advance("90d");
  expect(advice).toContain('pass a Date from scheduleSlots({ every: "1 month", startDate }, { from })');
  expect(minutes(woken)).toBe("2027-01-31T00:00 2027-02-28T00:00 2027-03-31T00:00");
});
