/** A schedule runs once in each period, whatever a deploy does to its time of day or its start. */

import { describe, expect, it } from "vitest";
import { type RepeatOptions, scheduleSlots } from "../../../../src/index.ts";
import { billingPlan } from "./scheduler-fixture.ts";

const daily = (time: string): RepeatOptions => ({ pattern: `${time} * * *` });
const monthly = (time: string): RepeatOptions => ({ every: "1 month", startDate: `2027-01-05 ${time}`, tz: "UTC" });

/** Starts at noon on Monday 4 January, and makes its changes a day later. */
async function runsAround(first: RepeatOptions, changes: readonly RepeatOptions[], days = 2): Promise<string[]> {
  const { clock, runs, work, set } = billingPlan("2027-01-04T12:00Z");
  work();
  await set(first);
  await clock.advance("1d");
  for (const change of changes) await set(change);
  await clock.advance(`${days}d`);
  return runs;
}

describe("a new time of day", () => {
  it.each<[string, RepeatOptions, RepeatOptions]>([
    ["a calendar interval", monthly("09:00"), monthly("15:00")],
    [
      "a start that is written for a later period",
      { ...monthly("09:00"), startDate: "2026-12-05 09:00" },
      monthly("15:00"),
    ],
    ["a pattern", { pattern: "0 9 5 * *" }, { pattern: "0 15 5 * *" }],
    ["a pattern in another spelling", { pattern: "0 9 5 1-12 *" }, { pattern: "0 0 15 5 * *" }],
    ["an offset", { pattern: "0 0 5 * *", offset: "9h" }, { pattern: "0 0 5 * *", offset: "15h" }],
    [
      "elapsed days",
      { every: "31d", startDate: "2027-01-05T09:00Z" },
      { every: "31d", startDate: "2027-01-05T15:00Z" },
    ],
    ["immediately", { pattern: "0 9 5 * *" }, { pattern: "0 15 5 * *", immediately: true }],
  ])("does not repeat the period's run with %s", async (_, before, after) => {
    expect(await runsAround(before, [after, after], 32)).toEqual(["01-05T09:00", "02-05T15:00"]);
  });

  it("runs at once if the nearest occurrence has passed, although missed is skip", async () => {
    const runs = await runsAround(daily("0 15"), [{ ...daily("0 9"), missed: "skip" }], 1);
    expect(runs).toEqual(["01-04T15:00", "01-05T09:00", "01-06T09:00"]);
  });

  it.each([
    ["0 23", "0 2", ["01-04T23:00", "01-06T02:00", "01-07T02:00"]],
    ["30 0", "30 23", ["01-05T00:30", "01-05T23:30", "01-06T23:30"]],
  ])("keeps one run in each night from %s to %s", async (from, to, expected) => {
    expect(await runsAround(daily(from), [daily(to)])).toEqual(expected);
  });

  it("loses no day to a move by 12 hours and its rollback", async () => {
    const runs = await runsAround(daily("0 9"), [daily("0 21"), daily("0 9")]);
    expect(runs).toEqual(["01-05T09:00", "01-06T09:00", "01-07T09:00"]);
  });

  it("corrects a schedule that has never run, and keeps a skip", async () => {
    const { set } = billingPlan("2027-01-04T12:00Z");
    await set({ pattern: "0 9 * * 1" });
    const corrected = await set({ pattern: "0 15 * * 1" });
    expect(corrected.nextAt).toEqual(new Date("2027-01-04T15:00Z"));
    await corrected.skipNext();
    expect((await set({ pattern: "0 16 * * 1" })).nextAt).toEqual(new Date("2027-01-11T16:00Z"));
  });

  it.each([
    ["the same limit as the total", 2],
    ["another limit as the runs that are left", 1],
  ])("takes %s", async (_, limit) => {
    const runs = await runsAround({ ...daily("0 9"), limit: 2 }, [{ ...daily("0 15"), limit }], 4);
    expect(runs).toEqual(["01-05T09:00", "01-06T15:00"]);
  });

  it("is refused after the limit is used, as any new schedule is", async () => {
    await expect(runsAround({ ...daily("0 9"), limit: 1 }, [{ ...daily("0 15"), limit: 1 }])).rejects.toThrow("new ID");
  });

  it.each<[string, RepeatOptions, RepeatOptions[], string[]]>([
    ["another day", monthly("09:00"), [{ ...monthly(""), startDate: "2027-01-06 10:00" }], ["01-06T10:00"]],
    ["other days", { pattern: "0 9 5 * *" }, [{ pattern: "0 15 5,20 * *" }], ["01-05T15:00"]],
    ["a second time", daily("0 9"), [{ pattern: "0 9,15 5 * *" }], ["01-05T15:00"]],
    [
      "a later start that is taken back",
      daily("0 9"),
      [{ ...daily("0 9"), startDate: "2027-02-01" }, daily("0 9")],
      ["01-06T09:00", "01-07T09:00"],
    ],
  ])("is not %s, which is a new schedule", async (_, before, changes, expected) => {
    expect(await runsAround(before, changes)).toEqual(["01-05T09:00", ...expected]);
  });
});

describe("a start at the present moment", () => {
  async function deployedWeekly(repeat: RepeatOptions, start = (nowMs: number): RepeatOptions["startDate"] => nowMs) {
    const { clock, runs, work, set } = billingPlan("2027-01-04T06:00:00.500Z");
    work();
    for (let week = 0; week < 6; week++) {
      const startDate = start(clock.now())!;
      await clock.advance("2m");
      await set({ ...repeat, startDate });
      await clock.advance("1w");
    }
    return runs;
  }

  it("neither skips nor moves a run when each deploy passes it", async () => {
    expect(await deployedWeekly({ every: "1 month" })).toEqual(["01-04T06:00", "02-04T06:00"]);
    expect(await deployedWeekly({ every: "20d" })).toEqual(["01-24T06:00", "02-13T06:00"]);
    const zoned = (nowMs: number) => Temporal.Instant.fromEpochMilliseconds(nowMs).toZonedDateTimeISO("Asia/Tokyo");
    expect(await deployedWeekly({ every: "1 month" }, zoned)).toEqual(["01-04T06:00", "02-04T06:00"]);
  });

  it("keeps the count of a pattern", async () => {
    expect(await deployedWeekly({ pattern: "0 9 20 * *", limit: 2 })).toEqual(["01-20T09:00"]);
  });

  it.each<[string, (nowMs: number) => RepeatOptions, string]>([
    ["immediately", (startDate) => ({ startDate, immediately: true }), "02-14T06:05"],
    ["another interval", (startDate) => ({ startDate, every: "2 months" }), "03-14T06:05"],
    ["a local time", () => ({ startDate: "2027-01-14 06:04:30", tz: "UTC" }), "02-14T06:04"],
    ["a full minute", () => ({ startDate: "2027-01-14T06:00Z" }), "02-14T06:00"],
    ["a time that is long past", () => ({ startDate: "2027-01-14T05:54:30Z" }), "02-14T05:54"],
    ["a time that is just ahead", (nowMs) => ({ startDate: nowMs + 1 }), "02-14T06:05"],
  ])("starts again with %s", async (_, change, expected) => {
    const { clock, queue, work, set } = billingPlan();
    work();
    await set({ every: "1 month", startDate: clock.now() });
    await clock.advance("10d5m");
    await set({ every: "1 month", ...change(clock.now()) });
    await clock.advance("1s");
    expect((await queue.getJobScheduler("plan"))?.nextAt?.toISOString().slice(5, 16)).toBe(expected);
  });

  it("ends a trial early, with its first run at once", async () => {
    const { clock, runs, work, set } = billingPlan();
    work();
    await set({ every: "1 month", startDate: "2027-01-18" });
    await set({ every: "1 month", startDate: clock.now() });
    await clock.advance("32d");
    expect(runs).toEqual(["01-04T06:00", "02-04T06:00"]);
  });
});

describe("months count from the start as it is written", () => {
  it.each([
    ["2027-03-01T00:00+01:00", ["02-28T23:00", "03-31T23:00", "04-30T23:00"]],
    ["2027-01-30 22:00-05", ["01-31T03:00", "03-01T03:00", "03-31T03:00"]],
    ["2027-03-01T00:00+01:00[Europe/Berlin]", ["02-28T23:00", "03-31T22:00", "04-30T22:00"]],
  ])("from %s", (startDate, expected) => {
    const slots = scheduleSlots({ every: "1 month", startDate }, { from: "2027-01-01", count: 3 });
    expect(slots.map((date) => date.toISOString().slice(5, 16))).toEqual(expected);
  });

  it("an upsert brings back a schedule that has drifted, and leaves a sound one unchanged", async () => {
    const { clock, runs, work, set } = billingPlan("2027-02-27T00:00Z");
    work();
    await set({ every: "1 month", startDate: "2027-02-28T23:00Z" });
    await clock.advance("31d");
    await set({ every: "1 month", startDate: "2027-03-01T00:00+01:00" });
    await clock.advance("35d");
    expect(runs).toEqual(["02-28T23:00", "03-28T23:00", "04-30T23:00"]);
    await set({ every: "1 month", startDate: "2027-06-01T08:00Z" });
    expect((await set({ every: "1 month", startDate: "2027-06-01T09:00+01:00" })).outcome).toBe("unchanged");
  });
});

it("a full backlog skips a run only while a job of the scheduler is unfinished", async () => {
  const { clock, queue, runs, work, set } = billingPlan();
  work();
  await queue.setLimits({ maxWaiting: 1 });
  await queue.add("other", {}, { delay: "30d" });
  await queue.pause();
  await set({ every: "1h" });
  await clock.advance("3h");
  await queue.resume();
  await clock.advance("1h");
  expect(runs).toEqual(["01-04T07:00", "01-04T10:00"]);
});
